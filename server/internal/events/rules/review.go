package rules

import (
	"context"
	"maps"
	"slices"
	"time"

	"banyan/internal/condition"
	"banyan/model"
)

// Past gives a review access to stored events and to a rule's stored findings.
type Past interface {
	// Events calls each for the events committed in [from, until), in commit order, until it
	// returns false.
	Events(ctx context.Context, from, until model.Time, each func(*condition.Subject) bool) error
	// Told calls each for the rule's findings stored since from, in order, until it returns false.
	Told(ctx context.Context, from model.Time, each func(*model.KeptEvent) bool) error
}

// Reviewed is the result of a review.
type Reviewed struct {
	// Events make each group's latest finding what it would have been had nothing been late.
	Events []model.Event
	// Again is when to repeat the review, if a group with late events is still open. Events then has
	// only that group's missing findings.
	Again model.Time
	// Partial means that a finding began too long before its late events to be corrected.
	Partial bool
}

// Review replays a rule, in commit order, over the period in which events arrived late. It is
// idempotent: findings already stored are not repeated. until is the time up to which the rule's
// findings are final.
func (r Rule) Review(ctx context.Context, missed Span, until model.Time, past Past) (Reviewed, error) {
	return r.review(ctx, missed, until, past, 0)
}

// review is Review with a memory limit, as for Engine.Memory.
func (r Rule) review(ctx context.Context, missed Span, until model.Time, past Past, memory int) (Reviewed, error) {
	if until <= missed.Last {
		return Reviewed{Again: missed.Last}, nil
	}
	// Replay from ever earlier start times, until all affected groups begin inside the replay or the
	// look-back limit is reached.
	for back := 2 * r.Window; ; back *= 2 {
		v := &review{missed: missed, from: missed.First - model.Time(back), open: missed.Last + model.Time(r.Window), groups: map[string]*lateGroup{}, found: reports{}, stored: reports{}}
		v.engine.Ordered, v.engine.Memory = true, memory
		if err := v.engine.Set([]Rule{r}); err != nil {
			return Reviewed{}, err
		}
		v.rule = v.engine.rules[0]
		v.rule.chains = map[string]chain{}
		if err := past.Events(ctx, v.from, until, v.observe); err != nil {
			return Reviewed{}, err
		}
		if v.full() {
			return Reviewed{}, errFull
		}
		if v.truncated && back < max(maxLookBackWindows*r.Window, maxLookBack) {
			continue
		}
		if err := past.Told(ctx, v.from, v.addStored); err != nil {
			return Reviewed{}, err
		}
		if v.full() {
			return Reviewed{}, errFull
		}
		if !v.finished {
			v.at = until
		}
		result := v.result()
		if v.full() {
			return Reviewed{}, errFull
		}
		return result, nil
	}
}

// errFull means that a review exceeded the rule's memory limit. Existing findings stay, because
// they were not shown to be wrong.
var errFull = model.Errorf(model.KindExhausted, "too many events around the late ones: the rule's memory limit was reached")

func (v *review) full() bool {
	return v.rule.stopReason != "" || v.rule.Forgotten > 0 || len(v.rule.chains) > maxGroups
}

// pruneChains drops finished chains when there are too many, and stops the review if too many
// remain.
func (v *review) pruneChains() {
	if len(v.rule.chains) <= maxGroups {
		return
	}
	for key, c := range v.rule.chains {
		if c.last+model.Time(v.rule.Window) < v.at {
			v.rule.addBytes(-len(key))
			delete(v.rule.chains, key)
		}
	}
	if len(v.rule.chains) > maxGroups/2 { // otherwise every event would scan them
		v.rule.stop("it waits for too much at once")
	}
}

// How far back from the late events a review looks for the start of their groups: this many windows
// or this duration, whichever is longer.
const (
	maxLookBackWindows = 16
	maxLookBack        = 6 * time.Hour
)

// review is the state of one replay by Rule.Review.
type review struct {
	engine    Engine
	rule      *activeRule
	missed    Span
	from      model.Time
	at        model.Time            // the replay's current time
	open      model.Time            // the replay must continue at least until then
	finished  bool                  // all groups with late events have ended
	truncated bool                  // a group may have started before from
	groups    map[string]*lateGroup // groups with late events
	found     reports               // findings of the replay
	stored    reports               // stored findings about those groups
	parts     []string
}

// lateGroup is a group with late events.
type lateGroup struct {
	key       string
	from      model.Time // start of the chain that has its first late event
	last      model.Time // time of its last late event
	truncated bool       // the chain may have started before the replay
}

// chain is a run of a group's events with no gap longer than a window. Earlier events cannot affect
// its findings.
type chain struct {
	began, last model.Time
	free        model.Time // the last time at which the group was certain to have no state
}

