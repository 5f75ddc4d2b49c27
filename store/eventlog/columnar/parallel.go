package columnar

import (
	"sync"
	"sync/atomic"

	"banyan/internal/sys/affinity"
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
	for range min(affinity.CPUs(), len(blocks)) {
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

// SkipEmpty tests blocks on all CPUs, and returns how many at the start of the list are empty. It
// tests at most limit blocks.
func SkipEmpty(blocks []int, limit int, empty func(block int) bool) int {
	indexes := make([]int, min(len(blocks), limit))
	for i := range indexes {
		indexes[i] = i
	}
	var mu sync.Mutex
	first := len(indexes)
	_ = Parallel(indexes, func(next func() (int, bool)) error { // no worker fails
		for index, more := next(); more; index, more = next() {
			found := !empty(blocks[index])
			mu.Lock()
			if found {
				first = min(first, index)
			}
			done := first < len(indexes)
			mu.Unlock()
			if done {
				break // the earlier blocks are already taken, and their workers finish them
			}
		}
		return nil
	})
	return first
}
