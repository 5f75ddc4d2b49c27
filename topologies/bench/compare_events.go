package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"banyan/proto/apiv1"
)

// compareEvents measures P4 of each program, at one node and over a link.
func compareEvents(ctx context.Context, o *options) error {
	for hops, where := range []string{"at one node", "over a link"} {
		var first kept
		for i, program := range strings.Split(o.compare, ",") {
			fmt.Fprintf(os.Stderr, "measuring events of %s %s ...\n", program, where)
			var k kept
			err := inDirectory(func(dir string) (err error) {
				k, err = eventsOfProgram(ctx, dir, program, hops, 10*o.lasts)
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
				rate, baseline = k.above, first.above
			}
			fmt.Printf("%s: P4 %s %.0f/s (%.2f times the first), CPU time %.1f us (%.2f)\n",
				program, where, rate, rate/baseline, micros(k.cpu), k.cpu.Seconds()/first.cpu.Seconds())
		}
	}
	return nil
}

// eventsOfProgram runs the workload of P4 on nodes of a banyan program.
func eventsOfProgram(ctx context.Context, dir, program string, hops int, lasts time.Duration) (k kept, err error) {
	c := &chain{}
	defer c.stop()
	var pids []int
	for _, name := range []string{"edge", "centre"}[:hops+1] {
		n, err := startProduct(ctx, dir, name, program)
		if err != nil {
			return k, err
		}
		c.nodes, pids = append(c.nodes, n), append(pids, n.pid())
		if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:api_rate", Text: "0"}); err != nil {
			return k, err
		}
	}

	state := func(uint64) (found, arrived bool, err error) {
		late, err := c.edge().variable(ctx, "/events:unindexed")
		return late == "0s", false, err
	}
	if hops > 0 {
		if err := c.join(ctx); err != nil {
			return k, err
		}
		if _, err := c.centre().trees.Set(ctx, &apiv1.SetRequest{Address: "/mounts/edge:copy_events", Text: "debug"}); err != nil {
			return k, err
		}
		state = func(sent uint64) (found, arrived bool, err error) {
			var copied uint64
			text, err := c.centre().variable(ctx, "/events:info")
			_, _ = fmt.Sscan(text, &copied) // empty before the first event
			return false, copied >= sent, err
		}
	}
	return pour(pids, lasts, "events-producer", []string{"-address", c.edge().at.API, "-dir", c.edge().dir}, state)
}
