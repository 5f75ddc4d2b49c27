package system

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/sys/memlimit"
	"banyan/server/internal/core/controller"

	"github.com/hashicorp/go-hclog"
)

const (
	killMarkerFile = "node-memory-low"
	// killReportedFor is how long after a start a kill is reported. The marker stays as long, so
	// that a node which is killed again and again reports it each time.
	killReportedFor = 10 * time.Minute
	// devicesWaitAfterKill lets the alert reach the tiers above, and an administrator remove
	// devices, before their polls fill the memory again.
	devicesWaitAfterKill = 30 * time.Second
)

// killMarker is a file that exists while a running node is short of memory. The kernel kills without
// warning, so finding it at a start is the only sign. It is not synced: it must outlive the process,
// but not the machine. A nil marker does nothing.
type killMarker struct {
	file string
	log  hclog.Logger

	mu             sync.Mutex // guards the rest, and the file
	written        memlimit.Status
	exists, closed bool
}

// openKillMarker returns the marker of a directory, and describes the kill that ended the previous run, if
// there was one.
func openKillMarker(dir string, log hclog.Logger) (m *killMarker, killed string) {
	m = &killMarker{file: filepath.Join(dir, killMarkerFile), log: log}
	text, err := os.ReadFile(m.file)
	if m.exists = err == nil; !m.exists {
		return m, ""
	}

	killed = "it was near its limit"
	if regexp.MustCompile(`^[ -~]{1,120}$`).Match(text) { // the kill may have come while it was written
		killed = "it last needed " + string(text)
	}
	return m, fmt.Sprintf("%s, and devices start %d s late", killed, devicesWaitAfterKill/time.Second)
}

func (m *killMarker) set(s memlimit.Status) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || !differs(s, m.written) {
		return
	}

	m.written, m.exists = s, true
	if err := os.WriteFile(m.file, []byte(describeMemory(s)), 0o600); err != nil {
		m.log.Warn("cannot note that memory is short, so a kill may go unreported", "error", err)
	}
}

func (m *killMarker) clear() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.remove()
}

func (m *killMarker) close() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	m.remove()
}

// remove deletes the file. mu is held.
func (m *killMarker) remove() {
	if !m.exists {
		return
	}

	m.written, m.exists = memlimit.Status{}, false
	if err := os.Remove(m.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.log.Warn("cannot remove the note that memory is short, so the next start will report a kill", "error", err)
	}
}

// DelayAfterKill makes the tasks of the devices' module start late, if the previous run was killed.
func (w *MemoryWatch) DelayAfterKill(devices controller.Module) controller.Module {
	if w.killed == "" {
		return devices
	}

	for i, task := range devices.Tasks {
		devices.Tasks[i].Run = func(ctx context.Context) error {
			backoff.Sleep(ctx, devicesWaitAfterKill)
			return task.Run(ctx) // also after ctx has ended, to release those who wait for a device
		}
	}
	return devices
}
