package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"banyan/proto/apiv1"
)

// SEARCH: the latency at the centre of searches over four nodes, itself included. The other nodes
// replicate only warnings and above.
const (
	defaultSearchEvents = 5_000_000  // events, of all nodes
	targetSearchEvents  = 50_000_000 // the targets apply to this many
	searchRepeats       = 300
	indexTimeout        = time.Hour
)

// searches are the queries, with their p99 targets.
var searches = []struct {
	what   string
	bar    time.Duration
	filter *apiv1.EventFilter
}{
	{"the last 100 errors", 30 * time.Millisecond, &apiv1.EventFilter{Severity: "error"}},
	{"the newest 100 with a word", 50 * time.Millisecond, &apiv1.EventFilter{Text: "web17"}},
}

// The count by source over an hour of 400,000 events, and its target.
const (
	countedEvents = 400_000
	countTarget   = 200 * time.Millisecond
)

// fillStats records how the events were generated.
type fillStats struct {
	Events int
	Took   time.Duration // to store and index them
	Index  time.Duration // the part of Took after the last one was stored
	Began  time.Time     // when the first and the last were stored
	Ended  time.Time
}

type searchResult struct {
	fillStats
	latencies [][]time.Duration
	missing   int // nodes that did not answer in time, of all searches
	counts    []time.Duration
	counted   uint64 // events each time
}

// measureSearch searches events that it generates, or that an earlier run left in a directory.
func measureSearch(ctx context.Context, o *options) (*searchResult, error) {
	r := &searchResult{}
	if manifest := filepath.Join(o.data, "made.json"); o.data != "" {
		star, err := resumeStar(ctx, manifest, o.profile, &r.fillStats)
		defer star.stop()
		if err != nil {
			return nil, fmt.Errorf("what was made in %s; remove it to make it anew: %w", o.data, err)
		}
		if err := star.awaitIndexes(ctx); err != nil { // each start rebuilds them
			return nil, err
		}
		return r, star.measure(ctx, r)
	}
	return r, inDirectory(func(dir string) error {
		star, err := startStar(ctx, dir, o.profile)
		defer star.stop()
		if err != nil {
			return err
		}
		if err := star.fill(ctx, cmp.Or(o.events, defaultSearchEvents), &r.fillStats); err != nil {
			return err
		}
		return star.measure(ctx, r)
	})
}

func (c *chain) measure(ctx context.Context, r *searchResult) error {
	for i := range searches {
		latencies, missing, err := c.search(ctx, searches[i].filter)
		if err != nil {
			return fmt.Errorf("%s: %w", searches[i].what, err)
		}
		r.latencies = append(r.latencies, latencies)
		r.missing = r.missing + missing
	}
	return c.count(ctx, r)
}

// startStar starts three nodes and a centre above them. The centre is the last node of the chain.
func startStar(ctx context.Context, dir, profile string) (*chain, error) {
	c := &chain{}
	for _, name := range []string{"north", "south", "west", "centre"} {
		n, err := startNode(ctx, dir, name, profile)
		if err != nil {
			return c, err
		}
		c.nodes = append(c.nodes, n)
		if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:api_rate", Text: "0"}); err != nil {
			return c, err
		}
		for setting, value := range map[string]string{"max_bytes": fmt.Sprint(int64(100) << 30), "keep_for": "0s"} {
			if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/events:" + setting, Text: value}); err != nil {
				return c, err
			}
		}
	}
	for _, below := range c.nodes[:len(c.nodes)-1] {
		if err := joinNodes(ctx, below, c.centre(), "/"+below.name); err != nil {
			return c, err
		}
	}
	return c, nil
}