// extendChain adds an event to a chain.
func (r *activeRule) extendChain(key []byte, at model.Time) {
	c, ok := r.chains[string(key)]
	if !ok {
		r.addBytes(len(key))
	}
	if !ok || c.last+model.Time(r.Window) < at {
		c.began, c.free = at, at
	} else if c.began == 0 {
		c.began = at
	}
	c.last = at
	r.chains[string(key)] = c
}

// endChain ends a chain at an event that clears the group's state.
func (r *activeRule) endChain(key []byte, at model.Time) {
	if _, ok := r.chains[string(key)]; !ok {
		r.addBytes(len(key))
	}
	r.chains[string(key)] = chain{last: at, free: at}
}

// observe replays one event, and reports whether the replay must continue.
func (v *review) observe(s *condition.Subject) bool {
	v.at = eventTime(s)
	missed := s.Key.Time() >= v.missed.Since && s.Committed >= v.missed.First && s.Committed <= v.missed.Last
	if missed && s.Context != v.rule.ID && v.rule.matchesEither(s, &v.parts) {
		v.noteLate(v.at)
	}
	v.engine.Observe(s)
	v.collectFindings()
	v.pruneChains()
	if v.full() {
		return false
	}
	if v.at <= v.open {
		return true
	}
	for _, g := range v.groups {
		v.open = max(v.open, v.affectedUntil(g))
	}
	v.finished = v.open < v.at
	return !v.finished
}

// noteLate records the group of a late event.
func (v *review) noteLate(at model.Time) {
	parts := v.parts[:len(v.rule.By)]
	name := nameOf(parts)
	g := v.groups[name]
	if g == nil {
		g = &lateGroup{key: string(keyOf(parts, nil)), from: at}
		if c, ok := v.rule.chains[g.key]; ok && c.began > 0 && c.last+model.Time(v.rule.Window) >= at {
			g.from = c.began
			g.truncated = c.began < v.from+model.Time(v.rule.Window)
			v.truncated = v.truncated || g.truncated
		}
		v.groups[name] = g
		v.addBytes(groupBytes + len(name) + len(g.key))
	}
	g.last = at
}

// affectedUntil returns the time until which late events can affect a group, as far as is known.
func (v *review) affectedUntil(g *lateGroup) model.Time {
	window := model.Time(v.rule.Window)
	last := g.last + window
	if v.rule.Unless != "" { // the end of one wait determines which event starts the next
		if c, ok := v.rule.chains[g.key]; ok && c.free <= g.last {
			last = max(last, c.last+window)
		}
	} else if open := v.rule.groups[g.key]; open != nil && open.phase != gathering {
		last = max(last, open.due)
	}
	return last
}

// addBytes counts the review's own state, which grows with findings and late events, against the
// rule's memory limit.
func (v *review) addBytes(bytes int) {
	v.rule.addBytes(bytes)
	v.engine.checkMemory(v.rule)
}

// collectFindings moves the engine's new findings into v.found.
func (v *review) collectFindings() {
	for _, f := range v.engine.Findings() {
		if name, ok := v.rule.groupOf(&f); ok {
			v.addBytes(v.found.add(name, &model.KeptEvent{Event: f}))
		}
	}
}

// addStored records a stored finding, if it is about a group with late events. Other groups are left
// alone.
func (v *review) addStored(f *model.KeptEvent) bool {
	if name, ok := v.rule.groupOf(&f.Event); ok && v.groups[name] != nil {
		v.addBytes(v.stored.add(name, f))
	}
	return !v.full()
}

// result compares the replay's findings with the stored ones.
func (v *review) result() (r Reviewed) {
	for done := false; !done; v.collectFindings() {
		done = v.engine.Advance(v.at + model.Time(Slack))
	}
	for _, name := range slices.Sorted(maps.Keys(v.groups)) {
		g := v.groups[name]
		last := v.affectedUntil(g)
		// Skip findings from before the chain, and those that may have started before the replay and
		// already been reported.
		unrelated := func(w *report) bool {
			return w.First < g.from || g.truncated && w.First < v.from+model.Time(v.rule.Window)
		}
		r.Partial = r.Partial || g.truncated && len(v.found[name])+len(v.stored[name]) > 0
		actual := slices.DeleteFunc(v.found[name], unrelated)
		reported := v.stored[name]
		if last >= v.at || g.truncated {
			r.Events = append(r.Events, unreported(actual, reported)...)
			if !g.truncated {
				r.Again = max(r.Again, last)
			}
			continue
		}
		unrelated = func(w *report) bool { return w.First < g.from || w.Last >= v.at }
		r.Events = append(r.Events, corrected(slices.DeleteFunc(actual, unrelated), slices.DeleteFunc(reported, unrelated), v.missed.Set)...)
	}
	return r
}
