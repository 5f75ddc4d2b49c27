package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// buildPrograms returns the banyan program of this checkout, built into dir, and that of the
// release which is the baseline.
func buildPrograms(ctx context.Context, dir string, o *options) (current, release string, err error) {
	if o.release == "" {
		return "", "", errors.New("name the released commit to compare with, using -release; make bench does")
	}
	current = filepath.Join(dir, "banyan")
	for _, command := range [][]string{{"go", "build", "-o", current, "./cmd/banyan"}, {"tools/build-release", o.release}} {
		build := exec.CommandContext(ctx, command[0], command[1:]...)
		build.Stderr = os.Stderr
		if err := build.Run(); err != nil {
			return "", "", fmt.Errorf("%s, from the root of the repository: %w", strings.Join(command, " "), err)
		}
	}
	return current, filepath.Join("bin", "compat", o.release, "banyan"), nil
}

// comparePrograms measures P1 to P3 over one hop for each banyan program that -compare names, back
// to back and without peers. A program may be named more than once, to see the noise.
func comparePrograms(ctx context.Context, o *options) error {
	want := map[string]bool{"P1": true, "P2": true}
	var first result
	for i, program := range strings.Split(o.compare, ",") {
		fmt.Fprintf(os.Stderr, "measuring %s ...\n", program)
		with := *o
		with.program = program
		r, err := measureChain(ctx, want, &with, 1, o.variables, cmp.Or(o.rate, first.rate, 1e6))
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
