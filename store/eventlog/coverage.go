package eventlog

import (
	"database/sql"
	"math"
	"slices"

	"banyan/model"
)

// Piece is a range of events as received from another node. The range also covers the numbers that
// the sender left out as hidden or not severe enough, so they are not requested again.
type Piece struct {
	model.CountedRange
	Events []model.KeptEvent // in number order
}

// IDs of coverage sets. A severity is the set of numbers fetched from that severity upwards. An ID
// above numbersDropped is a choice: the numbers fetched through those filters.
const (
	numbersLost    = 0
	numbersDropped = int64(model.SeverityCritical) + 1
)

// coverage records what is known here about one source's event numbers.
type coverage struct {
	known      [numbersDropped + 1]numberSet
	chosen     map[int64]numberSet // covered event numbers, by filter choice
	damaged    numberSet           // numbers of damaged events; see Log.markDamaged
	unreadable numberSet           // the part of damaged that is in missing or unreadable segments
	changed    uint64              // Log.written at its last change
}

// sets visits all coverage sets.
func (c *coverage) sets(do func(setID int64, set numberSet)) {
	for setID, set := range c.known {
		do(int64(setID), set)
	}
	for setID, set := range c.chosen {
		do(setID, set)
	}
}

func (c *coverage) set(setID int64) numberSet {
	if setID > numbersDropped {
		return c.chosen[setID]
	}
	return c.known[setID]
}

func (c *coverage) put(setID int64, set numberSet) {
	switch {
	case setID <= numbersDropped:
		c.known[setID] = set
	case c.chosen == nil:
		c.chosen = map[int64]numberSet{setID: set}
	case len(set) == 0:
		delete(c.chosen, setID)
	default:
		c.chosen[setID] = set
	}
}

// from returns the numbers for which all events of at least a severity have arrived.
func (c *coverage) from(minSeverity model.Severity) (arrived numberSet) {
	for s := model.SeverityDebug; s <= min(max(minSeverity, model.SeverityDebug), model.SeverityCritical); s++ {
		arrived = arrived.with(c.known[s])
	}
	return arrived
}

// coverageKey identifies one set of one source.
type coverageKey struct {
	model.EventSource
	setID int64
}

// cover adds numbers to a set within a transaction. Readers see them after the commit.
func (w *segmentWriter) cover(of model.EventSource, setID int64, first, last uint64) error {
	key := coverageKey{of, setID}
	set, own := w.changedSets[key]
	if !own { // one copy for the transaction, which may add a thousand spans to thousands
		set = slices.Clone(w.coveredSet(key))
	}
	now, whole := set.addInPlace(first, last)
	w.changedSets[key] = now
	if err := w.session.Exec("DELETE FROM covered WHERE origin = ?1 AND ordinal = ?2 AND random = ?3 AND what = ?4 AND first > ?5 AND first <= ?6",
		of.Origin[:], int64(of.Epoch.Ordinal), int64(of.Epoch.Random), setID, whole.first, whole.last); err != nil {
		return err
	}
	return w.putCovered(key, whole)
}

func (w *segmentWriter) putCovered(key coverageKey, s span) error {
	return w.session.Exec(`INSERT INTO covered (origin, ordinal, random, what, first, last) VALUES (?1, ?2, ?3, ?4, ?5, ?6)
		ON CONFLICT (origin, ordinal, random, what, first) DO UPDATE SET last = excluded.last`,
		key.Origin[:], int64(key.Epoch.Ordinal), int64(key.Epoch.Random), key.setID, s.first, s.last)
}

// coveredSet returns a set as the transaction sees it.
func (w *segmentWriter) coveredSet(key coverageKey) numberSet {
	if set, fresh := w.changedSets[key]; fresh {
		return set
	}
	if c := w.covered[key.EventSource]; c != nil {
		return c.set(key.setID)
	}
	return nil
}

// has reports whether an event has already been stored.
func (w *segmentWriter) has(of model.EventSource, number uint64, severity model.Severity) bool {
	for setID := int64(model.SeverityDebug); setID <= int64(severity); setID++ {
		if w.coveredSet(coverageKey{of, setID}).has(number) {
			return true
		}
	}
	return false
}

// loadCovered reads a segment's coverage, newest epochs first, so that they are offered first.
func (w *segmentWriter) loadCovered() error {
	return w.session.Query(func(rows *sql.Rows) error {
		var key coverageKey
		var origin sql.RawBytes
		var ordinal, random int64
		var s span
		if err := rows.Scan(&origin, &ordinal, &random, &key.setID, &s.first, &s.last); err != nil {
			return err
		}
		if len(origin) != len(key.Origin) || key.setID < numbersLost {
			return model.Errorf(model.KindCorrupt, "a row that records which events were copied from other nodes is damaged")
		}
		copy(key.Origin[:], origin)
		key.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		c := w.covered[key.EventSource]
		if c == nil {
			c = &coverage{changed: uint64(len(w.covered)) + 1}
			w.covered[key.EventSource] = c
		}
		set, _ := c.set(key.setID).addInPlace(s.first, s.last)
		c.put(key.setID, set)
		return nil
	}, "SELECT origin, ordinal, random, what, first, last FROM covered ORDER BY ordinal DESC")
}

