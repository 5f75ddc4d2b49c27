package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// writeLoad is how many writes a second a cluster confirms, and the CPU time of each.
type writeLoad struct {
	rate    float64
	client  time.Duration
	members []time.Duration
}

// measureWrites runs writers that each wait for their last write. members are process IDs.
func measureWrites(ctx context.Context, duration time.Duration, members []int, write func(context.Context, int) error) (writeLoad, error) {
	pids := append([]int{os.Getpid()}, members...)
	before, err := cpuOfEach(pids)
	if err != nil {
		return writeLoad{}, err
	}

	var confirmed atomic.Int64
	var writers sync.WaitGroup
	errs, began := make([]error, clusterWriters), time.Now()
	for i := range errs {
		writers.Go(func() {
			for errs[i] == nil && time.Since(began) < duration {
				errs[i] = write(ctx, i)
				confirmed.Add(1)
			}
		})
	}
	writers.Wait()
	rate := float64(confirmed.Load()) / time.Since(began).Seconds()

	used, err := cpuOfEach(pids)
	if err := cmp.Or(cmp.Or(errs...), err); err != nil {
		return writeLoad{}, err
	}
	for i := range used {
		used[i] = (used[i] - before[i]) / time.Duration(max(confirmed.Load(), 1))
	}
	return writeLoad{rate: rate, client: used[0], members: used[1:]}, nil
}

func cpuOfEach(pids []int) (used []time.Duration, err error) {
	used = make([]time.Duration, len(pids))
	for i, pid := range pids {
		if used[i], err = cpu(pid); err != nil {
			return nil, err
		}
	}
	return used, nil
}

func (l writeLoad) cost() string {
	var total time.Duration
	for _, used := range l.members {
		total += used
	}
	return fmt.Sprintf("%d µs at the members (%d at the busiest) and %d µs at the client",
		total.Microseconds(), slices.Max(l.members).Microseconds(), l.client.Microseconds())
}

// writeRate is measureWrites for the rate alone.
func writeRate(ctx context.Context, duration time.Duration, write func(context.Context, int) error) (float64, error) {
	load, err := measureWrites(ctx, duration, nil, write)
	return load.rate, err
}
