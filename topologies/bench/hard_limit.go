package main

import (
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// residentCode is charged for the program's own pages. A cgroup at its limit drops those that are
	// not in use, while this machine keeps as many as it has ever mapped.
	residentCode = 32 << 20
	kernelStack  = 16 << 10 // of a thread
	chargeEvery  = 10 * time.Millisecond
)

// hardLimit stands in for a cgroup, which takes privileges to create. It kills a child process whose
// memory exceeds a limit, counting what the kernel could not drop.
type hardLimit struct {
	peak  atomic.Int64
	ended chan struct{} // closed when the process is gone
	// killed is when it passed the limit, or zero. It may be read after ended is closed.
	killed time.Time
}

// enforce watches a process until it ends, and kills it if its memory exceeds a limit in bytes.
func enforce(p *process, limit int64) *hardLimit {
	h := &hardLimit{ended: make(chan struct{})}
	go func() {
		defer close(h.ended)
		for ; ; time.Sleep(chargeEvery) {
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid()))
			charge, alive := chargeOf(string(status))
			if !alive {
				return
			}

			h.peak.Store(max(h.peak.Load(), charge))
			if charge > limit {
				h.killed = time.Now()
				_ = p.cmd.Process.Kill()
				return
			}
		}
	}()
	return h
}

func (h *hardLimit) hasEnded() bool {
	select {
	case <-h.ended:
		return true
	default:
		return false
	}
}

// chargeOf returns the bytes that a process is charged, from the text of its status in /proc.
func chargeOf(status string) (charge int64, alive bool) {
	weights := map[string]int64{"RssAnon": 1 << 10, "RssShmem": 1 << 10, "VmSwap": 1 << 10, "VmPTE": 1 << 10, "Threads": kernelStack}
	for line := range strings.Lines(status) {
		name, rest, _ := strings.Cut(line, ":")
		if weights[name] == 0 {
			continue
		}

		var number int64
		if _, err := fmt.Sscan(rest, &number); err == nil {
			charge += number * weights[name]
		}
	}
	return charge + residentCode, strings.Contains(status, "RssAnon:")
}
