package rules

import (
	"cmp"
	"slices"
	"time"

	"banyan/internal/condition"
	"banyan/internal/ruleevent"
	"banyan/model"
)

// Engine applies rules to events, which it receives in order of arrival.
//
// Its findings and their order depend only on the events, their order, and when Away was called,
// not on calls to Advance in between. Replaying events after a restart therefore gives the same
// findings. Findings are numbered per rule, so that those already reported can be recognized.
//
// An event that arrives more than Slack after it happened is late. It is counted, but no rule sees
// it, because its window may have closed. An event with a future time counts as happening on
// arrival.
//
// An Engine is not safe for concurrent use.
type Engine struct {
	// Clock is used to time rules with regular expressions or complex conditions. If nil, nothing
	// is timed.
	Clock func() time.Duration
	// Ordered means that events are supplied in the order of their commit times, so none is late.
	Ordered bool
	// Memory is the limit in bytes on one rule's state; default 128 MiB. All rules together may use
	// four times as much. A rule that exceeds a limit is stopped.
	Memory int

	rules    []*activeRule // sorted by ID
	byID     map[model.ContextID]*activeRule
	idle     map[model.ContextID]uint64 // last finding numbers of inactive rules
	index    index
	now      model.Time
	observed uint64 // number of events observed
	bytes    int    // state size of all rules
	// incident is the current event renamed to ruleevent.Incident if it is an ruleevent.Ended, and otherwise nil.
	incident *condition.Subject

	findings []model.Event
	parts    []string // scratch: the current event's By and Distinct values
	key      []byte   // scratch: its encoded group key
}

// Slack is how long after its commit an event may arrive without being late.
const Slack = 5 * time.Second

// findingsAtOnce is about how many findings Advance produces before it returns to let the caller
// collect them.
const findingsAtOnce = 1000

// activeRule is a rule with its state.
type activeRule struct {
	*matcher
	Counts
	groups     map[string]*group
	due        dueHeap // the same groups, by expiry
	bytes      int     // size of this rule's state
	totalBytes *int    // size of all rules' state
	stopReason string  // why it was stopped; empty while it runs
	tried      uint64  // the last event tried, to avoid trying one twice
	number     uint64  // of the last finding
	missed     Span
	changed    model.Time       // when the rule was last changed
	recent     recent           // recent events that matched Then or Unless
	chains     map[string]chain // nil except in a review of late events
}

// Counts holds a rule's statistics.
type Counts struct {
	Matched   uint64 // matching events
	Found     uint64
	Late      uint64 // events that arrived too late to count
	Forgotten uint64 // groups evicted at the limit

	Tries uint64 // evaluations that were timed
	Took  time.Duration
}

// Set replaces the rules. Unchanged rules keep their state, and the others start empty. Finding
// numbers continue, including those of the inactive rules listed in idle, because a reused number
// would be mistaken for a finding already reported.
func (e *Engine) Set(rules []Rule, idle ...model.ContextID) error {
	next := make([]*activeRule, 0, len(rules))
	for _, rule := range rules {
		if r := e.byID[rule.ID]; r != nil && r.revision == rule.Revision() {
			r.Version = rule.Version
			next = append(next, r)
			continue
		}
		m, err := rule.compile()
		if err != nil {
			return err
		}
		next = append(next, &activeRule{matcher: m, groups: map[string]*group{}, number: e.number(rule.ID), changed: e.changeTime()})
	}
	slices.SortFunc(next, func(a, b *activeRule) int { return cmp.Compare(a.ID.String(), b.ID.String()) })
	numbers := make(map[model.ContextID]uint64, len(idle))
	for _, id := range idle {
		numbers[id] = e.number(id)
	}
	e.idle = numbers
	e.rules = next
	e.index = indexOf(next)
	e.byID = make(map[model.ContextID]*activeRule, len(next))
	e.bytes = 0
	for _, r := range next {
		e.byID[r.ID] = r
		r.totalBytes = &e.bytes
		e.bytes += r.bytes
	}
	return nil
}

// number returns the number of a rule's last finding, whether or not the rule is active.
func (e *Engine) number(id model.ContextID) uint64 {
	if r := e.byID[id]; r != nil {
		return r.number
	}
	return e.idle[id]
}

