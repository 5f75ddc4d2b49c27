// Package runs tracks which parts of a cluster's history a member has, and derives the holes
// between them. It does no I/O, and knows nothing of series: package archive stores and copies them.
package runs

import (
	"cmp"
	"slices"
	"sort"
)

// Run is what one leader recorded in one term, as far as a member has it. A run is a sequence of
// frames, numbered from 1. Times are Unix milliseconds by the clock of that leader.
type Run struct {
	ID    int64
	Start int64
	End   int64 // when the last frame that the member has was cut
	Have  int64 // the number of that frame
	Known int64 // the highest number that any member is known to have
	// Closed says that the leader has stopped, so that Known is final.
	Closed bool
	// Earlier marks history that a member stored before replication began, as a single node or under
	// an older release. It counts as one frame that no log has, and its gaps are stored in its series.
	Earlier bool
	Own     bool // this member recorded it
}

// List is in the order of Start. Its methods return changed copies.
type List []Run

// Find returns the run of an ID, or a run without frames.
func (l List) Find(id int64) (Run, bool) {
	for _, v := range slices.Backward(l) { // nearly always the last
		if v.ID == id {
			return v, true
		}
	}
	return Run{ID: id}, false
}

// With adds or replaces runs.
func (l List) With(runs ...Run) List {
	if len(runs) == 0 {
		return l
	}
	replaced := List(runs).byID()
	l = append(slices.DeleteFunc(slices.Clone(l), func(r Run) bool { return replaced[r.ID].ID == r.ID }), runs...)
	slices.SortFunc(l, func(a, b Run) int { return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.ID, b.ID)) })
	return l
}

func (l List) byID() map[int64]Run {
	all := make(map[int64]Run, len(l))
	for _, r := range l {
		all[r.ID] = r
	}
	return all
}

// IsNewest reports whether no run began after this one.
func (l List) IsNewest(id int64) bool { return len(l) > 0 && l[len(l)-1].ID == id }

// Learn returns the runs about which another member's list says something new.
func (l List) Learn(theirs List) (changed []Run) {
	mine := l.byID()
	for _, t := range theirs {
		before, known := mine[t.ID]
		r := before
		if !known {
			r = Run{ID: t.ID, Start: t.Start, End: t.Start, Earlier: t.Earlier}
		}
		r.Known, r.Closed = max(r.Known, t.Known), r.Closed || t.Closed
		if r != before {
			changed = append(changed, r)
		}
	}
	return changed
}

// Reach returns the runs that change when this member has replicated as far as reached says, and has
// learnt what another member's list, theirs, says.
func (l List) Reach(reached, theirs List) (changed []Run) {
	after := l.With(l.Learn(theirs)...)
	for _, lack := range after.Lacks(reached) {
		r := lack.Has
		r.Have = lack.Offered.Have
		r.End = lack.Offered.End
		r.Known = max(r.Known, lack.Offered.Have)
		after = after.With(r)
	}
	before := l.byID()
	return slices.DeleteFunc(slices.Clone(after), func(r Run) bool { return r == before[r.ID] })
}

// Lack is a run of which this member has fewer frames than another.
type Lack struct{ Has, Offered Run }

// Lacks lists what another member has and this one does not.
func (l List) Lacks(theirs List) (lacks []Lack) {
	mine := l.byID()
	for _, t := range theirs {
		r, known := mine[t.ID]
		if !known {
			r = Run{ID: t.ID, Start: t.Start, End: t.Start}
		}
		if t.Have > r.Have {
			lacks = append(lacks, Lack{r, t})
		}
	}
	return lacks
}

// Behind returns how many milliseconds of another member's history this one lacks, and whether it
// also lacks history from before replication began.
func (l List) Behind(theirs List) (millis int64, earlier bool) {
	for _, lack := range l.Lacks(theirs) {
		if lack.Offered.Earlier {
			earlier = true
		} else {
			millis += max(0, lack.Offered.End-lack.Has.End)
		}
	}
	return millis, earlier
}

// Hole is a time for which a member has no run.
type Hole struct {
	From, Until int64
	// Lacking says that another member has, or may have, samples of that time.
	Lacking bool
	// Final says that nothing was recorded: the run before it is closed and complete.
	Final bool
}

// Holes returns the holes before the newest run, in order. If unheard is set, there is a member
// that has never said what it has.
func (l List) Holes(unheard bool) (holes []Hole) {
	earlier := unheard || slices.ContainsFunc(l, func(r Run) bool { return r.Earlier && r.Have < r.Known })
	var before Run
	for _, r := range l {
		if r.Earlier {
			continue
		}
		hole := Hole{From: before.End + 1, Until: r.Start, Lacking: before.Have < before.Known}
		if before.ID == 0 {
			hole.Lacking = earlier
		}
		hole.Final = before.Closed && !hole.Lacking && !earlier
		followsHistory := before.ID != 0 || earlier
		if hole.From < hole.Until && followsHistory {
			holes = append(holes, hole)
		}
		if r.End >= before.End {
			before = r
		}
	}
	return holes
}

// Between returns the holes that overlap [from, until).
func Between(holes []Hole, from, until int64) []Hole {
	holes = holes[sort.Search(len(holes), func(i int) bool { return holes[i].Until > from }):]
	return holes[:sort.Search(len(holes), func(i int) bool { return holes[i].From >= until })]
}
