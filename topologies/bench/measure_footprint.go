package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"

	"golang.org/x/sync/errgroup"
)

// Targets and sizes of P16.
const (
	footprintRelease     = "d471d61f" // 0.3.0, the baseline of P18 too
	footprintSwitches    = 10
	footprintVariables   = 2700 // for each switch, with its share of the other devices
	wantedProbeWrites    = 0.8  // GB a day
	wantedRoundedWrites  = 0.5
	wantedFreeingMinutes = 60
	wantedLinkShare      = 0.25 // of Prometheus's figure, as are the next two
	wantedProbeShare     = 1
	wantedHQShare        = 0.5
	wantedReduction      = 5 // against the release
	// footprintWarmUp lets the first polls pass. It puts the compaction of HQ's own history, which comes
	// every 15 minutes, into the window.
	footprintWarmUp = 330 * time.Second
)

// footprint is what a probe and its HQ have used in the window.
type footprint struct {
	probe, hq  usage
	polls      float64
	series     float64 // that the probe records
	probeFiles int64
	hqFiles    int64
}

// siteLoad is the site of P16 and P19: its size, how often it is polled, and how long it is measured.
type siteLoad struct {
	window
	switches int
	every    time.Duration
}

func siteLoadOf(o *options) (siteLoad, error) {
	w, err := windowOf(o)
	l := siteLoad{window: w, switches: o.switchesOr(footprintSwitches), every: cmp.Or(o.poll, switchesEvery)}
	switch {
	case err != nil:
		return l, err
	case l.switches < 1:
		return l, errors.New("-switches must be at least 1")
	case l.every < time.Second || l.every%time.Second != 0 || !w.isMultipleOf(l.every):
		return l, errors.New("-poll must be whole seconds, and -minutes a multiple of it")
	}
	return l, nil
}

// checkWindow refuses a window that would include the compaction of a probe's history.
func (l siteLoad) checkWindow() error {
	if footprintWarmUp+l.Duration >= time.Hour {
		return errors.New("-minutes must be at most 50, because the hourly writes are measured in virtual time")
	}
	return nil
}

type footprintResult struct {
	siteLoad
	devices int
	alone   bool

	ours, rounded, release footprint  // rounded is this checkout with rounded rates
	day, roundedDay        virtualDay // of this checkout
	prometheus             usage      // sent is remote write, and peak includes snmp_exporter
	compactions            float64    // of Prometheus, in GB a day
	scrapes                float64
}

// measureVirtualFootprint is the part of P16 that needs no nodes.
func measureVirtualFootprint(ctx context.Context, o *options) (*footprintResult, error) {
	withWindow := *o
	withWindow.minutes = checkpointMinutes
	load, err := siteLoadOf(&withWindow)
	if err != nil {
		return nil, err
	}

	r := &footprintResult{siteLoad: load}
	r.Duration = 0
	return r, r.measureDays(ctx, float64(r.switches*footprintVariables))
}

// measureFootprint runs all probes at the same time on the same agents, so that they see the same traffic.
func measureFootprint(ctx context.Context, o *options) (*footprintResult, error) {
	if o.minutes == 0 {
		return measureVirtualFootprint(ctx, o)
	}
	load, err := siteLoadOf(o)
	if err != nil {
		return nil, err
	}
	if err := load.checkWindow(); err != nil {
		return nil, err
	}
	r := &footprintResult{siteLoad: load, alone: o.alone}

	site, err := refsite.Start(refsite.Config{Switches: r.switches})
	if err != nil {
		return nil, err
	}
	defer site.Close()
	r.devices = len(site.Devices())

	return r, inDirectory(func(dir string) error {
		var current, release string
		if r.alone {
			current, err = buildCurrent(ctx, dir)
		} else {
			current, release, err = buildPrograms(ctx, dir, &options{release: footprintRelease})
		}
		if err != nil {
			return err
		}

		all, ctx := errgroup.WithContext(ctx)
		all.Go(func() error { return r.measureDays(ctx, float64(r.switches*footprintVariables)) })
		all.Go(func() error { return r.measurePair(ctx, current, site, &r.ours) })
		all.Go(func() error { return r.measurePair(ctx, current, site, &r.rounded) })
		if !r.alone {
			all.Go(func() error { return r.measurePair(ctx, release, site, &r.release) })
			all.Go(func() error { return r.measurePrometheus(ctx, dir, site) })
		}
		return all.Wait()
	})
}

// withProbe runs a probe that polls a site, and its HQ, while it calls measure.
func withProbe(ctx context.Context, program string, site *refsite.Site, every time.Duration, measure func(*chain) error) error {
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

		if err := errors.Join(c.join(ctx), c.edge().poll(ctx, site, every)); err != nil {
			return err
		}
		return measure(c)
	})
}

func (r *footprintResult) measurePair(ctx context.Context, program string, site *refsite.Site, f *footprint) error {
	return withProbe(ctx, program, site, r.every, func(c *chain) error {
		if f == &r.rounded {
			policy := &apiv1.CreateRequest{Path: "/history/rates", Kind: "history-policy", Texts: map[string]string{"round_rates": "true"}}
			if _, err := c.edge().trees.Create(ctx, policy); err != nil {
				return err
			}
		}
		if err := f.warmUp(ctx, c.edge()); err != nil {
			return err
		}

		if err := r.measureWindow(ctx, c, f); err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		return nil
	})
}

// warmUp keeps the compactions of a probe's history out of the window. The first would come after 15
// minutes. Any new policy, even one that matches nothing, triggers it early, and the next is an hour
// later.
//
// It also keeps out the backup for HQ, which would come ten minutes after the set-up, and would be
// extrapolated to 144 backups a day.
func (f *footprint) warmUp(ctx context.Context, probe *node) (err error) {
	if _, err := probe.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:backup_up_every", Text: "1m"}); err != nil {
		return err
	}

	if err := pause(ctx, footprintWarmUp/2); err != nil {
		return err
	}
	policy := &apiv1.CreateRequest{Path: "/history/nothing", Kind: "history-policy", Texts: map[string]string{"paths": "/nothing"}}
	if _, err := probe.trees.Create(ctx, policy); err != nil {
		return err
	}

	if err := pause(ctx, footprintWarmUp/2); err != nil {
		return err
	}
	f.series, err = recordedSeries(ctx, probe)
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
	if err != nil {
		return err
	}
	f.polls = after - before

	if f.probeFiles, err = sizeOf(c.edge().dir); err != nil {
		return err
	}
	if f.hqFiles, err = sizeOf(c.centre().dir); err != nil {
		return err
	}
	return c.centre().awaitPorts(ctx, r.switches, 3*r.every)
}
