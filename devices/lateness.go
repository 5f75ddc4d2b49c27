package devices

import (
	"math"
	"math/bits"
	"sync/atomic"
	"time"
)

// Lateness measures how late scheduled polls have started since the manager was created. It counts
// delay caused by the node, not the device: waiting for a poll slot or for the CPU.
type Lateness struct {
	Polls int64
	Max   time.Duration
	P99   time.Duration // 99th percentile; overestimates by at most an eighth
	Share float64       // the largest delay, as a fraction of the poll interval
}

// lateness is a lock-free histogram, written by all devices. It has eight buckets per power of two.
type lateness struct {
	polls  atomic.Int64
	max    atomic.Int64
	share  atomic.Uint64 // float64 bits, which for positive numbers sort like the numbers
	counts [48 * 8]atomic.Int64
}

// bucket returns the bucket of a duration, from its highest set bit and the three bits below it.
func bucket(d time.Duration) int {
	n := uint64(max(d, 0) / time.Microsecond)
	if n < 8 {
		return int(n)
	}
	top := bits.Len64(n) - 1
	return min((top-2)*8+int(n>>(top-3)&7), 48*8-1)
}

// bound returns the upper bound of a bucket.
func bound(bucket int) time.Duration {
	if bucket < 8 {
		return time.Duration(bucket+1) * time.Microsecond
	}
	top := bucket/8 + 2
	return time.Duration((8+bucket%8+1)<<(top-3)) * time.Microsecond
}

func (l *lateness) add(late, interval time.Duration) {
	late = max(late, 0)
	l.polls.Add(1)
	l.counts[bucket(late)].Add(1)
	for largest := l.max.Load(); int64(late) > largest && !l.max.CompareAndSwap(largest, int64(late)); largest = l.max.Load() {
	}
	share := math.Float64bits(float64(late) / float64(interval))
	for largest := l.share.Load(); share > largest && !l.share.CompareAndSwap(largest, share); largest = l.share.Load() {
	}
}

func (l *lateness) read() Lateness {
	r := Lateness{Polls: l.polls.Load(), Max: time.Duration(l.max.Load()), Share: math.Float64frombits(l.share.Load())}
	var sum int64
	for i := range l.counts {
		sum += l.counts[i].Load()
		if sum > 0 && sum*100 >= r.Polls*99 {
			r.P99 = min(bound(i), r.Max)
			break
		}
	}
	return r
}
