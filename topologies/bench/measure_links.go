package main

import (
	"context"
	"fmt"
	"os"
	"time"
)

// P7: the centre's resource use with 1,000 idle links, before and after it is killed and restarted.
const (
	linkedProbes   = 1000
	linkedContexts = 10              // of each probe
	linkedSettle   = 2 * time.Minute // mirror files close after 40 s without use, which frees memory
	linkedMeasured = 20 * time.Second
	allowedGrowth  = 304 << 20 // of resident memory, over a node without links; the published figure, which must not grow
	allowedReturn  = 120 * time.Second
)

// linkedResult is what was measured.
type linkedResult struct {
	probes         int
	alone          int64 // resident memory of a node without links, which has settled as long
	joined         time.Duration
	before, after  idleLinks // and after the restart
	start          time.Duration
	returned       time.Duration
	peak           int64 // of the restarted centre
	linkDownAlerts int   // link-down alerts after the restart
}

// idleLinks is the resource use of an idle centre.
type idleLinks struct {
	resident int64
	share    float64 // of a CPU
}

func measureLinked(ctx context.Context, probes int, profile string) (*linkedResult, error) {
	dir, err := os.MkdirTemp("", "banyan-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	r := &linkedResult{probes: probes}

	// The centre's own memory before the first link would include what hashing a password left behind.
	unlinked, err := startNode(ctx, dir, "unlinked", profile)
	if err != nil {
		return nil, err
	}
	defer unlinked.stop()

	began := time.Now()
	f, err := startFleet(ctx, dir, probes, linkedContexts, profile)
	if err != nil {
		return nil, err
	}
	defer f.stop()
	if _, err := f.command("up"); err != nil {
		return nil, err
	}
	if _, err := f.awaitGood(ctx, time.Time{}, time.Minute); err != nil {
		return nil, err
	}
	r.joined = time.Since(began)
	fmt.Fprintf(os.Stderr, "  %d probes joined in %.1f s\n", probes, r.joined.Seconds())
	if r.before, err = f.idle(); err != nil {
		return nil, err
	}
	if r.alone, _, err = memory(unlinked.pid()); err != nil {
		return nil, err
	}

	began = time.Now()
	if r.start, err = f.centre.restart(ctx, profile); err != nil {
		return nil, err
	}
	if r.returned, err = f.awaitGood(ctx, began, 2*allowedReturn); err != nil {
		return nil, err
	}
	if err := f.spotCheck(ctx); err != nil {
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "  all are back %.1f s after the centre was started again, which answers after %.1f s\n", r.returned.Seconds(), r.start.Seconds())
	if _, r.peak, err = memory(f.centre.pid()); err != nil {
		return nil, err
	}
	if r.linkDownAlerts, err = f.centre.alertsSince(ctx, began, "/alerts/link-down"); err != nil {
		return nil, err
	}
	r.after, err = f.idle()
	return r, err
}

// idle waits for the centre to settle, and measures its resource use.
func (f *fleet) idle() (load idleLinks, err error) {
	time.Sleep(linkedSettle)
	if f.profiled {
		f.centre.signalIdle()
	}
	before, err := cpuOf(f.centre.pid())
	if err != nil {
		return load, err
	}
	began := time.Now()
	time.Sleep(linkedMeasured)
	after, err := cpuOf(f.centre.pid())
	if err != nil {
		return load, err
	}
	load.share = (after - before).Seconds() / time.Since(began).Seconds()
	load.resident, _, err = memory(f.centre.pid())
	if f.profiled {
		f.centre.signalMemoryProfile()
	}
	fmt.Fprintf(os.Stderr, "  idle: %.0f MiB, %.1f %% of a processor\n", mebibytes(load.resident), 100*load.share)
	return load, err
}

func (r *linkedResult) report() {
	growth := max(r.before.resident, r.after.resident) - r.alone
	fmt.Printf("P7  %d idle links: %.0f MiB without them; %.1f %% of a CPU and %.0f MiB, after a restart %.1f %% and %.0f MiB; %.0f MiB more (target: at most %.0f): %s\n",
		r.probes, mebibytes(r.alone), 100*r.before.share, mebibytes(r.before.resident), 100*r.after.share, mebibytes(r.after.resident),
		mebibytes(growth), mebibytes(allowedGrowth), r.verdict(growth <= allowedGrowth))
	fmt.Printf("P7  after a kill it answers in %.1f s and peaks at %.0f MiB; all are back in %.1f s (target: at most %.0f s): %s\n",
		r.start.Seconds(), mebibytes(r.peak), r.returned.Seconds(), allowedReturn.Seconds(), r.verdict(r.returned <= allowedReturn))
	fmt.Printf("P7  link-down alerts meanwhile: %d\n", r.linkDownAlerts)
}

func (r *linkedResult) verdict(holds bool) string {
	if r.probes != linkedProbes {
		return fmt.Sprintf("no verdict, the target is for %d links", linkedProbes)
	}
	return verdictOf(holds)
}
