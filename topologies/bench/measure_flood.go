package main

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"banyan/proto/apiv1"
)

// E12: the latency of P2 at an edge that receives far more syslog than it can store. No process is
// pinned to a CPU.
const (
	floodRounds     = 5
	floodDevice     = "/devices/log"
	floodStoreBytes = 256 << 20 // bytes for events, so that old ones are dropped meanwhile
)

// latencies holds the percentiles of several rounds, in microseconds.
type latencies struct{ p50, p99 []float64 }

func (l latencies) String() string {
	return fmt.Sprintf("p50 %.0f us, p99 %.0f us (%.0f to %.0f)", median(l.p50), median(l.p99), slices.Min(l.p99), slices.Max(l.p99))
}

// floodResult is the result before and during a flood.
type floodResult struct {
	quiet, loud  latencies
	control      latencies // control: the same flood is sent elsewhere, to show the sender's own effect
	stored, lost float64   // datagrams a second
}

func measureFlood(ctx context.Context, o *options) (f floodResult, err error) {
	err = inDirectory(func(dir string) error {
		c, err := startChain(ctx, dir, 1, noiseLoad, loadGroup, o.profile)
		if err != nil {
			return err
		}
		defer c.stop()
		g, err := startGauge(c, anywhere)
		if err != nil {
			return err
		}
		defer g.stop()
		address, err := prepareFlood(ctx, c.edge())
		if err != nil {
			return err
		}
		// The rounds do not alternate: after a flood the node is still indexing.
		if f.quiet, err = g.rounds(o.lasts); err != nil {
			return err
		}
		if f.control, err = g.controlFlood(o.lasts); err != nil {
			return err
		}
		began := time.Now()
		if f.loud, err = g.inFlood(address, o.lasts); err != nil {
			return err
		}
		if f.stored, err = rateOf(ctx, c.edge(), "kept", began); err != nil {
			return err
		}
		f.lost, err = rateOf(ctx, c.edge(), "lost_by_kernel", began)
		return err
	})
	return f, err
}

// prepareFlood makes a node publish updates and receive syslog, and returns the syslog address.
func prepareFlood(ctx context.Context, n *node) (address string, err error) {
	if address, err = freeAddress(); err != nil {
		return "", err
	}
	if _, err := n.trees.Create(ctx, &apiv1.CreateRequest{Path: floodDevice, Kind: "syslog", Texts: map[string]string{"udp": address}}); err != nil {
		return "", err
	}
	if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/events:max_bytes", Text: fmt.Sprint(floodStoreBytes)}); err != nil {
		return "", err
	}
	_, err = n.trees.Set(ctx, &apiv1.SetRequest{Address: loadDevice + ":rate", Text: fmt.Sprint(noiseRate)})
	return address, err
}

func (g gauge) rounds(each time.Duration) (l latencies, err error) {
	time.Sleep(noiseSettle)
	for range floodRounds {
		seen, err := g.measureFor(each)
		if err != nil {
			return l, err
		}
		l.p50 = append(l.p50, seen.P50)
		l.p99 = append(l.p99, seen.P99)
	}
	return l, nil
}

// inFlood measures while a flood is sent to an address.
func (g gauge) inFlood(address string, each time.Duration) (latencies, error) {
	sender, err := start("flood", "-address", address)
	if err != nil {
		return latencies{}, err
	}
	defer sender.stop()
	return g.rounds(each)
}

// controlFlood measures while a flood is sent to a socket that nobody reads.
func (g gauge) controlFlood(each time.Duration) (latencies, error) {
	nobody, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		return latencies{}, err
	}
	defer nobody.Close()
	return g.inFlood(nobody.LocalAddr().String(), each)
}

// rateOf is the growth per second of a syslog counter. The counter is published once a second, so the
// rate is slightly low.
func rateOf(ctx context.Context, n *node, counter string, since time.Time) (float64, error) {
	got, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: floodDevice + ":" + counter})
	if err != nil {
		return 0, err
	}
	count, err := strconv.ParseFloat(got.GetValue().GetStringValue(), 64)
	return count / time.Since(since).Seconds(), err
}

func (f floodResult) report() {
	p50 := median(f.loud.p50) / median(f.quiet.p50)
	p99 := median(f.loud.p99) / median(f.quiet.p99)
	fmt.Printf("E12 a flood of %.0f datagrams/s at the edge, %.1f times the %.0f/s that are kept\n", f.stored+f.lost, 1+f.lost/f.stored, f.stored)
	fmt.Printf("E12 an update over one hop beside the sender alone: %s\n", f.control)
	fmt.Printf("E12 an update over one hop, %d rounds: before %s, in it %s: %.1f and %.1f times\n",
		floodRounds, f.quiet, f.loud, p50, p99)
}
