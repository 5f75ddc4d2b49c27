package script

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"syscall"
	"time"
	_ "time/tzdata" // the child cannot open files
)

const (
	// outOfMemory is also what the Go runtime prints when the kernel refuses it memory.
	outOfMemory = "out of memory"
	checkEvery  = 10 * time.Millisecond
	// addressSlack is address space for thread stacks, and for the 64 MiB steps of Go's heap.
	addressSlack = 256 << 20
	niceness     = 10
)

// memoryGuard ends the process when the script's live data exceed the limit.
type memoryGuard struct{ limit uint64 }

// confine limits the calling process. The guard enforces the exact memory limit within moments;
// the kernel refuses a single allocation far beyond it, and any new file or socket.
func confine(job Job) (*memoryGuard, error) {
	// Best effort, since some containers refuse both: the script is killed first when memory runs
	// out, and gets a lower CPU priority than the node.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	if syscall.Getpgrp() == os.Getpid() {
		_ = syscall.Setpriority(syscall.PRIO_PGRP, 0, niceness) // the group covers all threads
	}

	// Reading a file also makes the runtime create its poller, before RLIMIT_NOFILE forbids that.
	statm, err := os.ReadFile("/proc/self/statm")
	var pages uint64
	if err == nil {
		_, err = fmt.Sscan(string(statm), &pages)
	}
	if err != nil {
		return nil, err
	}
	_ = time.Local.String() // loads the local time zone

	g := &memoryGuard{limit: memoryOf(heapObjects) + uint64(job.Memory)}
	debug.SetMemoryLimit(int64(g.limit) + 16<<20)
	go func() {
		for range time.Tick(checkEvery) {
			g.check()
		}
	}()
	return g, errors.Join(
		lowerLimit(syscall.RLIMIT_AS, pages*uint64(os.Getpagesize())+2*uint64(job.Memory)+addressSlack),
		lowerLimit(syscall.RLIMIT_CORE, 0), lowerLimit(syscall.RLIMIT_NOFILE, 0),
	)
}

func lowerLimit(resource int, to uint64) error {
	var now syscall.Rlimit
	if err := syscall.Getrlimit(resource, &now); err != nil {
		return err
	}
	to = min(to, now.Cur)
	return syscall.Setrlimit(resource, &syscall.Rlimit{Cur: to, Max: to})
}

const (
	heapObjects = "/memory/classes/heap/objects:bytes" // with garbage
	heapLive    = "/gc/heap/live:bytes"
)

// memoryOf adds the stacks, which deep recursion fills, to a measure of the heap.
func memoryOf(heap string) uint64 {
	samples := []metrics.Sample{{Name: heap}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() + samples[1].Value.Uint64()
}

func (g *memoryGuard) check() {
	if memoryOf(heapObjects) <= g.limit {
		return
	}
	runtime.GC() // garbage does not count
	if memoryOf(heapLive) > g.limit {
		fmt.Fprintln(os.Stderr, outOfMemory)
		os.Exit(1)
	}
}
