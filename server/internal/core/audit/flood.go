package audit

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Rate limits on the rows that anyone can cause without rights: refusals and failed logins. Rows
// over the limit are only counted, and the counts are written periodically, so that a flood neither
// fills the disk nor pushes out older rows.
const (
	FloodBurst    = 20 // burst per source
	floodEvery    = 3 * time.Second
	floodAll      = 200 // burst for all sources together
	floodAllEvery = 100 * time.Millisecond
	maxSources    = 1_000
)

// floodLimiter rate-limits rows per source and in total, and counts those it suppresses.
type floodLimiter struct {
	now func() time.Time

	mu               sync.Mutex // guards the fields below
	all              bucket
	sources          map[string]*bucket
	suppressedCounts map[string]int // rows suppressed since the last drain, by source
}

// bucket is a token bucket.
type bucket struct {
	tokens float64
	at     time.Time
}

// take removes one token, if there is one. The bucket holds up to capacity tokens, and gains one
// each time the interval every passes.
func (b *bucket) take(now time.Time, capacity float64, every time.Duration) bool {
	if b.at.IsZero() {
		b.tokens = capacity
	} else {
		b.tokens = min(capacity, b.tokens+float64(now.Sub(b.at))/float64(every))
	}
	b.at = now
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}

// admit reports whether a row from source may be written. If not, it counts the row.
func (f *floodLimiter) admit(source string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.now()
	if f.sources == nil {
		f.sources, f.suppressedCounts = map[string]*bucket{}, map[string]int{}
	}

	b := f.sources[source]
	if b == nil {
		if len(f.sources) >= maxSources {
			f.forget(now)
		}
		if len(f.sources) >= maxSources {
			source = "" // excess sources share one bucket
		}
		if b = f.sources[source]; b == nil {
			b = &bucket{}
			f.sources[source] = b
		}
	}

	if b.take(now, FloodBurst, floodEvery) && f.all.take(now, floodAll, floodAllEvery) {
		return true
	}
	f.suppressedCounts[source]++
	return false
}

// forget drops sources whose buckets are full again.
func (f *floodLimiter) forget(now time.Time) {
	maps.DeleteFunc(f.sources, func(_ string, b *bucket) bool {
		return now.Sub(b.at) >= FloodBurst*floodEvery
	})
}

// suppressed is the number of suppressed rows of one source.
type suppressed struct {
	source string
	count  int
}

// drain returns and resets the counts of suppressed rows.
func (f *floodLimiter) drain() []suppressed {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []suppressed
	for _, source := range slices.Sorted(maps.Keys(f.suppressedCounts)) {
		out = append(out, suppressed{source, f.suppressedCounts[source]})
	}
	clear(f.suppressedCounts)
	return out
}