// publishCovered makes a committed transaction's coverage visible.
func (l *Log) publishCovered(w *segmentWriter) {
	l.covering.Lock()
	defer l.covering.Unlock()
	before, lost := l.written, false
	l.written++
	for key, set := range w.changedSets {
		lost = lost || key.setID == numbersLost || key.setID == numbersDropped
		c := w.covered[key.EventSource]
		if c == nil {
			c = &coverage{}
			w.covered[key.EventSource] = c
			l.trackEpoch(key.EventSource)
		}
		c.put(key.setID, set)
		if c.changed <= before { // keep changed unique per source, so that offers can be paged by it
			l.written++
			c.changed = l.written
		}
	}
	if lost {
		l.lostAt = l.written
	}
	clear(w.changedSets)
	l.publishCounted(w)
}

// has returns the numbers of a range for which all the events it asks for are here.
func (l *Log) has(of model.EventRange) (here numberSet) {
	if of.Origin == l.node {
		for _, r := range l.ownRanges() {
			if r.Epoch == of.Epoch && !r.Lost {
				here = append(here, span{r.First, r.Last})
			}
		}
		return here.within(of.First, of.Last)
	}
	l.covering.RLock()
	defer l.covering.RUnlock()
	if c := l.covered[of.EventSource]; c != nil {
		here = c.from(of.Least)
		if of.Choice != 0 {
			here = here.with(c.anyChosen())
		}
		here = here.without(c.known[numbersDropped]).without(c.damaged)
	}
	return here.within(of.First, of.Last)
}

// ownRanges returns this node's own numbers by epoch. Those in dropped or unreadable segments, and
// damaged ones, are marked as lost.
func (l *Log) ownRanges() []model.EventRange {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.segments) == 0 {
		return nil
	}
	gone := l.unreadableOwn().with(l.damaged)
	now := l.numbered.Load()
	if horizon := l.segments[0].begin.Number; horizon > 0 {
		gone, _ = gone.add(1, horizon)
	}

	chain := *l.chain.Load()
	var ranges []model.EventRange
	for i, begin := range chain {
		last := now
		if i+1 < len(chain) {
			last = chain[i+1].First - 1
		}
		source := model.EventSource{Origin: l.node, Epoch: begin.Epoch}
		for _, s := range gone.within(begin.First, last) {
			ranges = append(ranges, model.EventRange{EventSource: source, First: s.first, Last: s.last, Lost: true})
		}
		for _, s := range (numberSet{{1, now}}).within(begin.First, last).without(gone) {
			ranges = append(ranges, model.EventRange{EventSource: source, First: s.first, Last: s.last, Lost: false})
		}
	}
	return ranges
}

// Missing returns the parts of offers for which this log lacks events that wish selects. It leaves
// out the pieces in pending, which are about to be written, except that a lost piece does not hide
// a lost offer. For a lost offer, it returns the parts not already known to be lost.
func (l *Log) Missing(offers []model.CountedRange, wish Wish, pending []Piece) (missing []model.CountedRange) {
	l.covering.RLock()
	defer l.covering.RUnlock()
	for i := range offers {
		o := &offers[i]
		invalidRange := o.First == 0 || o.First > o.Last || o.Last == math.MaxUint64
		if o.Origin == l.node || invalidRange || l.tooOld(o.EventSource) {
			continue
		}
		minSeverity := max(wish.Least, o.Least)
		choice := wish.choice(o)
		left := numberSet{{o.First, o.Last}}
		if c := l.covered[o.EventSource]; c != nil {
			left = left.without(c.from(minSeverity)).without(c.chosen[int64(choice)])
			if len(c.chosen) > 0 {
				// For dropped numbers, it is no longer known which events were stored here.
				left = left.without(c.known[numbersDropped]).without(c.unreadable)
			}
			if o.Lost && len(c.known[numbersLost]) >= maxLost {
				continue
			}
			if o.Lost {
				// Numbers for which something did arrive are not lost.
				left = left.without(c.known[numbersLost]).without(c.from(model.SeverityCritical)).without(c.anyChosen())
			}
		}
		for i := range pending {
			if p := &pending[i]; p.EventSource == o.EventSource && (!p.Lost || !o.Lost) {
				left = left.without(numberSet{{p.First, p.Last}})
			}
		}
		for _, s := range left {
			m := subrange(o, s)
			m.Least, m.Choice = minSeverity, choice
			missing = append(missing, m)
		}
	}
	return missing
}

// subrange returns a part of a range, keeping the counts at the ends that the two share.
func subrange(of *model.CountedRange, s span) model.CountedRange {
	m := *of
	if m.First != s.first {
		m.First, m.Before = s.first, model.SeverityCounts{}
	}
	if m.Last != s.last {
		m.Last, m.Through = s.last, model.SeverityCounts{}
	}
	return m
}
