package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// buildPrograms returns the banyan program of this checkout, built into dir, and that of the
// release which is the baseline.
func buildPrograms(ctx context.Context, dir string, o *options) (current, release string, err error) {
	if o.release == "" {
		return "", "", errors.New("name the released commit to compare with, using -release; make bench does")
	}
	if current, err = buildCurrent(ctx, dir); err != nil {
		return "", "", err
	}
	return current, filepath.Join("bin", "compat", o.release, "banyan"), runBuild(ctx, "tools/build-release", o.release)
}

// buildCurrent builds the banyan program of this checkout into dir.
func buildCurrent(ctx context.Context, dir string) (program string, err error) {
	program = filepath.Join(dir, "banyan")
	return program, runBuild(ctx, "go", "build", "-o", program, "./cmd/banyan")
}

func runBuild(ctx context.Context, command ...string) error {
	build := exec.CommandContext(ctx, command[0], command[1:]...)
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return fmt.Errorf("%s, from the root of the repository: %w", strings.Join(command, " "), err)
	}
	return nil
}

// comparePrograms measures P1 to P4, or those that -only names, for each banyan program that -compare
// names, back to back and without peers. A program may be named more than once, to see the noise.
func comparePrograms(ctx context.Context, o *options) error {
	want, err := comparedTargets(o.only)
	if err != nil {
		return err
	}

	switch {
	case o.hops != 1 && o.hops != 2:
		return fmt.Errorf("-hops is 1 or 2, not %d", o.hops)
	case want["P1"] || want["P3"]:
		err = compareUpdates(ctx, o)
	case want["P2"]:
		err = inDirectory(func(dir string) error { return compareLatency(ctx, dir, o) })
	}
	if err != nil || !want["P4"] {
		return err
	}
	return compareEvents(ctx, o)
}

func comparedTargets(only string) (map[string]bool, error) {
	all := []string{"P1", "P2", "P3", "P4"}
	chosen, err := choose(cmp.Or(only, strings.Join(all, ",")))
	want := map[string]bool{}
	for _, t := range chosen {
		if !slices.Contains(all, t.id) {
			return nil, fmt.Errorf("-compare measures P1 to P4, not %s", t.id)
		}
		want[t.id] = true
	}
	return want, err
}

// compareUpdates measures P1 to P3.
func compareUpdates(ctx context.Context, o *options) error {
	want := map[string]bool{"P1": true, "P2": true}
	var first result
	for i, program := range strings.Split(o.compare, ",") {
		fmt.Fprintf(os.Stderr, "measuring %s ...\n", program)
		with := *o
		with.program = program
		r, err := measureChain(ctx, want, &with, o.hops, o.variables, cmp.Or(o.rate, first.rate, 1e6))
		if err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		if i == 0 {
			first = r
		}
		fmt.Printf("%s: P1 %.0f/s (%.2f times the first), P2 p50 %.0f us (%.2f) and p99 %.0f us (%.2f), P3 %d ns (%.2f)\n", program,
			r.rate, r.rate/first.rate, r.p50, r.p50/first.p50, r.p99, r.p99/first.p99, r.cpu.Nanoseconds(), r.cpu.Seconds()/first.cpu.Seconds())
	}
	return nil
}

// latencyRounds is how often compareLatency measures each program.
const latencyRounds = 21

// compareLatency measures P2 of all programs in turn, in short rounds. One run differs from the next
// by more than most changes of the code do.
func compareLatency(ctx context.Context, dir string, o *options) error {
	programs := strings.Split(o.compare, ",")
	chains := make([]*chain, len(programs))
	for i, program := range programs {
		own, err := os.MkdirTemp(dir, "chain")
		if err != nil {
			return err
		}
		if chains[i], err = startChainOf(ctx, program, own, o.hops, o.variables, loadGroup, ""); err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		defer chains[i].stop()
	}

	p50 := make([][]float64, len(chains))
	p99 := make([][]float64, len(chains))
	for range latencyRounds {
		for i, c := range chains {
			seen, _, err := c.trial(ctx, 1000, 2*time.Second, true)
			if err != nil {
				return fmt.Errorf("%s: %w", programs[i], err)
			}
			p50[i] = append(p50[i], seen.P50)
			p99[i] = append(p99[i], seen.P99)
		}
	}

	for i, program := range programs {
		fmt.Printf("%s: P2 p50 %.0f us (%.2f times the first) and p99 %.0f us (%.2f), medians of %d rounds\n", program,
			median(p50[i]), median(p50[i])/median(p50[0]), median(p99[i]), median(p99[i])/median(p99[0]), latencyRounds)
	}
	return nil
}
