package main

import (
	"context"
	"fmt"
	"os"
	"strings"
)

// compareEvents measures P4 of each program, at one node and over a link.
func compareEvents(ctx context.Context, o *options) error {
	for hops, where := range []string{"at one node", "over a link"} {
		var first eventRates
		for i, program := range strings.Split(o.compare, ",") {
			fmt.Fprintf(os.Stderr, "measuring events of %s %s ...\n", program, where)
			var k eventRates
			err := inDirectory(func(dir string) (err error) {
				k, err = measureEventStoreAt(ctx, hops > 0, 10*o.lasts, func(name string) (*node, error) { return startProduct(ctx, dir, name, program) })
				return err
			})
			if err != nil {
				return fmt.Errorf("%s: %w", program, err)
			}

			if i == 0 {
				first = k
			}
			rate, baseline := k.stored, first.stored
			if hops > 0 {
				rate, baseline = k.replicated, first.replicated
			}
			fmt.Printf("%s: P4 %s %.0f/s (%.2f times the first), CPU time %.1f us (%.2f)\n",
				program, where, rate, rate/baseline, micros(k.cpu), k.cpu.Seconds()/first.cpu.Seconds())
		}
	}
	return nil
}
