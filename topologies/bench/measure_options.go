package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/topologies/internal/refsite"

	"golang.org/x/sync/errgroup"
)

// wantedOptionRatio is the most by which an option may multiply the writes of P16's probe.
const wantedOptionRatio = 2

// optionUsage is what a probe with one option has done in the window.
type optionUsage struct {
	probeOption
	written float64 // bytes, without those of exported files
	polls   float64
	handled float64 // samples or messages
}

type optionsResult struct {
	siteLoad
	day    virtualDay
	probes []optionUsage // the first has no option
}

// measureOptions runs P16's probe once for each option, all at the same time on the same agents.
func measureOptions(ctx context.Context, o *options) (*optionsResult, error) {
	load, err := siteLoadOf(o)
	if err != nil {
		return nil, err
	}
	if err := load.checkWindow(); err != nil {
		return nil, err
	}
	r := &optionsResult{siteLoad: load}
	for i, option := range probeOptions {
		named := func(part string) bool { return strings.Contains(option.name, part) }
		if i == 0 || slices.ContainsFunc(strings.Split(o.name, ","), named) {
			r.probes = append(r.probes, optionUsage{probeOption: option})
		}
	}

	site, err := refsite.Start(refsite.Config{Switches: r.switches})
	if err != nil {
		return nil, err
	}
	defer site.Close()

	return r, inDirectory(func(dir string) error {
		program, err := buildCurrent(ctx, dir)
		if err != nil {
			return err
		}

		all, ctx := errgroup.WithContext(ctx)
		for i := range r.probes {
			started := make(chan struct{})
			all.Go(func() error {
				u := &r.probes[i]
				err := withProbe(ctx, program, site, r.every, func(c *chain) error {
					close(started)
					return r.measureProbe(ctx, c, u)
				})
				if err != nil {
					return fmt.Errorf("%s: %w", u.name, err)
				}
				return nil
			})

			select { // nodes that all start at once miss their deadlines on a small machine
			case <-started:
			case <-ctx.Done():
				return all.Wait()
			}
		}
		return all.Wait()
	})
}

func (r *optionsResult) measureProbe(ctx context.Context, c *chain, u *optionUsage) error {
	p := &optionProbe{chain: c}
	defer p.close()
	if err := u.enable(p, ctx); err != nil {
		return err
	}
	var f footprint
	if err := f.warmUp(ctx, c.edge()); err != nil {
		return err
	}

	both, ctx := errgroup.WithContext(ctx)
	both.Go(func() error { return r.measureWindow(ctx, p, u) })
	if u == &r.probes[0] && r.hasVerdict() {
		both.Go(func() error { return r.day.measure(ctx, f.series, r.every) })
	}
	return both.Wait()
}

func (r *optionsResult) measureWindow(ctx context.Context, p *optionProbe, u *optionUsage) error {
	before, err := p.totals(ctx)
	if err != nil {
		return err
	}
	if err := pause(ctx, r.Duration); err != nil {
		return err
	}
	after, err := p.totals(ctx)
	if err != nil {
		return err
	}

	u.written = after.written - before.written
	u.polls = after.polls - before.polls
	u.handled = after.handled - before.handled
	if p.handled != nil && u.handled == 0 {
		return errors.New("the option has handled nothing in the window")
	}
	return nil
}

func (r *optionsResult) report() {
	fmt.Printf("OPTIONS P16's probe with %d switches, polled every %s, in GB a day from a window of %s; a day has %.3f more, from virtual time\n",
		r.switches, r.every, r.Duration, r.day.probe)

	alone := r.daily(r.probes[0].written)
	for _, u := range r.probes {
		written := r.daily(u.written)
		ratio := (written + r.day.probe) / (alone + r.day.probe)
		fmt.Printf("OPTIONS %s: %.0f polls; %.0f samples or messages; %.3f in the window (%.2f times); %.3f in a day, %.2f times (target: at most %d): %s\n",
			u.name, u.polls, u.handled, written, written/alone, written+r.day.probe, ratio, wantedOptionRatio, r.verdict(ratio <= wantedOptionRatio))
	}
}
