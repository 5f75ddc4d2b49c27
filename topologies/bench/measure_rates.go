package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

// result is one side's figures.
type result struct {
	rate     float64       // updates a second, every one seen
	cpu      time.Duration // per update, all processes, publisher and watcher included
	p50, p99 float64       // microseconds at 1,000 a second
}

// rates holds the results of P1 to P3 by number of hops, for Banyan and for the peers in the same
// run.
type rates struct {
	variables          int
	ours, nats, bridge [3]result
	million            result // one hop, a million variables
}

const (
	manyVariables = 1_000_000
	minRateRatio  = 15 // P1: times the rate of NATS
	minCPURatio   = 14 // P3: NATS's CPU time per message over ours per update
)

// measureRates measures at one hop and at two.
func measureRates(ctx context.Context, want map[string]bool, o *options) (*rates, error) {
	r := &rates{variables: o.variables}
	for hops := 1; hops <= 2; hops++ {
		err := inDirectory(func(dir string) (err error) {
			fmt.Fprintf(os.Stderr, "measuring NATS over %s ...\n", hopsText(hops))
			p, err := startNATS(dir, hops)
			if err != nil {
				return err
			}
			if r.nats[hops], err = p.measure("NATS", want, o.lasts); err != nil || !want["P1"] {
				return err
			}
			fmt.Fprintf(os.Stderr, "measuring mosquitto over %s ...\n", hopsText(hops))
			if p, err = startMosquitto(dir, hops); errors.Is(err, errNoMosquitto) {
				return nil // it is no part of a target; the report says that it is missing
			} else if err != nil {
				return err
			}
			r.bridge[hops], err = p.measure("mosquitto", map[string]bool{"P1": true}, o.lasts)
			return err
		})
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(os.Stderr, "measuring nodes over %s ...\n", hopsText(hops))
		if r.ours[hops], err = measureChain(ctx, want, o, hops, o.variables, 1e6); err != nil {
			return nil, err
		}
	}
	if !want["P1"] {
		return r, nil
	}
	fmt.Fprintf(os.Stderr, "measuring nodes over %s with %d variables ...\n", hopsText(1), manyVariables)
	var err error
	r.million, err = measureChain(ctx, map[string]bool{"P1": true}, o, 1, manyVariables, r.ours[1].rate/2)
	return r, err
}

func hopsText(hops int) string {
	if hops == 1 {
		return "one hop"
	}
	return "two hops"
}

// inDirectory calls a function with a temporary directory.
func inDirectory(do func(dir string) error) error {
	dir, err := os.MkdirTemp("", "banyan-bench-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	return do(dir)
}

// report prints a line for each target and number of hops.
func (r *rates) report(want map[string]bool) {
	for hops := 1; hops <= 2; hops++ {
		ours := &r.ours[hops]
		nats := &r.nats[hops]
		bridge := &r.bridge[hops]
		text := hopsText(hops)
		if want["P1"] {
			fmt.Printf("P1  %s, %d variables, every update seen: %.0f/s\n", text, r.variables, ours.rate)
			compareRates(text+", NATS leaf nodes", ours, nats, minRateRatio)
			compareRates(text+", mosquitto bridges, QoS 0", ours, bridge, 0)
		}
		if want["P2"] {
			verdict := ""
			if hops == 1 {
				verdict = " (target: at most 1): " + verdictOf(ours.p50 <= nats.p50 && ours.p99 <= nats.p99)
			}
			fmt.Printf("P2  %s, 1,000/s, p50 and p99: %.0f and %.0f us, NATS %.0f and %.0f us, %.2f and %.2f times%s\n",
				text, ours.p50, ours.p99, nats.p50, nats.p99, ours.p50/nats.p50, ours.p99/nats.p99, verdict)
		}
		if want["P3"] {
			ratio := nats.cpu.Seconds() / ours.cpu.Seconds()
			fmt.Printf("P3  %s, CPU time per update and hop, clients included: %d ns, NATS %d ns, 1/%.1f (target: at most 1/%d): %s\n",
				text, ours.cpu.Nanoseconds()/int64(hops), nats.cpu.Nanoseconds()/int64(hops), ratio, minCPURatio, verdictOf(ratio >= minCPURatio))
		}
	}
	if want["P1"] {
		fmt.Printf("P1  one hop, %d variables, every update seen: %.0f/s, %d ns processor time each\n", manyVariables, r.million.rate, r.million.cpu.Nanoseconds())
		compareRates(fmt.Sprintf("one hop, %d variables, NATS leaf nodes", manyVariables), &r.million, &r.nats[1], minRateRatio)
		compareRates(fmt.Sprintf("one hop, %d variables, mosquitto bridges, QoS 0", manyVariables), &r.million, &r.bridge[1], 0)
	}
}

// compareRates prints how many times a peer's rate ours is, and a verdict unless the target is 0.
func compareRates(what string, ours, peer *result, target float64) {
	if peer.rate == 0 {
		fmt.Printf("P1  %s: %v\n", what, errNoMosquitto)
		return
	}
	ratio, verdict := ours.rate/peer.rate, ""
	if target > 0 {
		verdict = fmt.Sprintf(" (target: at least %.0f): %s", target, verdictOf(ratio >= target))
	}
	fmt.Printf("P1  %s: %.0f/s at %d ns of CPU time a message, ours at %d ns; ours is %.1f times as fast%s\n",
		what, peer.rate, peer.cpu.Nanoseconds(), ours.cpu.Nanoseconds(), ratio, verdict)
}
