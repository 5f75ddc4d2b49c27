package store

import (
	"sync/atomic"

	"banyan/model"
)

// lastSevere knows behind which key there is no event of a severity. Whoever waits for warnings looks after each commit, and in a flood of lesser events is
// answered without a statement.
type lastSevere struct {
	keys  [model.SeverityCritical + 1]atomic.Int64 // by severity, of it and those above
	known *model.SeverityCounts                    // as last noted, nil before; for who writes
}

// note takes in how a log stands, before anybody can read what it has more. Of what was there at the start nothing is assumed.
func (s *lastSevere) note(now tally) {
	came := s.known == nil
	for severity := len(s.keys) - 1; severity >= 0; severity-- {
		if came = came || now.counts[severity] != s.known[severity]; came {
			s.keys[severity].Store(int64(now.key))
		}
	}
	s.known = &now.counts
}

// noneAfter reports whether it is certain that no event behind a key is at least so severe.
func (s *lastSevere) noneAfter(key model.EventKey, least model.Severity) bool {
	return s.keys[min(least, model.SeverityCritical)].Load() <= int64(key)
}
