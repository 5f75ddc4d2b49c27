package eventlog

import (
	"sync/atomic"

	"banyan/model"
	"banyan/store/internal/extent"
)

// lastSevere tracks the newest key of each severity. A reader waiting for warnings checks after
// every commit, and during a flood of lesser events this answers without SQL.
type lastSevere struct {
	keys  [model.SeverityCritical + 1]atomic.Int64 // by minimum severity
	known *model.SeverityCounts                    // counts at the last update, nil at first; used only by the writer
}

// note records the log's state before readers can see its new events. Events from before the start
// may have any severity.
func (s *lastSevere) note(now extent.Counters) {
	changed := s.known == nil
	for severity := len(s.keys) - 1; severity >= 0; severity-- {
		if changed = changed || now.Counts[severity] != s.known[severity]; changed {
			s.keys[severity].Store(int64(now.Key))
		}
	}
	s.known = &now.Counts
}

// noneAfter reports whether it is certain that no event after a key has at least the given
// severity.
func (s *lastSevere) noneAfter(key model.EventKey, minSeverity model.Severity) bool {
	return s.keys[min(minSeverity, model.SeverityCritical)].Load() <= int64(key)
}
