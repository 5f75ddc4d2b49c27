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
	// minProgress is the work in that time that counts as progress, in bytes. The timers of a
	// process that hangs cause far less.
	minProgress = 256 << 10
)

// WhileStarting extends the manager's timeouts until ctx ends, for as long as the process makes
// progress. It also feeds the watchdog, which is all that applies when a program has replaced itself.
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
	var done uint64
	progressed := time.Now()
	for {
		before := done
		done = work()

		// If a notification is lost, the next one may arrive.
		if done >= before+minProgress {
			progressed = time.Now()
			_ = notify("WATCHDOG=1", fmt.Sprint("EXTEND_TIMEOUT_USEC=", maxStall.Microseconds()))
		} else if time.Since(progressed) < maxStall {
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
