package rules

import (
	"context"
	"maps"
	"slices"
	"time"

	"banyan/condition"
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

// Review replays a rule, in commit order, over the period in which events arrived late. It returns
// the events to emit so that each group's latest finding is what it would have been had nothing
// been late. It is idempotent: findings already stored are not repeated.
//
// until is the time up to which the rule's findings are final. If a group with late events is still
// open then, only missing findings are returned, and again is when to repeat the review. Otherwise
// again is 0.
func (r Rule) Review(ctx context.Context, missed Span, until model.Time, past Past) (say []model.Event, again model.Time, err error) {
	return r.review(ctx, missed, until, past, 0)
}

// review is Review with a memory limit, as for Engine.Memory.
func (r Rule) review(ctx context.Context, missed Span, until model.Time, past Past, memory int) (say []model.Event, again model.Time, err error) {
	if until <= missed.Last {
		return nil, missed.Last, nil
	}
	for back := 2 * r.Window; ; back *= 2 {
		v := &review{missed: missed, from: missed.First - model.Time(back), open: missed.Last + model.Time(r.Window), groups: map[string]*reviewed{}, found: reports{}, told: reports{}}
		v.engine.Ordered, v.engine.Memory = true, memory
		if err := v.engine.Set([]Rule{r}); err != nil {
			return nil, 0, err
		}
		v.r = v.engine.rules[0]
		v.r.chains = map[string]chain{}
		if err := past.Events(ctx, v.from, until, v.observe); err != nil {
			return nil, 0, err
		}
		if v.full() {
			return nil, 0, errFull
		}
		if v.cut && back < max(maxLookBackWindows*r.Window, maxLookBack) {
			continue
		}
		if err := past.Told(ctx, v.from, v.addStored); err != nil {
			return nil, 0, err
		}
		if v.full() {
			return nil, 0, errFull
		}
		if !v.over {
			v.at = until
		}
		if say, again = v.result(); v.full() {
			return nil, 0, errFull
		}
		return say, again, nil
	}
}

// errFull means that a review exceeded the rule's memory limit. Existing findings stay, because
// they were not shown to be wrong.
var errFull = model.Errorf(model.KindExhausted, "too many events around the late ones: the rule's memory limit was reached")

func (v *review) full() bool {
	return v.r.over != "" || v.r.Forgotten > 0 || len(v.r.chains) > maxGroups
}

// forget drops finished chains when there are too many, and stops the review if too many remain.
func (v *review) forget() {
	if len(v.r.chains) <= maxGroups {
		return
	}
	for key, c := range v.r.chains {
		if c.last+model.Time(v.r.Window) < v.at {
			v.r.addBytes(-len(key))
			delete(v.r.chains, key)
		}
	}
	if len(v.r.chains) > maxGroups/2 { // otherwise every event would scan them
		v.r.stop("it waits for too much at once")
	}
}

// How far back from the late events a review looks for the start of their groups: this many windows
// or this duration, whichever is longer.
const (
	maxLookBackWindows = 16
	maxLookBack        = 6 * time.Hour
)

type review struct {
	engine Engine
	r      *running
	missed Span
	from   model.Time
	at     model.Time           // the replay's current time
	open   model.Time           // the replay must continue at least until then
	over   bool                 // all groups with late events have ended
	cut    bool                 // a group may have started before from
	groups map[string]*reviewed // groups with late events
	found  reports
	told   reports // stored findings about those groups
	parts  []string
}

// reviewed is a group with late events.
type reviewed struct {
	key  string
	from model.Time // start of the chain that has its first late event
	last model.Time // time of its last late event
	cut  bool       // the chain may have started before the replay
}

// chain is a run of a group's events with no gap longer than a window. Earlier events cannot affect
// its findings.
type chain struct {
	began, last model.Time
	free        model.Time // the last time at which the group was certain to have no state
}

// link adds an event to a chain.
func (r *running) link(key []byte, at model.Time) {
	c, is := r.chains[string(key)]
	if !is {
		r.addBytes(len(key))
	}
	if !is || c.last+model.Time(r.Window) < at {
		c.began, c.free = at, at
	} else if c.began == 0 {
		c.began = at
	}
	c.last = at
	r.chains[string(key)] = c
}

// cut ends a chain at an event that clears the group's state.
func (r *running) cut(key []byte, at model.Time) {
	if _, is := r.chains[string(key)]; !is {
		r.addBytes(len(key))
	}
	r.chains[string(key)] = chain{last: at, free: at}
}

func (v *review) observe(s *condition.Subject) bool {
	v.at = happened(s)
	missed := s.Key.Time() >= v.missed.Since && s.Committed >= v.missed.First && s.Committed <= v.missed.Last
	if missed && s.Context != v.r.ID && v.r.concerns(s, &v.parts) {
		v.late(v.at)
	}
	v.engine.Observe(s)
	v.take()
	v.forget()
	if v.full() {
		return false
	}
	if v.at <= v.open {
		return true
	}
	for _, g := range v.groups {
		v.open = max(v.open, v.lasts(g))
	}
	v.over = v.open < v.at
	return !v.over
}

// late records the group of a late event.
func (v *review) late(at model.Time) {
	parts := v.parts[:len(v.r.By)]
	name := nameOf(parts)
	g := v.groups[name]
	if g == nil {
		g = &reviewed{key: string(keyOf(parts, nil)), from: at}
		if of, is := v.r.chains[g.key]; is && of.began > 0 && of.last+model.Time(v.r.Window) >= at {
			g.from, g.cut = of.began, of.began < v.from+model.Time(v.r.Window)
			v.cut = v.cut || g.cut
		}
		v.groups[name] = g
		v.addBytes(groupBytes + len(name) + len(g.key))
	}
	g.last = at
}

// lasts returns the time until which late events can affect a group, as far as is known.
func (v *review) lasts(g *reviewed) model.Time {
	window := model.Time(v.r.Window)
	last := g.last + window
	if v.r.Unless != "" { // the end of one wait determines which event starts the next
		if c, is := v.r.chains[g.key]; is && c.free <= g.last {
			last = max(last, c.last+window)
		}
	} else if of := v.r.groups[g.key]; of != nil && of.phase != gathering {
		last = max(last, of.due)
	}
	return last
}

// addBytes counts the review's own state, which grows with findings and late events, against the
// rule's memory limit.
func (v *review) addBytes(bytes int) {
	v.r.addBytes(bytes)
	v.engine.bound(v.r)
}

func (v *review) take() {
	for _, f := range v.engine.Findings() {
		if name, is := v.r.groupOf(&f); is {
			v.addBytes(v.found.add(name, &model.KeptEvent{Event: f}))
		}
	}
}

// addStored records a stored finding, if it is about a group with late events. Other groups are left
// alone.
func (v *review) addStored(f *model.KeptEvent) bool {
	if name, is := v.r.groupOf(&f.Event); is && v.groups[name] != nil {
		v.addBytes(v.told.add(name, f))
	}
	return !v.full()
}

// result compares the replay's findings with the stored ones.
func (v *review) result() (say []model.Event, again model.Time) {
	for done := false; !done; v.take() {
		done = v.engine.Advance(v.at + model.Time(Slack))
	}
	for _, name := range slices.Sorted(maps.Keys(v.groups)) {
		g := v.groups[name]
		last := v.lasts(g)
		other := func(w *report) bool { return w.First < g.from || g.cut && w.First < v.from+model.Time(v.r.Window) } // or it may have started before the replay, and been reported
		is, was := slices.DeleteFunc(v.found[name], other), v.told[name]
		if last >= v.at || g.cut {
			say = append(say, unreported(is, was)...)
			if !g.cut {
				again = max(again, last)
			}
			continue
		}
		other = func(w *report) bool { return w.First < g.from || w.Last >= v.at }
		say = append(say, corrected(slices.DeleteFunc(is, other), slices.DeleteFunc(was, other), v.missed.Set)...)
	}
	return say, again
}
