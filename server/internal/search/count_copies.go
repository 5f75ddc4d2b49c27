package search

import (
	"context"
	"errors"
	"maps"
	"slices"

	"banyan/model"
	"banyan/store"
)

// leftover are the copies here that nobody has counted who was asked. Who answered over a mount has counted what whoever asks may see below it, from some number of each
// source on, and from some severity on: of nodes that did not answer, of contexts that lie elsewhere, of what is older, and of what is not shown any more, the copies are left.
type leftover struct {
	*Census
	mounts []*Mount
	parts  []CountedPart                // by mount
	have   map[model.EventSource]uint64 // the least number here

	best   map[model.ContextID]int // the mount that counts for a context, where something was counted of it
	shares map[model.EventSource]Share
}

func (c *Census) Leftover(mounts []*Mount, parts []CountedPart) *leftover {
	l := &leftover{Census: c, mounts: mounts, parts: parts, have: c.Log.Kept.Sources(), best: map[model.ContextID]int{}, shares: map[model.EventSource]Share{}}
	for of := range l.have {
		l.ShareOf(of) // the tree may be asked now, and not while the log is gone through
	}
	return l
}

// Share says which events of a source are left.
type Share struct {
	Below uint64 // of those with numbers below this
	rule  shareRule
}

type shareRule int

const (
	allLeft   shareRule = iota
	byContext           // those of contexts and severities for which nobody answered
	byEvent             // it depends on the number, too: they cannot be counted together
)

// join takes over what others have counted. Where there are several ways to a context, that one counts on which most was told of it.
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

// Count counts what is left: together what can be, and then event by event. Where there is no time for all of it none counts, so that whoever asked this node can count what they
// have of it.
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

// ShareOf is what is left of a source. Mostly all who could know of it say the same, and nothing has to be looked at.
func (l *leftover) ShareOf(of model.EventSource) Share {
	if s, known := l.shares[of]; known || of.Origin == l.Node.ID {
		return s
	}
	least, most, counted, apart := uint64(store.AllNumbers), uint64(0), false, false
	for i, m := range l.mounts {
		if from, told := l.parts[i].Sources[of]; told {
			least, most, counted = min(least, from), max(most, from), true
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

// isLeft reports whether an event is left that its share does not exclude.
func (l *leftover) isLeft(e *model.KeptEvent) bool {
	of := e.Place().EventSource
	rule := l.ShareOf(of).rule
	if rule == allLeft {
		return true
	}
	counted := func(i int) bool {
		from, told := l.parts[i].Sources[of]
		if l.NamesPath && !l.mounts[i].sight.Holds(e) {
			return false // that it lies elsewhere, too, is not known there
		}
		return told && e.Severity >= l.parts[i].least && (rule == byContext || e.Position.Number >= from) && l.mounts[i].ownerOf(e.Context) == e.Origin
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

// Sources are those of which events are counted now, each with the number from which on.
func (l *leftover) Sources(own, copies bool) map[model.EventSource]uint64 {
	all := map[model.EventSource]uint64{}
	add := func(of model.EventSource, first uint64) {
		if before, there := all[of]; !there || first < before {
			all[of] = first
		}
	}
	for of, first := range l.have {
		if isOwn := of.Origin == l.Node.ID; isOwn && own || !isOwn && copies {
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
