package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"

	"golang.org/x/sync/errgroup"
)

// Targets and sizes of P16.
const (
	footprintRelease  = "d471d61f" // 0.3.0, the baseline of P18 too
	footprintSwitches = 10
	wantedLinkShare   = 0.25 // of Prometheus's figure, as are the next two
	wantedProbeShare  = 1
	wantedHQShare     = 0.5
	wantedReduction   = 5 // against the release
	// blockPolls is how many samples a changing variable needs before history moves them to a block.
	blockPolls = 24
)

// footprint is what a probe and its HQ have used in the window.
type footprint struct {
	probe, hq  usage
	polls      float64
	compaction float64 // bytes written by one compaction of history after the window
	growth     float64 // of history, GB a day
	series     float64 // that the probe records
	recent     int64   // size of HQ's recent copy
	probeFiles int64
	hqFiles    int64
}

type footprintResult struct {
	window
	switches, devices int
	every             time.Duration
	alone             bool

	ours, release footprint
	prometheus    usage // sent is remote write, and peak includes snmp_exporter
	scrapes       float64
}

// measureFootprint runs all three at the same time on the same agents, so that they see the same traffic.
func measureFootprint(ctx context.Context, o *options) (*footprintResult, error) {
	w, err := windowOf(o)
	if err != nil {
		return nil, err
	}
	r := &footprintResult{window: w, switches: o.switchesOr(footprintSwitches), every: cmp.Or(o.poll, switchesEvery), alone: o.alone}
	if r.switches < 1 || !w.holdsWhole(r.every) {
		return nil, errors.New("-switches must be at least 1, and -minutes a multiple of -poll")
	}

	site, err := refsite.Start(refsite.Config{Switches: r.switches})
	if err != nil {
		return nil, err
	}
	defer site.Close()
	r.devices = len(site.Devices())

	return r, inDirectory(func(dir string) error {
		current, release, err := buildPrograms(ctx, dir, &options{release: footprintRelease})
		if err != nil {
			return err
		}

		all, ctx := errgroup.WithContext(ctx)
		all.Go(func() error { return r.measurePair(ctx, current, site, &r.ours) })
		if !r.alone {
			all.Go(func() error { return r.measurePair(ctx, release, site, &r.release) })
			all.Go(func() error { return r.measurePrometheus(ctx, dir, site) })
		}
		return all.Wait()
	})
}

// warmUp lets the first polls pass, and collects enough samples for history to create its blocks.
func (r *footprintResult) warmUp() time.Duration { return min(blockPolls*r.every, r.Duration) }

// compactionTime is ample for one compaction, which takes about half a second for each switch.
func (r *footprintResult) compactionTime() time.Duration {
	return (time.Duration(40+r.switches) * time.Second).Truncate(r.every) + r.every
}

func (r *footprintResult) measurePair(ctx context.Context, program string, site *refsite.Site, f *footprint) error {
	return inDirectory(func(dir string) error {
		c := &chain{}
		defer c.stop()
		for _, name := range []string{"probe", "hq"} {
			n, err := startProduct(ctx, dir, name, program)
			if err != nil {
				return err
			}
			c.nodes = append(c.nodes, n)
		}

		if err := errors.Join(c.join(ctx), c.edge().poll(ctx, site, r.every)); err != nil {
			return err
		}
		if err := pause(ctx, r.warmUp()); err != nil {
			return err
		}
		if err := r.measureHistory(ctx, c, f); err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}

		if err := c.centre().awaitPorts(ctx, r.switches, 3*r.every); err != nil {
			return err
		}
		return f.measureFiles(ctx, c)
	})
}

// measureFiles stops HQ, which then saves its recent copy as it does every hour.
func (f *footprint) measureFiles(ctx context.Context, c *chain) (err error) {
	if f.series, err = recordedSeries(ctx, c.edge()); err != nil {
		return err
	}
	if f.probeFiles, err = sizeOf(c.edge().dir); err != nil {
		return err
	}
	if f.hqFiles, err = sizeOf(c.centre().dir); err != nil {
		return err
	}

	c.centre().stop()
	f.recent, err = sizeOf(filepath.Join(c.centre().dir, "history.recent"))
	return err
}

// measureHistory puts the window between two compactions. The first has the cost of creating the
// series, and both leave the samples in blocks, so that the sizes after them can be compared.
func (r *footprintResult) measureHistory(ctx context.Context, c *chain, f *footprint) error {
	began := time.Now()
	_, before, err := r.compact(ctx, c.edge(), "before")
	if err != nil {
		return err
	}
	if err := r.measureWindow(ctx, c, f); err != nil {
		return err
	}

	between := window{time.Since(began)}
	used, after, err := r.compact(ctx, c.edge(), "after")
	usual := f.probe.written * r.compactionTime().Seconds() / r.Seconds()
	f.compaction = max(used.written-usual, 0)
	f.growth = between.daily(after - before)
	f.probe.peak = used.peak
	return err
}

func (r *footprintResult) measureWindow(ctx context.Context, c *chain, f *footprint) error {
	const polls = "banyan_device_polls_total"
	before, err := metricOf(ctx, c.edge(), polls)
	if err != nil {
		return err
	}

	used, err := usageDuring(ctx, r.Duration, c.edge(), c.centre())
	if err != nil {
		return err
	}
	f.probe = used[0]
	f.hq = used[1]

	after, err := metricOf(ctx, c.edge(), polls)
	f.polls = after - before
	return err
}

// compact makes history compact, as any change of its settings does, by a policy that matches
// nothing. It returns what the node uses meanwhile, and the bytes that history then occupies.
func (r *footprintResult) compact(ctx context.Context, n *node, name string) (used usage, size float64, err error) {
	before, err := usageOf(n.pid())
	if err != nil {
		return used, 0, err
	}
	policy := &apiv1.CreateRequest{Path: "/history/" + name, Kind: "history-policy", Texts: map[string]string{"paths": "/nothing"}}
	if _, err := n.trees.Create(ctx, policy); err != nil {
		return used, 0, err
	}
	if err := pause(ctx, r.compactionTime()); err != nil {
		return used, 0, err
	}

	after, err := usageOf(n.pid())
	if err == nil {
		size, err = occupiedIn(filepath.Join(n.dir, "history.db"))
	}
	return after.since(before), size, err
}
