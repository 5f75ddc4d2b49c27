package system

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"banyan/model"
)

// Variables for the wear of the disk.
const (
	variableWritten       = "disk_written"
	variableWrittenPerDay = "disk_written_per_day"
)

var writeVariables = []model.Variable{
	{Name: variableWritten, Type: model.TypeInt64, Unit: "B",
		Description: "Bytes that the process has written to disk since it started; no value if the kernel does not count them."},
	{Name: variableWrittenPerDay, Type: model.TypeInt64, Unit: "B",
		Description: "Bytes written to disk a day, estimated hourly from up to 24 hours; no value in the first 80 minutes, or if the kernel does not count them."},
}

const (
	// startupWrites is how long a node writes what does not recur: migrations, new contexts and
	// mirrors, and the early first compaction of history.
	startupWrites = 20 * time.Minute
	hoursPerDay   = 24
)

// writeMeter estimates the bytes written a day. It uses whole hours, because checkpoints and
// compactions come in bursts that a shorter time would miss or magnify.
type writeMeter struct {
	mu    sync.Mutex // guards all below
	due   time.Time  // of the next mark
	marks []writeMark
}

type writeMark struct {
	at    time.Time
	total int64
}

// observe takes the bytes written so far, or 0 if they are not counted. What is unknown has no value.
func (m *writeMeter) observe(now time.Time, total int64) (written, perDay model.Value) {
	if total == 0 {
		return model.Value{}, model.Value{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.due.IsZero() {
		m.due = now.Add(startupWrites)
	}
	if !now.Before(m.due) {
		m.marks = append(m.marks[max(len(m.marks)-hoursPerDay, 0):], writeMark{now, total})
		m.due = now.Add(time.Hour)
	}
	if len(m.marks) < 2 {
		return model.Int64(total), model.Value{}
	}

	first := m.marks[0]
	last := m.marks[len(m.marks)-1]
	return model.Int64(total), model.Int64(int64(float64(last.total-first.total) * hoursPerDay / last.at.Sub(first.at).Hours()))
}

// diskWrites returns the bytes written so far and per day. It uses the monotonic clock, since a machine
// without a clock battery sets its time after the start.
func (n *System) diskWrites() (written, perDay model.Value) {
	return n.writes.observe(time.Now(), bytesWritten(n.Dir))
}

// uncounted are the types of file system, from statfs(2), whose writes the kernel need not count for
// the process. With its data on one, a node would report the writes to its log file alone.
var uncounted = map[uint32]string{0x01021994: "tmpfs", 0x858458f6: "ramfs", 0x65735546: "FUSE", 0x01021997: "9p"}

// bytesWritten returns what the process has sent to storage, or 0 if writes to dir are not counted.
func bytesWritten(dir string) int64 {
	var system syscall.Statfs_t
	if syscall.Statfs(dir, &system) != nil || uncounted[uint32(system.Type)] != "" {
		return 0
	}

	text, _ := os.ReadFile("/proc/self/io") // missing in a kernel without I/O accounting
	return parseWritten(string(text))
}

func parseWritten(text string) (total int64) {
	_, rest, _ := strings.Cut(text, "\nwrite_bytes:")
	if _, err := fmt.Sscan(rest, &total); err != nil {
		return 0
	}
	return total
}
