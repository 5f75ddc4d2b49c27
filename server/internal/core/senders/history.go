package senders

import (
	"time"

	"banyan/model"
)

const (
	// A sender counts as losing data after minLosses losses that span at least minSpan.
	minLosses = 3
	minSpan   = time.Minute
	// Losses with successes between them belong to one run if they are within mixedGap, which
	// covers hourly readings. Consecutive losses may be as far apart as inARowGap, which covers a
	// weekly job.
	mixedGap  = 70 * time.Minute
	inARowGap = 8 * 24 * time.Hour

	// RecoveryTime is how long a sender that lost everything must succeed.
	RecoveryTime = time.Minute
	// Otherwise a run of losses ends after minQuiet, or after missedIntervals of its intervals if
	// that is longer.
	minQuiet        = 15 * time.Minute
	missedIntervals = 3
)

// History sums up what a sender has sent since the node started.
type History struct {
	First, Last time.Time
	To          model.Path // its last destination
	Losses      Losses
	Commands    Losses // refused commands; a success does not end them

	longestPause time.Duration // between two requests
}

// Losses is the latest run of requests that were not stored in full.
type Losses struct {
	Outcome     // of the last one
	First, Last time.Time

	count     int
	gap       time.Duration // the longest recent one between two of them
	storedAt  time.Time     // when data was last stored during the run, before Last
	recovered time.Time     // the first success since Last
}

func (h *History) note(now time.Time, o Outcome) {
	if h.First.IsZero() {
		h.First = now
	} else {
		h.longestPause = max(h.longestPause, now.Sub(h.Last))
	}
	h.Last = now
	if !o.To.IsRoot() {
		h.To = o.To
	}

	switch {
	case o.Command:
		h.Commands.add(now, o)
	case o.Cause != "":
		h.Losses.add(now, o)
	case h.Losses.recovered.IsZero():
		h.Losses.recovered = now
	}
}

// InUse reports whether the sender is expected to send again: it has been silent for less than idle, or
// than a few of its longest pauses.
func (h *History) InUse(now time.Time, idle time.Duration) bool {
	return now.Sub(h.Last) < max(idle, missedIntervals*h.longestPause)
}

// Worst returns the ongoing losses that matter most, or nil. If the sender's data has an alert of its own,
// only commands count.
func (h *History) Worst(now time.Time, dataHasAlert bool) *Losses {
	losing := h.Losses.Ongoing(now) && !dataHasAlert
	switch {
	case losing && h.Losses.Total():
		return &h.Losses
	case h.Commands.Ongoing(now):
		return &h.Commands
	case losing:
		return &h.Losses
	}
	return nil
}

func (l *Losses) add(now time.Time, o Outcome) {
	reconfigured := l.Encoding != "" && o.Encoding != "" && l.Encoding != o.Encoding
	if reconfigured || !l.continuesAt(now) {
		*l = Losses{First: now, Last: now}
	}
	if o.Partial || !l.recovered.IsZero() {
		l.storedAt = now
	}

	// A long gap decays with the time that passes, not with the number of requests, so a burst does
	// not erase it.
	since := now.Sub(l.Last)
	l.gap = max(l.gap-since, since)
	l.count++
	l.Outcome = o
	l.Last = now
	l.recovered = time.Time{}
}

func (l *Losses) continuesAt(now time.Time) bool {
	switch gap := now.Sub(l.Last); {
	case l.count == 0:
		return false
	case l.Partial, !l.recovered.IsZero():
		return gap <= mixedGap
	default:
		return gap <= inARowGap
	}
}

// Total reports whether nothing was stored between the recent losses.
func (l *Losses) Total() bool { return l.Last.Sub(l.storedAt) >= max(minSpan, missedIntervals*l.gap) }

// Ongoing reports whether the sender keeps losing data, or was refused a command lately.
func (l *Losses) Ongoing(now time.Time) bool {
	switch {
	case l.Command:
		return now.Sub(l.Last) < minQuiet
	case l.count < minLosses, l.Last.Sub(l.First) < minSpan:
		return false
	case l.Total() && !l.recovered.IsZero():
		return now.Sub(l.recovered) < RecoveryTime && l.recent(now)
	default:
		return l.recent(now)
	}
}

func (l *Losses) recent(now time.Time) bool {
	return now.Sub(l.Last) < max(minQuiet, missedIntervals*l.gap)
}
