package rules

import (
	"bytes"
	"encoding/gob"
	"io"

	"banyan/model"
)

// savedEngine is an engine's complete state, as encoded by gob.
type savedEngine struct {
	Now   model.Time
	Rules []savedRule
	Idle  map[model.ContextID]uint64 // last finding numbers of inactive rules
}

type savedRule struct {
	ID       model.ContextID
	Revision uint64
	Number   uint64 // of the last finding
	Counts   Counts
	Missed   Span
	Set      model.Time
	Groups   []savedGroup
}

type savedGroup struct {
	Key              []string
	Seen             []occurrence
	Different        []string // distinct values of a group that has reached its threshold
	Sources          []string
	Count, Told      uint64
	First, Last, Due model.Time
	Phase            byte
	Depth            int
	Habit            baseline
}

// Save writes the engine's state.
func (e *Engine) Save(to io.Writer) error {
	all := savedEngine{Now: e.now, Idle: e.idle}
	for _, r := range e.rules {
		rule := savedRule{ID: r.ID, Revision: r.revision, Number: r.number, Counts: r.Counts, Missed: r.missed, Set: r.changed, Groups: make([]savedGroup, 0, len(r.groups))}
		for _, g := range r.due {
			rule.Groups = append(rule.Groups, savedGroup{Key: g.key, Count: g.count, Told: g.reported, First: g.first, Last: g.last, Due: g.due, Phase: byte(g.phase), Depth: g.depth, Habit: g.baseline, Seen: g.seen, Different: g.distinctValues(), Sources: g.sources})
		}
		all.Rules = append(all.Rules, rule)
	}
	return gob.NewEncoder(to).Encode(all)
}

// Restore loads saved state for the rules that are unchanged. reported holds each rule's last
// finding number reported since the save. An unchanged rule reproduces those findings by replay,
// and a changed rule continues after them. If the state cannot be decoded, nothing is restored.
func (e *Engine) Restore(from []byte, reported map[model.ContextID]uint64) error {
	var all savedEngine
	if err := gob.NewDecoder(bytes.NewReader(from)).Decode(&all); err != nil {
		return model.Errorf(model.KindCorrupt, "the saved state of rules cannot be read: %w", err)
	}
	saved := map[model.ContextID]*savedRule{}
	for i := range all.Rules {
		saved[all.Rules[i].ID] = &all.Rules[i]
	}
	e.now = all.Now
	for id := range e.idle {
		e.idle[id] = max(reported[id], all.Idle[id])
		if savedState := saved[id]; savedState != nil {
			e.idle[id] = max(e.idle[id], savedState.Number)
		}
	}
	for _, r := range e.rules {
		savedState := saved[r.ID]
		if savedState != nil && savedState.Revision == r.revision {
			r.restore(savedState)
			continue
		}
		r.number = max(reported[r.ID], all.Idle[r.ID])
		r.changed = e.changeTime()
		if savedState != nil {
			r.number = max(r.number, savedState.Number)
		}
	}
	return nil
}

// Continue makes finding numbers continue after those already reported.
func (e *Engine) Continue(reported map[model.ContextID]uint64) {
	for _, r := range e.rules {
		r.number = max(r.number, reported[r.ID])
	}
	for id := range e.idle {
		e.idle[id] = max(e.idle[id], reported[id])
	}
}

func (r *activeRule) restore(from *savedRule) {
	r.Counts = from.Counts
	r.missed = from.Missed
	r.number = from.Number
	r.changed = from.Set
	for i := range from.Groups {
		saved := &from.Groups[i]
		key := string(keyOf(saved.Key, nil))
		if len(saved.Key) != len(r.By) || r.groups[key] != nil || saved.Phase > byte(found) {
			continue
		}
		g := newGroup(key, saved.Key)
		g.count = saved.Count
		g.reported = saved.Told
		g.first = saved.First
		g.last = saved.Last
		g.due = saved.Due
		g.phase = phase(saved.Phase)
		g.depth = saved.Depth
		g.baseline = saved.Habit
		g.seen = saved.Seen
		g.sources = saved.Sources
		g.bytes = g.size()
		for _, s := range saved.Seen {
			g.bytes += s.size()
			if r.Distinct != "" {
				if g.values == nil {
					g.values = map[string]int{}
				}
				g.values[s.Value]++
			}
		}
		for _, value := range saved.Different {
			g.addDistinct(value)
		}
		r.remember(g)
	}
}
