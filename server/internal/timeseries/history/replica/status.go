package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/runs"
)

// farBehind is how much history a member may lack, or for how long, before doctor warns.
const farBehind = time.Minute

// status is the outcome of the last pull from a member.
type status struct {
	runs   runs.List
	damage string // as in reply
	err    error
	// since is when the member began to refuse, or to differ in earlier history; zero if it does not.
	since time.Time
}

// note stores the outcome of a pull, and keeps the time since when a problem has lasted.
func (x *exchange) note(key string, now status) {
	mine := x.replica.Runs()
	_, theyLack := now.runs.Behind(mine)
	_, weLack := mine.Behind(now.runs)
	differs := now.err == nil && (theyLack || weLack)
	if differs || errors.As(now.err, new(refusal)) {
		now.since = time.Now()
		if before, known := x.seen.Load(key); known && !before.(status).since.IsZero() {
			now.since = before.(status).since
		}
	}
	x.seen.Store(key, now)
}

// checks names the members that are far behind. The cluster's own check names those that are down.
func (x *exchange) checks(context.Context, access.Principal) (found []doctor.Finding) {
	for _, m := range x.peers.Others() {
		if seen, known := x.seen.Load(m.Key); known {
			found = append(found, seen.(status).findings(m.Name, x.replica.Runs())...)
		}
	}
	return found
}

func (s status) findings(name string, mine runs.List) (found []doctor.Finding) {
	warn := func(remedy, format string, arguments ...any) {
		found = append(found, doctor.Found("history", doctor.Warning, remedy, format, arguments...))
	}
	lasting := !s.since.IsZero() && time.Since(s.since) >= farBehind
	lack := func(has, offered runs.List) string {
		switch millis, earlier := has.Behind(offered); {
		case millis >= farBehind.Milliseconds():
			return fmt.Sprintf("%s of the history", (time.Duration(millis) * time.Millisecond).Round(time.Second))
		case earlier && lasting:
			return "the older history"
		}
		return ""
	}

	switch {
	case model.KindOf(s.err) == model.KindUnsupported:
		warn("upgrade it", "member %s runs a version that does not copy history", name)
	case s.err != nil && lasting:
		warn("read its log, and check its disk", "member %s cannot copy history: %v", name, s.err)
	case s.err == nil:
		if what := lack(s.runs, mine); what != "" {
			warn("it catches up by itself; if it does not, read its log and check its disk", "member %s lacks %s that the leader has", name, what)
		}
		if what := lack(mine, s.runs); what != "" {
			warn("it is being copied; until then that time shows as a gap", "the leader lacks %s that member %s has", what, name)
		}
	}
	return found
}

// Damage names the other members that have missing or damaged files of history. A nil Member has none.
func (m *Member) Damage() (found []doctor.Finding) {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	x := m.current
	m.mu.Unlock()
	if x == nil {
		return nil
	}

	const remedy = "check its disk; if it does not repair them from the others, stop it and move its history.db* away"
	for _, other := range x.peers.Others() {
		if seen, known := x.seen.Load(other.Key); known && seen.(status).damage != "" {
			found = append(found, doctor.Found("history", doctor.Warning, remedy, "if member %s becomes the leader, %s", other.Name, seen.(status).damage))
		}
	}
	return found
}

// The states of a member's history.
const (
	stateCopying     = "copying"
	stateCatchingUp  = "catching-up" // it lacks what was recorded before it was a member
	stateUnsupported = "unsupported"
	stateUnknown     = "unknown"
)

// Behind returns how much of this leader's history the member with a name lacks, and a word for its
// state. Unless that is "copying", the member may lack more.
func (m *Member) Behind(name string) (lacks time.Duration, state string) {
	m.mu.Lock()
	x := m.current
	m.mu.Unlock()
	if x == nil {
		return 0, stateUnknown
	}
	for _, other := range x.peers.Others() {
		if other.Name == name {
			if seen, known := x.seen.Load(other.Key); known {
				return seen.(status).behind(x.replica.Runs())
			}
			return 0, stateUnknown
		}
	}
	return 0, stateCopying // the leader itself
}

func (s status) behind(mine runs.List) (lacks time.Duration, state string) {
	switch millis, earlier := s.runs.Behind(mine); {
	case model.KindOf(s.err) == model.KindUnsupported:
		return 0, stateUnsupported
	case s.err != nil:
		return 0, stateUnknown
	case earlier:
		return time.Duration(millis) * time.Millisecond, stateCatchingUp
	default:
		return time.Duration(millis) * time.Millisecond, stateCopying
	}
}
