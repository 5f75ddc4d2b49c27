package system

import (
	"fmt"
	"sync"
	"time"

	"banyan/internal/doctor"
	"banyan/internal/sys/memlimit"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// Variables for the memory limit. The built-in alerts node-memory-low and node-out-of-memory watch the last two.
const (
	variableMemoryAllowed = "memory_allowed"
	variableMemoryNeeded  = "memory_needed"
	variableMemoryProblem = "memory_problem"
	variableMemoryKilled  = "memory_killed"
)

var memoryVariables = []model.Variable{
	{Name: variableMemoryAllowed, Type: model.TypeInt64, Unit: "B",
		Description: "Memory that the process may use: the lowest of limits.process_memory, its cgroup's limit and physical RAM, less what other processes use of that."},
	{Name: variableMemoryNeeded, Type: model.TypeInt64, Unit: "B",
		Description: "Memory that the process cannot do without, including SQLite and the program's code, and excluding garbage."},
	{Name: variableMemoryProblem, Type: model.TypeString, Description: "Says that the node is short of memory. Empty if it is not."},
	{Name: variableMemoryKilled, Type: model.TypeString,
		Description: "Says that the node was probably killed for lack of memory, for 10 minutes after its next start. Empty otherwise."},
}

// Memory counts as low once the node has needed lowPercent of what is allowed for the time lowFor,
// which outlasts a login or a query. At urgentPercent it counts as low at once. It is no longer low
// after the time enoughFor below enoughPercent, or at once if a new limit has brought it below that.
const (
	enoughPercent = 75
	lowPercent    = 80
	urgentPercent = 85
	lowFor        = time.Minute
	enoughFor     = 5 * time.Minute

	memoryHint = "give the node more memory, or move devices to another node"
)

// MemoryWatch reports that a node is short of memory, or was killed for that. It is safe for
// concurrent use.
type MemoryWatch struct {
	log          hclog.Logger
	marker       *killMarker // nil in a cluster
	started      time.Time
	killed       string        // what the marker said at the start
	changed      chan struct{} // capacity 1: a text has changed
	stopWatching func()

	mu         sync.Mutex // guards the rest
	status     memlimit.Status
	aboveSince time.Time       // zero below lowPercent
	shortAt    time.Time       // when it last needed enoughPercent or more
	reported   memlimit.Status // zero while memory is not low
}

// WatchMemory begins to watch, before the node loads anything large. The caller must hold the lock
// of the data directory, and call Close.
//
// A cluster member gives no directory. It may lead again weeks after a kill, which the others have
// long reported, and a failover must not delay devices.
func WatchMemory(dir string, log hclog.Logger) *MemoryWatch {
	w := &MemoryWatch{log: log, started: time.Now(), changed: make(chan struct{}, 1)}
	if dir != "" {
		w.marker, w.killed = openKillMarker(dir, log)
	}
	if w.killed != "" {
		log.Error("the node was probably killed for lack of memory", "detail", w.killed, "hint", memoryHint)
	}

	w.Observe(memlimit.Current())
	w.stopWatching = memlimit.Watch(w.Observe)
	return w
}

// Close stops watching, and removes the kill marker, since the node has stopped by itself.
func (w *MemoryWatch) Close() {
	w.stopWatching()
	w.marker.close()
}

// Observe takes a new status.
func (w *MemoryWatch) Observe(s memlimit.Status) {
	before, after := w.update(s)
	switch {
	case s.Percent() >= lowPercent, s.AtLimit():
		w.marker.set(s)
	case s.Percent() < enoughPercent && !w.killIsRecent():
		w.marker.clear()
	}

	switch {
	case after == before:
		return
	case after.Limit == 0:
		w.log.Info("the node has enough memory again")
	default:
		w.log.Warn("the node is short of memory", "detail", "it needs "+describeMemory(after), "hint", memoryHint)
	}
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// update records a status. It returns the shortage that was reported before, and the one to report now.
func (w *MemoryWatch) update(s memlimit.Status) (before, after memlimit.Status) {
	w.mu.Lock()
	defer w.mu.Unlock()
	before, w.status = w.reported, s

	if s.Percent() < lowPercent {
		w.aboveSince = time.Time{}
	} else if w.aboveSince.IsZero() {
		w.aboveSince = time.Now()
	}
	lasting := !w.aboveSince.IsZero() && time.Since(w.aboveSince) >= lowFor
	low := before.Limit != 0 || lasting || s.Percent() >= urgentPercent

	if s.Percent() < enoughPercent {
		if s.Limit != before.Limit || time.Since(w.shortAt) >= enoughFor {
			w.reported = memlimit.Status{}
		}
		return before, w.reported
	}

	w.shortAt = time.Now()
	if low && differs(s, before) {
		w.reported = s
	}
	return before, w.reported
}

// differs reports whether a status is worth a new text, which is stored and sent to the tiers above.
func differs(s, before memlimit.Status) bool {
	return s.Limit != before.Limit || max(s.Needed-before.Needed, before.Needed-s.Needed) > before.Needed/10
}

// describeMemory returns a text like "210 MiB of 256 MiB (cgroup)".
func describeMemory(s memlimit.Status) string {
	text := fmt.Sprintf("%s of %s (%s)", doctor.Size(wholeMiB(s.Needed)), doctor.Size(s.Limit), s.Source)
	if others := s.Limit - s.Allowed; others > s.Limit/20 {
		text += ", of which other processes have " + doctor.Size(wholeMiB(others))
	}
	return text
}

func wholeMiB(bytes int64) int64 { return bytes >> 20 << 20 }

func (w *MemoryWatch) killIsRecent() bool {
	return w.killed != "" && time.Since(w.started) < killReportedFor
}

// report returns the latest status, and the texts of a shortage and of a kill, each empty without one.
func (w *MemoryWatch) report() (s memlimit.Status, problem, killed string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reported.Limit != 0 {
		problem = "it needs " + describeMemory(w.reported)
	}
	if w.killIsRecent() {
		killed = w.killed
	}
	return w.status, problem, killed
}

// values returns the values of memoryVariables, by name.
func (w *MemoryWatch) values() map[string]model.Value {
	s, problem, killed := w.report()
	withHint := func(text string) model.Value {
		if text != "" {
			text += "; " + memoryHint
		}
		return model.String(text)
	}

	values := map[string]model.Value{
		variableMemoryProblem: withHint(problem), variableMemoryKilled: withHint(killed),
		variableMemoryAllowed: {}, variableMemoryNeeded: {},
	}
	if s.Limit != 0 {
		values[variableMemoryAllowed] = model.Int64(wholeMiB(s.Allowed))
		values[variableMemoryNeeded] = model.Int64(wholeMiB(s.Needed))
	}
	return values
}

// findings returns the health checks of memory.
func (w *MemoryWatch) findings() (found []doctor.Finding) {
	s, problem, killed := w.report()
	switch {
	case s.Limit == 0:
		found = append(found, doctor.Memory())
	case problem == "":
		found = append(found, doctor.Good("memory", "the node needs %s", describeMemory(s)))
	case s.Percent() >= urgentPercent:
		found = append(found, doctor.Found("memory", doctor.Failed, memoryHint, "the node needs %s, and may soon be killed", describeMemory(s)))
	default:
		found = append(found, doctor.Found("memory", doctor.Warning, memoryHint, "the node needs %s", describeMemory(s)))
	}

	if killed != "" {
		found = append(found, doctor.Found("memory", doctor.Failed, memoryHint, "the node was probably killed for lack of memory: %s", killed))
	}
	return found
}
