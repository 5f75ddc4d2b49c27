package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"banyan/proto/apiv1"
)

// FLOWS: the CPU time of a whole node and of nfcapd, which get the same NetFlow v9 datagrams at the
// same time. They do different work: the node stores sums, and nfcapd every record.
const (
	billionADay = 11_600 // records a second
	flowDevice  = "/devices/flows"
	flowSettle  = 3 * time.Second // for a collector to open its socket, to empty it, or to store
)

// flowCollector is a process that listens for flow records.
type flowCollector struct {
	*process
	name, address string
	finish        func() (flowsCollected, error) // makes it store what it has, and reads that back
}

type flowsCollected struct {
	flowTotals
	cpu    time.Duration
	stores string
}

// flowsResult is the lines of the report.
type flowsResult []string

func (r flowsResult) report() {
	for _, line := range r {
		fmt.Println("FLOWS ", line)
	}
}

func measureFlows(ctx context.Context, o *options) (r flowsResult, err error) {
	rates := []float64{billionADay, 20 * billionADay}
	if o.rate > 0 {
		rates = []float64{o.rate}
	}
	for _, rate := range rates {
		if err := inDirectory(func(dir string) error { return r.measureAt(ctx, dir, rate, o) }); err != nil {
			return nil, fmt.Errorf("at %.0f records/s: %w", rate, err)
		}
	}
	return r, nil
}

func (r *flowsResult) measureAt(ctx context.Context, dir string, rate float64, o *options) error {
	ours, err := startFlowNode(ctx, dir, o.profile)
	if err != nil {
		return err
	}
	defer ours.stop()

	collectors := []*flowCollector{ours}
	switch peer, err := startNfcapd(ctx, dir); {
	case errors.Is(err, errNoNfcapd):
		*r = append(*r, err.Error())
	case err != nil:
		return err
	default:
		defer peer.stop()
		collectors = append(collectors, peer)
	}
	time.Sleep(flowSettle)
	return r.collect(collectors, rate, 20*o.lasts)
}

// collect fails unless what each collector has stored adds up to the records and bytes that were sent.
func (r *flowsResult) collect(collectors []*flowCollector, rate float64, duration time.Duration) (err error) {
	before := make([]time.Duration, len(collectors))
	for i, c := range collectors {
		if before[i], err = cpu(c.pid()); err != nil {
			return err
		}
	}

	sent, err := sendFlows(collectors, rate, duration)
	if err != nil {
		return err
	}
	time.Sleep(flowSettle)

	for i, c := range collectors {
		got, err := c.finish()
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		if got.flowTotals != sent {
			return fmt.Errorf("%s has stored %+v of %+v; try a lower -rate", c.name, got.flowTotals, sent)
		}
		used := (got.cpu - before[i]).Seconds()
		*r = append(*r, fmt.Sprintf("%.0f records/s, %s: %.0f records per CPU second, %.1f %% of a CPU; it counts all %d, and stores %s",
			rate, c.name, float64(sent.records)/used, 100*used/duration.Seconds(), sent.records, got.stores))
	}
	return nil
}

// sendFlows sends evenly spaced datagrams, and the template before each thousand.
func sendFlows(collectors []*flowCollector, rate float64, duration time.Duration) (sent flowTotals, err error) {
	conns := make([]net.Conn, len(collectors))
	for i, c := range collectors {
		if conns[i], err = net.Dial("udp", c.address); err != nil {
			return sent, err
		}
		defer func() { _ = conns[i].Close() }()
	}

	e := newFlowExporter()
	for due := time.Duration(0); due < duration; due = time.Duration(float64(e.made.records) / rate * float64(time.Second)) {
		time.Sleep(due - time.Since(e.began))
		next := e.records
		if e.sequence%1000 == 0 {
			next = e.template
		}

		datagram := next()
		for i, conn := range conns {
			if _, err := conn.Write(datagram); err != nil {
				return sent, fmt.Errorf("sending to %s: %w", collectors[i].name, err)
			}
		}
	}
	return e.made, nil
}

func startFlowNode(ctx context.Context, dir, profile string) (*flowCollector, error) {
	address, err := freeAddress()
	if err != nil {
		return nil, err
	}
	n, err := startNode(ctx, dir, "flows", profile)
	if err != nil {
		return nil, err
	}
	if _, err := n.trees.Create(ctx, &apiv1.CreateRequest{Path: flowDevice, Kind: "flows", Texts: map[string]string{"listen": address}}); err != nil {
		n.stop()
		return nil, err
	}
	return &flowCollector{process: n.process, name: "Banyan", address: address, finish: func() (flowsCollected, error) { return n.finishFlows(ctx) }}, nil
}

// finishFlows disables the device, which then stores its last window, and adds up its events.
func (n *node) finishFlows(ctx context.Context) (r flowsCollected, err error) {
	if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: flowDevice + ":enabled", Text: "false"}); err != nil {
		return r, err
	}
	time.Sleep(flowSettle)
	if r.cpu, err = cpu(n.pid()); err != nil {
		return r, err
	}

	sums := 0
	q := &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Source: "127.0.0.1"}, Limit: 1000}
	for more := true; more; more = q.GetAfter() != "" {
		page, err := n.events.Search(ctx, q)
		if err != nil {
			return r, err
		}
		for _, event := range page.GetEvents() {
			if bytes, isSum := bytesOfSum(event); isSum {
				sums++
				r.records += max(1, event.GetCount())
				r.bytes += bytes
			}
		}
		q.After = page.GetCursor()
	}
	r.stores = fmt.Sprintf("%d sums: each minute's 1,000 largest groups, and one for the rest", sums)
	return r, nil
}

func bytesOfSum(event *apiv1.Event) (bytes uint64, isSum bool) {
	for _, field := range event.GetFields() {
		if field.GetName() == "bytes" {
			bytes, err := strconv.ParseUint(field.GetValue().GetStringValue(), 10, 64)
			return bytes, err == nil
		}
	}
	return 0, false
}
