package search

import (
	"context"
	"errors"
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// leftover selects the local copies that no queried node has counted. A node that answered over a
// mount has counted what the caller may see below it, from some number of each source and from some
// severity upwards. That leaves copies from nodes that did not answer, of contexts mounted
// elsewhere, of older events, and of what is no longer exported.
type leftover struct {
	*Census
	mounts      []*Mount
	parts       []CountedPart                // by mount
	firstStored map[model.EventSource]uint64 // lowest event number stored here

	best   map[model.ContextID]int // for each counted context, the mount whose count is used
	shares map[model.EventSource]Share
}

// Leftover works out which local copies remain to be counted, given the peers' answers.
func (c *Census) Leftover(mounts []*Mount, parts []CountedPart) *leftover {
	l := &leftover{Census: c, mounts: mounts, parts: parts, firstStored: c.Log.Kept.Sources(), best: map[model.ContextID]int{}, shares: map[model.EventSource]Share{}}
	for source := range l.firstStored {
		l.ShareOf(source) // now, because the tree must not be called during a log scan
	}
	return l
}

// Share says which events of a source remain to be counted.
type Share struct {
	Below uint64 // only numbers below this
	rule  shareRule
}

// shareRule says how to decide which events of a Share remain to be counted.
type shareRule int

const (
	allLeft   shareRule = iota // count all of them
	byContext                  // count the events of contexts and severities that no peer counted
	byEvent                    // the event number matters too, so events cannot be counted in bulk
)

// mergePeers merges the peers' counts. If a context is reachable over several mounts, the highest
// count is used.
func (l *leftover) mergePeers(all *Tally) {
	highest := map[model.ContextID]uint64{}
	for i := range l.parts {
		byContextID := map[model.ContextID]uint64{}
		for class, count := range l.parts[i].Counts {
			byContextID[class.Context] += count
		}
		for context, count := range byContextID {
			if count > highest[context] {
				highest[context], l.best[context] = count, i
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
func (l *leftover) Count(ctx context.Context, all *Tally) (scanned bool, err error) {
	var found Tally
	for _, inBulk := range []bool{true, false} {
		if !inBulk && !slices.ContainsFunc(slices.Collect(maps.Values(l.shares)), func(s Share) bool { return s.rule == byEvent }) {
			break
		}
		p := l.Here(ctx, eventlog.Scan{Alike: inBulk, Search: eventlog.Search{Wanted: l.isLeft}, Numbers: func(of model.EventSource) uint64 {
			if s := l.ShareOf(of); (s.rule != byEvent) == inBulk {
				return s.Below
			}
			return 0
		}})
		found.merge(&p.Tally)
		scanned = scanned || p.Looked
		err = errors.Join(err, p.Err)
	}
	if err != nil {
		return false, err
	}
	all.merge(&found)
	return scanned, nil
}

// ShareOf returns what remains of a source. Usually all mounts that carry it agree, and no event
// needs checking.
func (l *leftover) ShareOf(source model.EventSource) Share {
	if s, known := l.shares[source]; known || eventrecorder.IsOf(source.Origin, l.Node.ID) {
		return s
	}
	lowest := uint64(eventlog.AllNumbers)
	highest := uint64(0)
	counted := false
	differs := false
	for i, m := range l.mounts {
		if from, known := l.parts[i].Sources[source]; known {
			lowest = min(lowest, from)
			highest = max(highest, from)
			counted = true
			differs = differs || l.parts[i].least > max(l.Least, model.SeverityDebug)
		} else if m.Owns(source.Origin) {
			differs = true
		}
	}
	s := Share{Below: eventlog.AllNumbers, rule: byEvent}
	switch {
	case !counted:
		s.rule = allLeft
	case !differs && lowest == highest:
		s = Share{Below: highest}
	case highest <= l.firstStored[source]:
		s.rule = byContext
	}
	l.shares[source] = s
	return s
}

// isLeft reports whether an event within its source's share still needs counting.
func (l *leftover) isLeft(e *model.KeptEvent) bool {
	source := e.Place().EventSource
	rule := l.ShareOf(source).rule
	if rule == allLeft {
		return true
	}
	counted := func(i int) bool {
		from, known := l.parts[i].Sources[source]
		if l.NamesPath && !l.mounts[i].sight.Holds(e) {
			return false // the peer does not know the event's other paths
		}
		if !known || e.Severity < l.parts[i].least {
			return false
		}
		inRange := rule == byContext || e.Position.Number >= from
		return inRange && l.mounts[i].ownerOf(e.Context) == e.Origin
	}
	if best, exists := l.best[e.Context]; exists {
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
	add := func(source model.EventSource, first uint64) {
		if before, exists := all[source]; !exists || first < before {
			all[source] = first
		}
	}
	for source, first := range l.firstStored {
		wanted := copies
		if source.Origin == l.Node.ID {
			wanted = own
		}
		if wanted {
			add(source, first)
		}
	}
	for i, m := range l.mounts {
		for source, first := range l.parts[i].Sources {
			if m.Owns(source.Origin) {
				add(source, first)
			}
		}
	}
	return all
}
