package main

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// tally counts arrivals, and how long some of them took.
type tally struct {
	count     atomic.Uint64
	missed    atomic.Uint64
	conflated atomic.Uint64 // samples flagged as conflated, including the initial values
	first     atomic.Int64  // nanoseconds

	mu        sync.Mutex // guards what follows
	latencies []int64
	buckets   []uint64      // arrivals in each tenth of a second since the first
	until     time.Duration // latencies are recorded for this long after the first arrival; 0 for no limit
}

// newTally counts a run of a given length. Latencies cover its first nine tenths, because at the end
// a node resets all counters at once, which is a different load.
func newTally(measure bool, duration time.Duration) *tally {
	if !measure {
		return &tally{}
	}
	return &tally{until: duration - duration/10}
}

// add counts n arrivals that were sent at sentAt, in nanoseconds.
func (t *tally) add(n uint64, sentAt int64) {
	count := t.count.Add(n)
	if t.until == 0 && n == 1 {
		if count%clockEvery != 1 {
			return
		}
		n = clockEvery
	}
	now := time.Now().UnixNano()
	t.first.CompareAndSwap(0, now)
	t.mu.Lock()
	defer t.mu.Unlock()
	after := time.Duration(now - t.first.Load())
	bucket := int(after / bucketTime)
	for len(t.buckets) <= bucket {
		t.buckets = append(t.buckets, 0)
	}
	t.buckets[bucket] += n
	if after < t.until {
		t.latencies = append(t.latencies, now-sentAt)
	}
}

const (
	// clockEvery is how many single arrivals share one reading of the clock.
	clockEvery = 256
	bucketTime = 100 * time.Millisecond
)

// rate is the arrivals per second: the median of the 100 ms buckets in the middle half of the run.
func (t *tally) rate(duration time.Duration) float64 {
	n := min(len(t.buckets), int(duration/bucketTime))
	middle := slices.Clone(t.buckets[n/4 : n-n/4])
	if len(middle) == 0 {
		return 0
	}
	slices.Sort(middle)
	return float64(middle[len(middle)/2]) / bucketTime.Seconds()
}

// arrivalStats is a watcher's final report.
type arrivalStats struct {
	Count     uint64
	Missed    uint64
	Conflated uint64  // samples flagged as conflated
	Rate      float64 // arrivals a second while the rate was held
	P50, P99  float64 // microseconds, where they were measured
}

// quietTime is how long nothing must arrive before a watcher reports.
const quietTime = 1500 * time.Millisecond

// report waits until nothing more arrives, and prints the result.
func (t *tally) report(ctx context.Context, duration time.Duration) error {
	before := uint64(0)
	for {
		select {
		case <-time.After(quietTime):
		case <-ctx.Done():
			return ctx.Err()
		}
		now := t.count.Load()
		if now > 0 && now == before {
			break
		}
		before = now
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	a := arrivalStats{Count: t.count.Load(), Missed: t.missed.Load(), Conflated: t.conflated.Load(), Rate: t.rate(duration)}
	t.percentiles(&a)
	return json.NewEncoder(os.Stdout).Encode(a)
}

// since returns what has arrived since the previous call.
func (t *tally) since() arrivalStats {
	t.mu.Lock()
	defer t.mu.Unlock()
	a := arrivalStats{Count: t.count.Swap(0), Missed: t.missed.Swap(0), Conflated: t.conflated.Swap(0)}
	t.percentiles(&a)
	t.latencies = t.latencies[:0]
	return a
}

// percentiles sets the latency percentiles of a. The caller holds mu.
func (t *tally) percentiles(a *arrivalStats) {
	slices.Sort(t.latencies)
	if n := len(t.latencies); n > 0 {
		a.P50 = float64(t.latencies[n/2]) / 1e3
		a.P99 = float64(t.latencies[n*99/100]) / 1e3
	}
}

// pacer calculates how many messages are due at a rate; without a rate, a small batch each time.
type pacer struct {
	rate  float64
	began time.Time
	done  uint64
}

func newPacer(rate float64, began time.Time) *pacer { return &pacer{rate: rate, began: began} }

func (p *pacer) due(now time.Time) uint64 {
	if p.rate <= 0 {
		return 256
	}
	until := uint64(now.Sub(p.began).Seconds() * p.rate)
	n := until - p.done
	p.done = until
	if n == 0 {
		time.Sleep(50 * time.Microsecond)
	}
	return n
}
