package notify

import (
	"slices"
	"time"

	"banyan/server/internal/alerting/notify/paging"
)

// stranded is an urgent notification that a lane cannot deliver at present.
type stranded struct{ channel, user, alert string }

// findStranded lists what was given up, waits for the end of quiet hours, or is late at a failing
// receiver. It reads the queue instead of following its events, so a restart changes nothing.
func (d *dispatcher) findStranded(now time.Time) {
	clear(d.stranded)
	lateAfter := map[string]time.Duration{}
	for _, r := range d.routes {
		if r.route != nil && len(r.route.Steps) > 0 {
			lateAfter[r.route.path] = r.route.fallbackAfter
		}
	}
	if len(lateAfter) == 0 {
		return
	}

	for _, l := range d.queue.lanes {
		if l.parent != nil && l.user == "" {
			continue // the channel's other recipients have it
		}
		for id := range l.undelivered {
			d.stranded[stranded{l.path, l.user, id}] = true
		}
		for _, w := range l.waiting {
			limit, escalates := lateAfter[w.Route]
			late := l.problem != "" && now.Sub(w.Time) >= limit
			stuck := w.Held || late
			if !stuck || !escalates || !w.Urgent() {
				continue
			}
			for _, id := range w.AlertIDs {
				d.stranded[stranded{l.path, l.user, id}] = true
			}
		}
	}
}

// unreached is paging.Tracker.Unreached.
func (d *dispatcher) unreached(to paging.Recipient, alert string) bool {
	switch {
	case to.Problem == "" && len(d.stranded) == 0:
		return false
	case to.Problem != "":
		return true
	case to.IsChannel():
		return d.stranded[stranded{to.Target, "", alert}]
	}
	return !slices.ContainsFunc(d.cfg.OnCall.DirectoryOf(to.Target).Channels(to.User), func(channel string) bool { return !d.stranded[stranded{channel, to.User, alert}] })
}
