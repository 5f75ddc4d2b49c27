package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"
)

// run alternates fault periods and recovery checks until the time is over. It ends with a recovery
// check.
func (w *world) run(ctx context.Context) {
	monitorCtx, stop := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() { w.measure(monitorCtx) })
	work.Go(func() { w.watchFreshness(monitorCtx) })
	w.checkRecovery(ctx)
	for round := uint64(1); time.Since(w.began) < w.cfg.duration && ctx.Err() == nil; round++ {
		stopLoad := w.load(ctx, w.cfg.seed^round<<32)
		faultPeriod := min(w.cfg.faultPeriod, max(w.cfg.duration-time.Since(w.began), time.Second))
		if w.cfg.noFaults {
			wait(ctx, faultPeriod)
		} else {
			w.runFaults(ctx, faultPeriod)
		}
		stopLoad()
		w.checkRecovery(ctx)
	}
	stop()
	work.Wait()
}

// statusLine returns a one-line status.
func (w *world) statusLine() string {
	g := &w.gauges
	g.mu.Lock()
	defer g.mu.Unlock()
	lowest, highest := 0.0, 0.0
	for i := range w.members {
		samples := g.samples[[2]int{i, 0}]
		if len(samples) == 0 {
			continue
		}
		now := samples[len(samples)-1].value
		if lowest == 0 || now < lowest {
			lowest = now
		}
		highest = max(highest, now)
	}
	return fmt.Sprintf("%s; resident %.0f to %.0f MiB; %d wrong", w.oracle.counts(), lowest, highest, w.oracle.failed())
}

// outcome is the result of a soak test.
type outcome struct {
	violations map[string]int // violations by guarantee
	grows      []string       // growing metrics, with their nodes
}

// report prints and returns the result.
func (w *world) report() *outcome {
	var b strings.Builder
	lasted := time.Since(w.began).Round(time.Second)
	fmt.Fprintf(&b, "\nSOAK of %s, seed %d, %d nodes, %d links\n  %s\n", lasted, w.cfg.seed, len(w.members), len(w.links), w.plan)
	fmt.Fprintf(&b, "  happened: %s\n  calls were said to be: %v\n\n", w.oracle.counts(), w.oracle.callOutcomes)
	o := &outcome{violations: w.oracle.violationCounts, grows: w.trends(&b, lasted)}
	fmt.Fprintf(&b, "\n  A figure GROWS when its slope (the median of the slopes of all pairs of samples within lives, after the first quarter) makes more over the time measured than\n"+
		"  both a least amount (%s) and a share of its median, and at least %.0f %% of the pairs grow.\n", growthThresholds(), risingShare*100)
	for _, text := range w.oracle.violations {
		fmt.Fprintf(&b, "  WRONG: %s\n", text)
	}
	fmt.Fprintf(&b, "\n  %d things did not hold, %d figures grow. Again: make soak ONLY=network DURATION=%s SEED=%d\n", w.oracle.failed(), len(o.grows), w.cfg.duration, w.cfg.seed)
	w.oracle.print(b.String())
	return o
}

// trends prints the trend of each metric of each node, and returns those that grow.
func (w *world) trends(b *strings.Builder, lasted time.Duration) (grows []string) {
	// Skip the warm-up: the first quarter of the run, and the same time after each restart, up to
	// ten minutes. A new process always grows, and a short-lived one does nothing else.
	from, warmUp := lasted/4, min(10*time.Minute, lasted/4)
	fmt.Fprintf(b, "  %-22s %-14s %8s %10s %10s %10s %12s %7s  %s\n", "FIGURE", "NODE", "SAMPLES", "FIRST", "MEDIAN", "LAST", "PER HOUR", "RISING", "VERDICT")
	line := func(what, node string, t *trend, scale float64, verdict string) {
		fmt.Fprintf(b, "  %-22s %-14s %8d %10.1f %10.1f %10.1f %+12.2f %6.0f%%  %s\n", strings.TrimSpace(what), node, t.samples, t.first*scale, t.median*scale, t.last*scale, t.perHour*scale, t.rising*100, verdict)
	}
	g := &w.gauges
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, f := range figures {
		for _, m := range w.members {
			t := trendOf(dropWarmUp(g.samples[[2]int{m.index, i}], from, warmUp), f.rule)
			verdict := "flat"
			switch {
			case t.samples < minSamples, t.longest < warmUp:
				verdict = "lives too short"
			case t.grows:
				verdict = "GROWS"
				grows = append(grows, f.name+" of "+m.name)
			}
			line(f.name+" "+f.unit, m.name, &t, 1, verdict)
		}
	}
	for _, m := range w.members {
		t := trendOf(dropWarmUp(g.disk[m.index], from, 0), rule{})
		line("disk MiB", m.name, &t, 1.0/(1<<20), fmt.Sprintf("for %.0f commits", g.commits[m.index]))
	}
	return grows
}

// minSamples is the minimum number of samples for a verdict.
const minSamples = 10

func growthThresholds() string {
	var parts []string
	for _, f := range figures {
		parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s %g %s", f.name, f.rule.minGrowth, f.unit)))
	}
	return strings.Join(parts, ", ")
}
