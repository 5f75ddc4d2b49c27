package server

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"
	"time"

	"banyan/store"
)

// A program that collects garbage when the heap has doubled keeps twice what it needs, also where it makes little: a centre with a thousand idle links would
// collect once in a minute and keep a hundred MiB for that. Thrift collects the more often the less is made, so that collecting takes about the same small
// share of a processor.

const (
	thriftEvery  = 5 * time.Second
	thriftWindow = 5 * time.Second  // what is made in less is taken for what is made in that: a thousand links say how they are all at once
	thriftKeeps  = 30 * time.Second // so long it is remembered that more was made
	// Collecting costs about a nanosecond for each byte that lives. At so many bytes that are made in a second for each percent that the heap may grow, it is
	// done so often that it takes a hundredth of a processor, however much lives.
	thriftBytes = 100_000
	thriftLeast = 20               // percent; less would be felt when more is made all at once
	thriftMost  = 100              // percent, which is what the runtime does by itself
	thriftFree  = 8 << 20          // less is not worth a collection
	thriftBacks = 30 * time.Second // so often what is not used is given back: by SQLite always, by the heap while little is made
	// A small heap is collected in some milliseconds, too, in which updates wait. Each second that would be one update of a hundred, to save a few MiB.
	thriftApart = 10 * time.Second
	// During a flood, a small heap would be collected many times a second. It may then grow by what is
	// allocated in floodApart, up to floodBytes.
	floodApart   = 500 * time.Millisecond
	floodBytes   = 96 << 20
	floodPercent = 400
	// After a start, history is recovered and all devices are opened at once. If a large heap doubled for
	// that, a node would need more memory to start than to run. It grows by startBytes, or by thriftLeast.
	startLasts = time.Minute
	startBytes = 48 << 20
)

// What thrift looks at.
const (
	heapMade = "/gc/heap/allocs:bytes"
	heapGoal = "/gc/heap/goal:bytes"
	heapLive = "/gc/heap/live:bytes"
	heapFree = "/memory/classes/heap/free:bytes" // and not given back to the kernel
)

// KeepThrift lets the whole program keep no more garbage than pays, until ctx ends. A program calls it once.
// It also follows the memory limit, which is all that it does where GOGC is set in the environment.
func KeepThrift(ctx context.Context) {
	var following sync.WaitGroup
	following.Go(func() { followMemoryLimit(ctx) })
	defer following.Wait()

	if os.Getenv("GOGC") != "" {
		return
	}
	sample := []metrics.Sample{{Name: heapMade}, {Name: heapGoal}, {Name: heapLive}, {Name: heapFree}}
	ticker := time.NewTicker(thriftEvery)
	defer ticker.Stop()
	defer debug.SetGCPercent(thriftMost)
	collected := make(chan struct{}, 1)
	watchCollector(ctx, collected)
	t := thrift{started: time.Now()}
	percent, back := thriftMost, time.Now()
	for {
		now := time.Now()
		metrics.Read(sample)
		if wanted := t.look(now, sample[0].Value.Uint64(), sample[2].Value.Uint64()); wanted != percent {
			percent = wanted
			debug.SetGCPercent(percent)
		}
		if now.Sub(back) >= thriftBacks {
			store.GiveBack()
			if percent < thriftMost && tooMuchFree(sample[1].Value.Uint64(), sample[2].Value.Uint64(), sample[3].Value.Uint64()) {
				debug.FreeOSMemory()
			}
			back = now
		}
		select {
		case <-ticker.C:
		case <-collected:
		case <-ctx.Done():
			return
		}
	}
}

// tooMuchFree reports whether the heap keeps more than will be used again before it is collected next: the runtime gives that back by itself, but by and by, and
// not all. After a thousand links have joined a centre it was 46 MiB.
func tooMuchFree(goal, live, free uint64) bool {
	return free > 2*(max(goal, live)-live) && free > thriftFree
}

// watchCollector signals each time that the collector has run: where much begins to be made all at once it runs too often until somebody looks.
func watchCollector(ctx context.Context, collected chan<- struct{}) {
	type sentinel struct{ _ *byte }
	runtime.AddCleanup(&sentinel{}, func(collected chan<- struct{}) {
		if ctx.Err() != nil {
			return
		}
		select {
		case collected <- struct{}{}:
		default:
		}
		watchCollector(ctx, collected)
	}, collected)
}

// thrift works out by how much the heap may grow before it is collected.
type thrift struct {
	started time.Time
	made    uint64 // bytes, since the start
	at      time.Time
	rates   []madeRate // of the newest looks
}

// madeRate is how many bytes were made in a second until a moment.
type madeRate struct {
	at   time.Time
	rate float64
}

// look takes how many bytes were made since the start and how many live, and says by how many percent the heap may grow: what the busiest time of the newest ones asks for, in
// steps of ten, so that it does not change all the time.
func (t *thrift) look(now time.Time, made, live uint64) int {
	took := now.Sub(t.at)
	rate := float64(made-t.made) / max(took, thriftWindow).Seconds()
	if took >= thriftWindow {
		t.made, t.at = made, now
	}
	if n := len(t.rates); n > 0 && now.Sub(t.rates[n-1].at) < thriftWindow {
		t.rates[n-1].rate = max(t.rates[n-1].rate, rate)
	} else {
		t.rates = append(t.rates, madeRate{now, rate})
	}
	t.rates = slices.DeleteFunc(t.rates, func(r madeRate) bool { return now.Sub(r.at) >= thriftKeeps })
	most := 0.0
	for _, r := range t.rates {
		most = max(most, r.rate)
	}
	percent := max(most/thriftBytes, 100*most*thriftApart.Seconds()/float64(max(live, 1)))
	flood := 100 * min(most*floodApart.Seconds(), floodBytes) / float64(max(live, 1))
	percent = max(min(percent, thriftMost), min(flood, floodPercent))
	if now.Sub(t.started) < startLasts {
		percent = min(percent, max(100*startBytes/float64(max(live, 1)), min(flood, floodPercent)))
	}
	return max(thriftLeast, int(math.Ceil(percent/10))*10)
}
