package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"banyan/proto/apiv1"
)

// P4: the sustained rate at which a node stores events durably, and replicates them to the next node,
// compared with JetStream. Banyan acknowledges after the fsync, JetStream before it.
const (
	eventsAtOnce  = 1000 // of a request
	eventsSenders = 4    // requests at a time
	eventsArrive  = 10 * time.Minute
	minEventRatio = 2 // times the rate of JetStream
)

// eventRates is the result for one server, or for two with replication.
type eventRates struct {
	stored     float64       // acknowledged events per second
	indexed    float64       // events per second until the full-text index was complete; 0 without one
	replicated float64       // events per second until all were replicated
	cpu        time.Duration // per event, over all processes
}

type eventsResult struct{ one, two, jetStream, jetStreams eventRates }

func measureEvents(ctx context.Context, duration time.Duration, profile string) (r *eventsResult, err error) {
	r = &eventsResult{}
	for _, measured := range []struct {
		what string
		into *eventRates
		how  func(dir string) (eventRates, error)
	}{
		{"one node", &r.one, func(dir string) (eventRates, error) { return measureEventStore(ctx, dir, false, duration, profile) }},
		{"a node and the one above it", &r.two, func(dir string) (eventRates, error) { return measureEventStore(ctx, dir, true, duration, profile) }},
		{"JetStream", &r.jetStream, func(dir string) (eventRates, error) { return measureJetStreamEvents(dir, 0, duration) }},
		{"JetStream and the one above it", &r.jetStreams, func(dir string) (eventRates, error) { return measureJetStreamEvents(dir, 1, duration) }},
	} {
		err := inDirectory(func(dir string) (err error) {
			*measured.into, err = measured.how(dir)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", measured.what, err)
		}
		k := measured.into
		fmt.Fprintf(os.Stderr, "  %s: %.0f/s stored, %.0f/s with words, %.0f/s above, %.1f us of processor time each\n", measured.what, k.stored, k.indexed, k.replicated, micros(k.cpu))
	}
	return r, nil
}

func micros(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e3 }

// measureEventStore measures a producer that appends events to a node, with or without a consumer above it.
func measureEventStore(ctx context.Context, dir string, above bool, duration time.Duration, profile string) (eventRates, error) {
	return measureEventStoreAt(ctx, above, duration, func(name string) (*node, error) { return startNode(ctx, dir, name, profile) })
}

// measureEventStoreAt is measureEventStore with the nodes that begin starts.
func measureEventStoreAt(ctx context.Context, above bool, duration time.Duration, begin func(name string) (*node, error)) (k eventRates, err error) {
	c := &chain{}
	defer c.stop()
	names := []string{"single"} // so that its profile is not overwritten by that of the edge
	if above {
		names = []string{"edge", "centre"}
	}
	for _, name := range names {
		n, err := begin(name)
		if err != nil {
			return k, err
		}
		c.nodes = append(c.nodes, n)
		if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:api_rate", Text: "0"}); err != nil {
			return k, err
		}
	}
	if above {
		if err := c.join(ctx); err != nil {
			return k, err
		}
		if _, err := c.centre().trees.Set(ctx, &apiv1.SetRequest{Address: "/mounts/edge:copy_events", Text: "debug"}); err != nil {
			return k, err
		}
	}
	var pids []int
	for _, n := range c.nodes {
		pids = append(pids, n.pid())
	}
	edge := c.edge()
	return runProducer(pids, duration, "events-producer", []string{"-address", edge.addresses.API, "-dir", edge.dir}, func(sent uint64) (found, arrived bool, err error) {
		if !above {
			late, err := edge.variable(ctx, "/events:unindexed")
			return late == "0s", false, err
		}
		there, err := c.centre().variable(ctx, "/events:info")
		var n uint64
		_, _ = fmt.Sscan(there, &n)
		return false, n >= sent, err
	})
}

// variable is the value of a variable as text.
func (n *node) variable(ctx context.Context, address string) (string, error) {
	reading, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: address})
	return reading.GetValue().GetStringValue(), err
}

// runProducer runs a producer, and polls until its events are indexed or replicated.
func runProducer(pids []int, duration time.Duration, role string, arguments []string, state func(sent uint64) (found, arrived bool, err error)) (k eventRates, err error) {
	before, err := cpuOf(pids...)
	if err != nil {
		return k, err
	}
	began := time.Now()
	producer, err := start(role, append(slices.Clone(arguments), "-for", duration.String())...)
	if err != nil {
		return k, err
	}
	var sent publisherReport
	err = producer.readJSON(&sent)
	producer.stop()
	if err != nil {
		return k, err
	}
	if sent.Sent == 0 {
		return k, errors.New("nothing was kept")
	}
	k.stored = float64(sent.Sent) / sent.Seconds
	for found, arrived := false, false; !found && !arrived; time.Sleep(50 * time.Millisecond) {
		if found, arrived, err = state(sent.Sent); err != nil {
			return k, err
		}
		rate := float64(sent.Sent) / time.Since(began).Seconds()
		switch {
		case found:
			k.indexed = rate
		case arrived:
			k.replicated = rate
		case time.Since(began) > duration+eventsArrive:
			return k, fmt.Errorf("not all of %d events arrived", sent.Sent)
		}
	}
	after, err := cpuOf(pids...)
	k.cpu = (after - before + producer.cmd.ProcessState.UserTime() + producer.cmd.ProcessState.SystemTime()) / time.Duration(sent.Sent)
	return k, err
}

// eventText is the message of an event, of the length of a typical log line.
func eventText(number uint64) string {
	return fmt.Sprintf("Failed password for invalid user web%d from 10.%d.%d.%d port %d ssh2%s", number%977, number>>16&255, number>>8&255, number&255, 1024+number%60000, strings.Repeat(" ", 30))
}

func (r *eventsResult) report() {
	compare := func(what string, ours, peer float64, ourCPU, peerCPU time.Duration) {
		fmt.Printf("P4  %s: %.0f/s at %.1f us of CPU time each, JetStream without fsync %.0f/s at %.1f us, %.1f times (target: at least %d): %s\n",
			what, ours, micros(ourCPU), peer, micros(peerCPU), ours/peer, minEventRatio, verdictOf(ours/peer >= minEventRatio))
	}
	compare("durable events at one node", r.one.stored, r.jetStream.stored, r.one.cpu, r.jetStream.cpu)
	compare("durable events over a link", r.two.replicated, r.jetStreams.replicated, r.two.cpu, r.jetStreams.cpu)
	fmt.Printf("P4  at one node, until the full-text index has caught up: %.0f/s\n", r.one.indexed)
}
