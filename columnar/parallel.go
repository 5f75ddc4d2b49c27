package columnar

import (
	"sync"
	"sync/atomic"

	"banyan/aside"
)

// Parallel shares blocks among one worker per CPU. A worker calls next until it reports false, which
// it also does once any worker has failed. Parallel returns the first error.
func Parallel(blocks []int, worker func(next func() (block int, more bool)) error) error {
	var taken atomic.Int64
	var failed atomic.Pointer[error]
	next := func() (int, bool) {
		n := taken.Add(1) - 1
		if n >= int64(len(blocks)) || failed.Load() != nil {
			return 0, false
		}
		return blocks[n], true
	}
	var workers sync.WaitGroup
	for range min(aside.CPUs(), len(blocks)) {
		workers.Go(func() {
			if err := worker(next); err != nil {
				failed.CompareAndSwap(nil, &err)
			}
		})
	}
	workers.Wait()
	if err := failed.Load(); err != nil {
		return *err
	}
	return nil
}

// SkipEmpty tries blocks on all CPUs, and returns how many at the start of the list have no row of
// interest. It gives up after so many blocks.
func SkipEmpty(blocks []int, limit int, empty func(block int) bool) int {
	places := make([]int, min(len(blocks), limit))
	for i := range places {
		places[i] = i
	}
	var mu sync.Mutex
	first := len(places)
	_ = Parallel(places, func(next func() (int, bool)) error { // no worker fails
		for place, more := next(); more; place, more = next() {
			found := !empty(blocks[place])
			mu.Lock()
			if found {
				first = min(first, place)
			}
			done := first < len(places)
			mu.Unlock()
			if done {
				break // earlier places were taken already, and their workers finish them
			}
		}
		return nil
	})
	return first
}
