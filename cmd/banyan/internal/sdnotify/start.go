package sdnotify

import (
	"context"
	"fmt"
	"os"
	"runtime/metrics"
	"strings"
	"time"

	"banyan/internal/backoff"
)

const (
	// maxStall is how long a start may make no progress. It equals TimeoutStartSec of the packaged unit.
	maxStall = 2 * time.Minute
	// progressEvery is how often progress is measured.
	progressEvery = 5 * time.Second
	// minProgress is the work within maxStall that counts as progress, in bytes. A process that hangs
	// does about a quarter of that, in bursts, because it goes on reading its memory limit.
	minProgress = 24 << 20
)

// WhileStarting extends the manager's timeouts until ctx ends, for as long as the process makes
// progress. It also feeds the watchdog, the only timeout that applies after the program has replaced
// itself with exec.
func (m Manager) WhileStarting(ctx context.Context) {
	if m.Socket == "" {
		return
	}
	every := progressEvery
	if m.Timeout > 0 {
		every = min(every, m.Timeout/4)
	}
	reportProgress(ctx, every, workDone, m.Notify)
}

func reportProgress(ctx context.Context, every time.Duration, work func() uint64, notify func(...string) error) {
	var done uint64 // the work done at the last progress
	var progressed time.Time
	for {
		now := work()

		// If a notification is lost, the next one may arrive.
		switch {
		case !progressed.IsZero() && time.Since(progressed) >= maxStall:
			return
		case progressed.IsZero(), now >= done+minProgress:
			done = now
			progressed = time.Now()
			_ = notify("WATCHDOG=1", fmt.Sprint("EXTEND_TIMEOUT_USEC=", maxStall.Microseconds()))
		default:
			_ = notify("WATCHDOG=1")
		}

		if !backoff.Sleep(ctx, every) {
			return
		}
	}
}

// workDone returns the bytes that the process has allocated and read. Loading, migrating and
// recovering all do one or the other, while a deadlock or an empty loop does neither.
func workDone() uint64 {
	allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(allocated)
	total := allocated[0].Value.Uint64()

	counters, _ := os.ReadFile("/proc/self/io") // not every kernel has it
	for line := range strings.Lines(string(counters)) {
		var name string
		var bytes uint64
		_, _ = fmt.Sscan(line, &name, &bytes)
		if name == "rchar:" || name == "read_bytes:" { // the second includes the pages of the program
			total += bytes
		}
	}
	return total
}
