package series

import (
	"strings"
	"time"

	"banyan/server/internal/alerts/lifecycle"
)

// How long after a start a missing input is put down to the start itself.
const (
	firstPollWithin = time.Minute
	reconnectWithin = 2 * time.Minute
)

// AwaitsNodes reports whether the latest observation, made so long after the start, lacks a node
// that may not have reconnected yet.
func (v *Observer) AwaitsNodes(uptime time.Duration) bool {
	return uptime < reconnectWithin && len(v.Missing) > 0
}

// Premature reports whether a series of the latest observation may be in the result only because
// the node has just started, as with absent(), unless or a count that is too low. followed says that
// its alert is active or pending.
func (v *Observer) Premature(s *Sample, uptime time.Duration, followed bool) bool {
	switch {
	case s.Verdict != lifecycle.Raise:
		return false
	case v.AwaitsNodes(uptime) && (v.joins || v.Doubt(s.Labels, nil) != ""):
		return true
	case uptime >= firstPollWithin:
		return false
	}

	// A series that was not scraped yet may not exist, and then leaves no gap.
	return s.lacking || !followed && strings.Contains(v.rule.Query, "absent(")
}
