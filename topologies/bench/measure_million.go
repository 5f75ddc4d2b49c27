package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"banyan/topologies"
)

// P5: one million contexts with ten variables each are mounted at one consumer.
const (
	millionContexts = 1_000_000
	millionCuts     = 5
	millionPause    = 12 * time.Second // between cuts, so that the link's backoff is reset
	allowedPeak     = 4 << 30
)

// millionResult is what was measured.
type millionResult struct {
	contexts       int
	mount          time.Duration // from joining until all contexts are mounted and good
	cpu, cpuProbe  time.Duration // of the consumer and of the provider, for that
	resumes        []time.Duration
	peak, resident int64
	probePeak      int64
	start          time.Duration // of the consumer after a kill, until it answers
	returned       time.Duration // and until everything is good again
	cpuStart       time.Duration // for that
	restartPeak    int64         // peak resident memory after the restart
}

func measureMillion(ctx context.Context, contexts int, profile string) (*millionResult, error) {
	dir, err := os.MkdirTemp("", "banyan-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	began := time.Now()
	f, err := startFleet(ctx, dir, 1, contexts, profile)
	if err != nil {
		return nil, err
	}
	defer f.stop()
	fmt.Fprintf(os.Stderr, "  made %v\n", time.Since(began))
	r := &millionResult{contexts: contexts}
	began = time.Now() // the probe has joined, and begins to connect
	usedProbe, err := cpuOf(f.probes.pid())
	if err != nil {
		return nil, err
	}
	if r.mount, err = f.awaitGood(ctx, began, 3*time.Minute); err != nil {
		return nil, err
	}
	if err := f.spotCheck(ctx); err != nil {
		return nil, err
	}
	if r.cpu, err = cpuOf(f.centre.pid()); err != nil {
		return nil, err
	}
	used, err := cpuOf(f.probes.pid())
	if err != nil {
		return nil, err
	}
	r.cpuProbe = used - usedProbe
	fmt.Fprintf(os.Stderr, "  mounted in %.1f s, %.1f s of the consumer's processor and %.1f s of the provider's\n", r.mount.Seconds(), r.cpu.Seconds(), r.cpuProbe.Seconds())
	for range millionCuts {
		time.Sleep(millionPause)
		took, err := f.resume(ctx)
		if err != nil {
			return nil, err
		}
		r.resumes = append(r.resumes, took)
	}
	if r.resident, r.peak, err = memory(f.centre.pid()); err != nil {
		return nil, err
	}
	if _, r.probePeak, err = memory(f.probes.pid()); err != nil {
		return nil, err
	}
	return r, r.restart(ctx, f, profile)
}

// restart kills the consumer, and restarts it from its mirror.
func (r *millionResult) restart(ctx context.Context, f *fleet, profile string) (err error) {
	time.Sleep(saveTime)
	began := time.Now()
	if r.start, err = f.centre.restart(ctx, profile); err != nil {
		return err
	}
	if r.returned, err = f.awaitGood(ctx, began, 3*time.Minute); err != nil {
		return err
	}
	if r.cpuStart, err = cpuOf(f.centre.pid()); err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "  started again: answers after %.1f s, good after %.1f s, with %.1f s of processor time\n", r.start.Seconds(), r.returned.Seconds(), r.cpuStart.Seconds())
	if err := f.spotCheck(ctx); err != nil {
		return err
	}
	_, r.restartPeak, err = memory(f.centre.pid())
	return err
}

// resume cuts all connections, and returns the time until everything is good again, including the
// reconnection delay.
func (f *fleet) resume(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	response, err := f.command("cut")
	if err != nil {
		return 0, err
	}
	took, err := f.awaitGood(ctx, began, time.Minute)
	fmt.Fprintf(os.Stderr, "  cut: linked again after %.3f s, good after %.3f s\n", response.Took.Seconds(), took.Seconds())
	return took, err
}

func (r *millionResult) report() {
	peak := max(r.peak, r.restartPeak)
	fmt.Printf("P5  %d mounted contexts of %d variables: %.2f GiB at rest, %.2f GiB at the provider's peak, %.2f GiB at the consumer's (target: at most %.0f): %s\n",
		r.contexts, topologies.ProbeVariables, mebibytes(r.resident)/1024, mebibytes(r.probePeak)/1024, mebibytes(peak)/1024, mebibytes(allowedPeak)/1024,
		verdictOf(peak <= allowedPeak))
	fmt.Printf("P5  first mount %.1f s (CPU time %.1f s, and %.1f s at the provider); after a kill it answers in %.1f s and all is good in %.1f s (CPU time %.1f s), "+
		"%.2f times the first mount (target: at most 1): %s\n",
		r.mount.Seconds(), r.cpu.Seconds(), r.cpuProbe.Seconds(), r.start.Seconds(), r.returned.Seconds(), r.cpuStart.Seconds(),
		r.returned.Seconds()/r.mount.Seconds(), verdictOf(r.returned <= r.mount))
	fmt.Printf("P5  resume after a cut, slowest of %d: %.2f s\n", len(r.resumes), slices.Max(r.resumes).Seconds())
}