// Observe processes an event, after expiring the groups that ended before it.
func (e *Engine) Observe(s *condition.Subject) {
	at, late := eventTime(s), !e.Ordered && isLate(s)
	now := s.Key.Time()
	if e.Ordered {
		now = at
	}
	for !e.Advance(now) { //nolint:revive // a caller that limits findings has already called Advance
	}
	depth := depthOf(&s.Event)
	if depth >= maxDepth {
		return
	}
	e.observed, e.incident = e.observed+1, asIncident(s)
	e.index.each(s, func(r *activeRule) {
		if r.tried == e.observed || r.ID == s.Context || r.stopReason != "" { // a rule never sees its own findings
			return
		}
		r.tried = e.observed
		if e.Clock == nil || !r.costly {
			e.try(r, s, at, late, depth)
			return
		}
		began := e.Clock()
		e.try(r, s, at, late, depth)
		r.Tries, r.Took = r.Tries+1, r.Took+e.Clock()-began
	})
	if e.incident != nil {
		e.observeEnded(s, at, depth)
	}
}

// try applies a rule to an event.
func (e *Engine) try(r *activeRule, s *condition.Subject, at model.Time, late bool, depth int) {
	if late {
		if r.matchesEither(s, &e.parts) {
			r.Late++
			r.missed.add(s, r.changed)
		}
		return
	}
	// Check Then and Unless first: an event that also matches When ends the previous wait and, for
	// Unless, starts a new one.
	if r.then != nil && r.matchesThen(s, &e.parts) {
		followed := e.handleThen(r, s, at)
		e.checkMemory(r)
		if r.stopReason != "" || followed && r.Unless == "" {
			return
		}
	}
	if !r.matchesWhen(s, &e.parts) {
		return
	}
	r.Matched++
	e.handleWhen(r, s, at, depth)
}

// Advance declares that no more events will arrive from before now minus Slack, and expires the
// groups that were due by then. It returns false if it stopped early because of many findings;
// collect them and call it again.
func (e *Engine) Advance(now model.Time) (done bool) {
	until := now - model.Time(Slack)
	if until <= e.now {
		return true
	}
	for _, r := range e.rules {
		for len(r.due) > 0 && r.due[0].due < until {
			e.expire(r, r.due[0])
			if len(e.findings) >= findingsAtOnce {
				return false
			}
		}
	}
	e.now = until
	return true
}

// Findings returns the findings since its last call.
func (e *Engine) Findings() []model.Event {
	findings := e.findings
	e.findings = nil
	return findings
}

// group returns the unexpired group for the current event's key, or nil.
func (e *Engine) group(r *activeRule, at model.Time) *group {
	e.key = keyOf(e.parts[:len(r.By)], e.key)
	if r.chains != nil {
		r.extendChain(e.key, at)
	}
	g := r.groups[string(e.key)]
	if g != nil && g.due < at {
		e.expire(r, g)
		return nil
	}
	return g
}

// handleWhen processes an event that matches a rule's When.
func (e *Engine) handleWhen(r *activeRule, s *condition.Subject, at model.Time, depth int) {
	g, count := e.group(r, at), max(s.Count, 1)
	if r.then != nil && r.recent.after(e.key, at) {
		r.missed.add(s, r.changed)
	}
	if g == nil {
		g = e.startGroup(r)
	}
	g.depth = max(g.depth, depth)
	r.noteSources(g, s)
	count = e.newEventCount(r, count)
	switch {
	case r.Usual > 0:
		if g.baseline.add(r.matcher, at, count) {
			g.count = g.baseline.Count
			g.first = model.Time(g.baseline.Window * int64(r.Window))
			g.last = at
			e.emit(r, g, ruleevent.Incident)
		}
	case g.phase == gathering:
		before := g.bytes
		enough := r.add(g, occurrence{at, count, e.distinct(r)})
		if enough {
			g.startWaiting()
		}
		r.addBytes(g.bytes - before)
		if enough && r.then == nil {
			g.phase = found
			e.emit(r, g, ruleevent.Incident)
		}
	default:
		g.extend(at, count)
		if r.Distinct != "" {
			r.addBytes(g.addDistinct(e.parts[len(r.By)]))
		}
		if g.phase == waiting && r.Unless != "" {
			return // the deadline runs from the first event, and is not extended
		}
	}
	r.touch(g, at)
	e.enforceLimits(r, g)
}

// handleThen processes an event that matches Then or Unless, and reports whether a group was
// waiting for it.
func (e *Engine) handleThen(r *activeRule, s *condition.Subject, at model.Time) bool {
	g := e.group(r, at)
	r.addBytes(r.recent.add(e.key, at))
	if r.chains != nil && r.Unless != "" && r.Count == 1 {
		r.endChain(e.key, at)
	}
	if g == nil || g.phase == gathering {
		return false
	}
	if at < g.last && g.phase == waiting {
		r.missed.add(s, r.changed)
	}
	if r.Unless != "" {
		r.drop(g)
		return true
	}
	g.extend(at, e.newEventCount(r, max(s.Count, 1)))
	r.touch(g, at)
	if g.phase == waiting {
		g.phase = found
		e.emit(r, g, ruleevent.Incident)
	}
	return true
}
