package series

import (
	"slices"
	"strings"
	"time"

	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/timeseries/query/lineage"
)

// How long after a start a missing input is attributed to the start itself.
const (
	FirstPollWithin = time.Minute
	ReconnectWithin = 2 * time.Minute
)

// AwaitsNodes reports whether the latest observation lacks a node that, at this uptime, may not
// have reconnected yet.
func (v *Observer) AwaitsNodes(uptime time.Duration) bool {
	return uptime < ReconnectWithin && v.lastLacks.Has(lineage.Unanswered)
}

// Premature reports whether a series of the latest observation may be in the result only because
// the node has just started, as with absent(), unless or a count that is too low. followed says that
// its alert is active or pending.
func (v *Observer) Premature(s *Sample, uptime time.Duration, followed bool) bool {
	switch {
	case s.Verdict != lifecycle.Raise:
		return false
	case v.AwaitsNodes(uptime) && slices.ContainsFunc(v.lastLacks.Of(s.Labels), isUnread):
		return true
	case uptime >= FirstPollWithin:
		return false
	}

	// A series that was not scraped yet may not exist, and then leaves no gap.
	return s.lacking || !followed && strings.Contains(v.rule.Query, "absent(")
}

func isUnread(l lineage.Lack) bool { return l.Kind != lineage.Failed }
