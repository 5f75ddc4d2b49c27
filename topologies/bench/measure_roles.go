package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"banyan/proto/apiv1"
)

// R8: the effect on a monitoring server of heavy readers at the reporting server that mounts it. The
// monitoring server has its own CPU, so only what crosses the link is measured. It and the prober run
// with real-time priority, so that other work on the machine does not count as its latency.
const (
	roleRounds = 10
	rolePoints = 5000
	roleGroup  = 100  // points of one context
	roleRate   = 5000 // updates a second
)

// roleResult is p99 by what was measured: without readers, with them, and without them again.
type roleResult struct{ without, with, again map[string][]float64 }

// measureRoles runs the rounds.
func measureRoles(ctx context.Context, duration time.Duration, profile string) (*roleResult, error) {
	if runtime.NumCPU() < 2 {
		return nil, errors.New("R8 needs two processors")
	}
	// On tmpfs: with a shared disk, one node's writes would wait for the other's.
	dir, err := os.MkdirTemp("/dev/shm", "banyan-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	monitoring, err := startNodeAt(ctx, placement{cpu: 0, realTime: true}, dir, "monitoring", profile)
	if err != nil {
		return nil, err
	}
	defer monitoring.stop()
	reporting, err := startNodeAt(ctx, placement{cpu: 1}, dir, "reporting", profile)
	if err != nil {
		return nil, err
	}
	defer reporting.stop()
	c := &chain{nodes: []*node{monitoring, reporting}}
	if err := c.prepareRoles(ctx); err != nil {
		return nil, err
	}
	r := &roleResult{map[string][]float64{}, map[string][]float64{}, map[string][]float64{}}
	for round := range roleRounds {
		fmt.Fprintf(os.Stderr, "  round %d of %d\n", round+1, roleRounds)
		for _, phase := range []struct {
			into    map[string][]float64
			readers bool
		}{{r.without, false}, {r.with, true}, {r.again, false}} {
			if err := c.roleRound(phase.into, phase.readers, duration); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

// prepareRoles links the two nodes, and creates the monitoring server's device.
func (c *chain) prepareRoles(ctx context.Context) error {
	for _, n := range c.nodes {
		for _, limit := range []string{"api_rate", "api_streams"} {
			if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:" + limit, Text: "0"}); err != nil {
				return err
			}
		}
	}
	if _, err := c.edge().trees.Create(ctx, &apiv1.CreateRequest{Path: "/devices/set", Kind: "simulator", Texts: map[string]string{"poll_interval": "1h"}}); err != nil {
		return err
	}
	if err := c.link(ctx, rolePoints, roleGroup); err != nil {
		return err
	}
	_, err := c.edge().trees.Set(ctx, &apiv1.SetRequest{Address: loadDevice + ":rate", Text: fmt.Sprint(roleRate)})
	return err
}

// roleRound measures the monitoring server for one round.
func (c *chain) roleRound(into map[string][]float64, readers bool, duration time.Duration) error {
	if readers {
		reader, err := start("reader", append(placement{cpu: 1}.arguments(),
			"-address", c.centre().addresses.API, "-dir", c.centre().dir, "-path", edgeMount+loadDevice)...)
		if err != nil {
			return err
		}
		defer reader.stop()
		if _, err := reader.readLine(); err != nil {
			return err
		}
	}
	prober, err := start("prober", append(placement{cpu: 1, realTime: true}.arguments(),
		"-address", c.edge().addresses.API, "-dir", c.edge().dir, "-path", loadDevice, "-for", duration.String())...)
	if err != nil {
		return err
	}
	defer prober.stop()
	var took proberReport
	if err := prober.readJSON(&took); err != nil {
		return err
	}
	for what, p99 := range map[string]float64{"get": took.Get, "set": took.Set, "publish to watch": took.Watch} {
		into[what] = append(into[what], p99)
	}
	return nil
}

// report prints a line for each thing that was measured.
func (r *roleResult) report() {
	var lines []string
	for _, what := range []string{"get", "set", "publish to watch"} {
		without := median(r.without[what])
		with := median(r.with[what])
		again := median(r.again[what])
		rise := with/min(without, again) - 1
		spread := max(without, again)/min(without, again) - 1
		lines = append(lines, fmt.Sprintf("    %s: %.0f us without, %.0f us with readers (%+.1f %%), %.0f us without again (A-A spread %.1f %%; single rounds without %.0f to %.0f us)",
			what, without, with, 100*rise, again, 100*spread, slices.Min(slices.Concat(r.without[what], r.again[what])), slices.Max(slices.Concat(r.without[what], r.again[what]))))
	}
	fmt.Printf("R8  a heavy reader at the reporting server, median p99 of the monitoring server over %d rounds:\n%s\n",
		roleRounds, strings.Join(lines, "\n"))
}

func median(list []float64) float64 {
	sorted := slices.Sorted(slices.Values(list))
	if len(sorted) == 0 {
		return 0
	}
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
