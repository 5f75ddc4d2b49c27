package search

import (
	"context"
	"errors"
	"maps"
	"slices"

	"banyan/model"
	"banyan/store"
)

// leftover selects the local copies that no queried node has counted. A node that answered over a
// mount has counted what the caller may see below it, from some number of each source and from some
// severity upwards. That leaves copies from nodes that did not answer, of contexts mounted
// elsewhere, of older events, and of what is no longer exported.
type leftover struct {
	*Census
	mounts []*Mount
	parts  []CountedPart                // by mount
	have   map[model.EventSource]uint64 // lowest event number stored here

	best   map[model.ContextID]int // for each counted context, the mount whose count is used
	shares map[model.EventSource]Share
}

func (c *Census) Leftover(mounts []*Mount, parts []CountedPart) *leftover {
	l := &leftover{Census: c, mounts: mounts, parts: parts, have: c.Log.Kept.Sources(), best: map[model.ContextID]int{}, shares: map[model.EventSource]Share{}}
	for of := range l.have {
		l.ShareOf(of) // now, because the tree must not be called during a log scan
	}
	return l
}

// Share says which events of a source remain to be counted.
type Share struct {
	Below uint64 // only numbers below this
	rule  shareRule
}

type shareRule int

const (
	allLeft   shareRule = iota
	byContext           // count the events of contexts and severities that no peer counted
	byEvent             // the event number matters too, so events cannot be counted in bulk
)

// join merges the peers' counts. If a context is reachable over several mounts, the highest count
// is used.
func (l *leftover) join(all *Tally) {
	most := map[model.ContextID]uint64{}
	for i := range l.parts {
		of := map[model.ContextID]uint64{}
		for class, count := range l.parts[i].Counts {
			of[class.Context] += count
		}
		for context, count := range of {
			if count > most[context] {
				most[context], l.best[context] = count, i
			}
		}
	}
	for i := range l.parts {
		for class, count := range l.parts[i].Counts {
			if l.best[class.Context] == i {
				all.add(class, count)
			}
		}
		all.Cut = all.Cut || l.parts[i].Cut
	}
}

// Count counts the remaining copies, in bulk where possible and otherwise one by one. On a timeout
// it counts nothing, so that the node that asked can count its own copies instead.
func (l *leftover) Count(ctx context.Context, all *Tally) (looked bool, err error) {
	var found Tally
	for _, together := range []bool{true, false} {
		if !together && !slices.ContainsFunc(slices.Collect(maps.Values(l.shares)), func(s Share) bool { return s.rule == byEvent }) {
			break
		}
		p := l.Here(ctx, store.EventScan{Alike: together, EventSearch: store.EventSearch{Wanted: l.isLeft}, Numbers: func(of model.EventSource) uint64 {
			if s := l.ShareOf(of); (s.rule != byEvent) == together {
				return s.Below
			}
			return 0
		}})
		found.take(&p.Tally)
		looked, err = looked || p.Looked, errors.Join(err, p.Err)
	}
	if err != nil {
		return false, err
	}
	all.take(&found)
	return looked, nil
}

// ShareOf returns what remains of a source. Usually all mounts that carry it agree, and no event
// needs checking.
func (l *leftover) ShareOf(of model.EventSource) Share {
	if s, known := l.shares[of]; known || of.Origin == l.Node.ID {
		return s
	}
	least := uint64(store.AllNumbers)
	most := uint64(0)
	counted := false
	apart := false
	for i, m := range l.mounts {
		if from, told := l.parts[i].Sources[of]; told {
			least = min(least, from)
			most = max(most, from)
			counted = true
			apart = apart || l.parts[i].least > max(l.Least, model.SeverityDebug)
		} else if m.Owns(of.Origin) {
			apart = true
		}
	}
	s := Share{Below: store.AllNumbers, rule: byEvent}
	switch {
	case !counted:
		s.rule = allLeft
	case !apart && least == most:
		s = Share{Below: most}
	case most <= l.have[of]:
		s.rule = byContext
	}
	l.shares[of] = s
	return s
}

// isLeft reports whether an event within its source's share still needs counting.
func (l *leftover) isLeft(e *model.KeptEvent) bool {
	of := e.Place().EventSource
	rule := l.ShareOf(of).rule
	if rule == allLeft {
		return true
	}
	counted := func(i int) bool {
		from, told := l.parts[i].Sources[of]
		if l.NamesPath && !l.mounts[i].sight.Holds(e) {
			return false // the peer does not know the event's other paths
		}
		if !told || e.Severity < l.parts[i].least {
			return false
		}
		inRange := rule == byContext || e.Position.Number >= from
		return inRange && l.mounts[i].ownerOf(e.Context) == e.Origin
	}
	if best, there := l.best[e.Context]; there {
		return !counted(best)
	}
	for i := range l.mounts {
		if counted(i) {
			return false
		}
	}
	return true
}

// Sources returns the sources that were counted, each with its first counted number.
func (l *leftover) Sources(own, copies bool) map[model.EventSource]uint64 {
	all := map[model.EventSource]uint64{}
	add := func(of model.EventSource, first uint64) {
		if before, there := all[of]; !there || first < before {
			all[of] = first
		}
	}
	for of, first := range l.have {
		wanted := copies
		if of.Origin == l.Node.ID {
			wanted = own
		}
		if wanted {
			add(of, first)
		}
	}
	for i, m := range l.mounts {
		for of, first := range l.parts[i].Sources {
			if m.Owns(of.Origin) {
				add(of, first)
			}
		}
	}
	return all
}