// fill stores each node's share of the events, two nodes at a time, and waits until all are indexed.
func (c *chain) fill(ctx context.Context, events int, f *fillStats) error {
	f.Events, f.Began = events, time.Now()
	slots, errs := make(chan struct{}, 2), make([]error, len(c.nodes))
	var work sync.WaitGroup
	for i, n := range c.nodes {
		work.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			producer, err := start("events-producer", "-address", n.addresses.API, "-dir", n.dir, "-events", fmt.Sprint(events/len(c.nodes)))
			if err == nil {
				err = producer.readJSON(&publisherReport{})
				producer.stop()
			}
			errs[i] = err
		})
	}
	work.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	f.Ended = time.Now()
	if err := c.awaitIndexes(ctx); err != nil {
		return err
	}
	f.Took = time.Since(f.Began)
	f.Index = time.Since(f.Ended)
	fmt.Fprintf(os.Stderr, "  %d events are kept, and their words indexed, after %s\n", events, f.Took.Round(time.Second))
	return nil
}

func (c *chain) awaitIndexes(ctx context.Context) error {
	began := time.Now()
	for _, n := range c.nodes {
		for lag := ""; lag != "0s"; time.Sleep(100 * time.Millisecond) {
			var err error
			if lag, err = n.variable(ctx, "/events:unindexed"); err != nil {
				return err
			}
			if time.Since(began) > indexTimeout {
				return fmt.Errorf("the words of %s are not indexed: the oldest one that is not has waited for %s", n.name, lag)
			}
		}
	}
	return nil
}

func (c *chain) search(ctx context.Context, filter *apiv1.EventFilter) (latencies []time.Duration, missing int, err error) {
	q := &apiv1.SearchRequest{Filter: filter, Newest: true, Limit: 100}
	for range searchRepeats {
		began := time.Now()
		answer, err := c.centre().events.Search(ctx, q)
		if err != nil {
			return nil, 0, err
		}
		latencies = append(latencies, time.Since(began))
		missing = missing + len(answer.GetMissing())
		if len(answer.GetEvents()) != 100 {
			return nil, 0, fmt.Errorf("%d events were found, not 100", len(answer.GetEvents()))
		}
	}
	slices.Sort(latencies)
	return latencies, missing, nil
}

// count counts an hour's worth of events by source.
func (c *chain) count(ctx context.Context, r *searchResult) error {
	lasted := r.Ended.Sub(r.Began)
	from := r.Began.Add(lasted / 3)
	until := from.Add(time.Duration(float64(lasted) * min(1, countedEvents/float64(r.Events))))
	q := &apiv1.CountRequest{By: "source", From: from.UTC().Format(time.RFC3339Nano), Until: until.UTC().Format(time.RFC3339Nano)}
	for range searchRepeats / 3 {
		began := time.Now()
		answer, err := c.centre().events.Count(ctx, q)
		if err != nil {
			return fmt.Errorf("counting by source: %w", err)
		}
		r.counts = append(r.counts, time.Since(began))
		r.counted = answer.GetTotal()
		r.missing += len(answer.GetMissing())
	}
	slices.Sort(r.counts)
	return nil
}

// verdict says whether a target is met. A run with fewer events than the target specifies proves
// nothing.
func (r *searchResult) verdict(inTime bool) string {
	if r.Events < targetSearchEvents {
		return "no verdict with so few"
	}
	return verdictOf(inTime && r.missing == 0)
}

func (r *searchResult) report() {
	for i, latencies := range r.latencies {
		p99 := latencies[len(latencies)*99/100]
		fmt.Printf("SEARCH  %s of %d events on 4 nodes, asked at the centre: %.1f ms at the median, p99 %.1f ms, %d answers missed (bar: %d ms at 50 million): %s\n",
			searches[i].what, r.Events, micros(latencies[len(latencies)/2])/1e3, micros(p99)/1e3, r.missing, searches[i].bar.Milliseconds(), r.verdict(p99 <= searches[i].bar))
	}
	p99 := r.counts[len(r.counts)*99/100]
	fmt.Printf("SEARCH  %d of them counted by source: %.1f ms at the median, p99 %.1f ms (bar: %d ms for 400,000 of 50 million): %s\n", r.counted, micros(r.counts[len(r.counts)/2])/1e3, micros(p99)/1e3,
		countTarget.Milliseconds(), r.verdict(p99 <= countTarget))
	fmt.Printf("SEARCH  until the words of the last event were indexed: %s after it was kept\n", r.Index.Round(100*time.Millisecond))
}
