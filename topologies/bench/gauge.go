package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"time"
)

// gauge is a process that subscribes at the centre of a chain, and measures the latency of each
// update.
type gauge struct{ *process }

func startGauge(c *chain, on placement) (gauge, error) {
	p, err := start("gauge", append(on.arguments(), "-address", c.centre().addresses.API, "-dir", c.centre().dir, "-path", c.path+loadDevice)...)
	if err != nil {
		return gauge{}, err
	}
	if _, err := p.readLine(); err != nil { // it has received the initial values
		p.stop()
		return gauge{}, err
	}
	return gauge{p}, nil
}

// measureFor reports what arrives during the next period.
func (g gauge) measureFor(duration time.Duration) (seen arrivalStats, err error) {
	for _, wait := range []time.Duration{0, duration} {
		time.Sleep(wait)
		if err := g.writeLine(""); err != nil {
			return seen, err
		}
		seen = arrivalStats{}
		if err := g.readJSON(&seen); err != nil {
			return seen, err
		}
	}
	if seen.P99 == 0 {
		return seen, fmt.Errorf("nothing arrived for %s", duration)
	}
	return seen, nil
}

// runGauge subscribes to a path and, for each input line, reports what has arrived since the previous
// one.
func runGauge(o *options) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, end, err := watch(ctx, o)
	if err != nil {
		return err
	}
	defer end()
	w := &watcher{tally: newTally(true, math.MaxInt64), latencyPerUpdate: true}
	failed := make(chan error, 1)
	go func() { failed <- w.receive(stream) }()
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		select {
		case err := <-failed:
			return fmt.Errorf("watching: %w", err)
		default:
		}
		if err := json.NewEncoder(os.Stdout).Encode(w.tally.since()); err != nil {
			return err
		}
	}
	return lines.Err()
}
