package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// phase is what a node has used in one step of a benchmark.
type phase struct {
	took, cpu          time.Duration
	written, allocated float64 // bytes
	commits            float64
}

func (p phase) String() string {
	return fmt.Sprintf("%.1f s, in which HQ used %.2f s of CPU time, wrote %.1f MB, allocated %.0f MB and made %.0f commits",
		p.took.Seconds(), p.cpu.Seconds(), p.written/1e6, p.allocated/1e6, p.commits)
}

// usedSince returns the time since began, and all that the node's process has used.
func (n *node) usedSince(ctx context.Context, began time.Time) (p phase, err error) {
	p.took = time.Since(began)
	if p.cpu, err = cpu(n.pid()); err != nil {
		return p, err
	}
	if p.written, err = writtenBy(n.pid()); err != nil {
		return p, err
	}
	if p.allocated, err = metricOf(ctx, n, "go_memstats_alloc_bytes_total"); err != nil {
		return p, err
	}
	p.commits, err = metricOf(ctx, n, "banyan_commits_confirmed_total")
	return p, err
}

// residentDuring returns the median of a node's resident MiB, which vary with garbage collection.
func (n *node) residentDuring(ctx context.Context, duration time.Duration) (float64, error) {
	var all []float64
	for began := time.Now(); time.Since(began) < duration; {
		resident, _, err := memory(n.pid())
		if err != nil {
			return 0, err
		}
		all = append(all, mebibytes(resident))
		if err := pause(ctx, time.Second); err != nil {
			return 0, err
		}
	}
	return median(all), nil
}

// measurePhase returns what HQ uses during a step.
func (n *probeNetwork) measurePhase(ctx context.Context, name string, step func(context.Context) error) (phase, error) {
	before, err := n.hq.usedSince(ctx, time.Now())
	if err != nil {
		return phase{}, err
	}

	var after phase
	began := time.Now()
	err = n.profiled(ctx, name, step, func() (err error) {
		after, err = n.hq.usedSince(ctx, began)
		return err
	})
	return phase{after.took, after.cpu - before.cpu, after.written - before.written, after.allocated - before.allocated, after.commits - before.commits}, err
}

// profiled runs a step and then count. With -profile it saves HQ's CPU profile of the step in
// slices, since a request names its length beforehand, and then a heap profile.
func (n *probeNetwork) profiled(ctx context.Context, name string, step func(context.Context) error, count func() error) error {
	name = fmt.Sprintf("%s-%d", name, len(n.probes))
	fmt.Fprintf(os.Stderr, "  %s ...\n", name)
	stepping, end := context.WithCancel(ctx)
	saved := make(chan error, 1)
	go func() { saved <- n.saveProfiles(ctx, stepping.Done(), name) }()

	err := step(ctx)
	if err == nil {
		err = count()
	}
	end()
	return errors.Join(err, <-saved)
}

func (n *probeNetwork) saveProfiles(ctx context.Context, ended <-chan struct{}, name string) error {
	if n.profile == "" {
		return nil
	}
	if _, err := n.hq.awaitValue(ctx, "/system:name", sitesTimeout); err != nil {
		return err
	}

	for slice := 0; ; slice++ {
		if err := n.saveProfile(ctx, "profile?seconds=5", fmt.Sprintf("%s.%02d.pprof", name, slice)); err != nil {
			return err
		}
		select {
		case <-ended:
			return n.saveProfile(ctx, "heap", name+".heap")
		default:
		}
	}
}

func (n *probeNetwork) saveProfile(ctx context.Context, route, file string) error {
	s, err := storeOf(n.hq)
	if err != nil {
		return err
	}
	defer s.client.CloseIdleConnections()

	content, err := fetch(ctx, s.client, s.url+"/debug/pprof/"+route, http.Header{"Authorization": {"Bearer " + s.token}})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(n.profile, file), []byte(content), 0o600)
}
