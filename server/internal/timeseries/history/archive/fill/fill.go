package fill

import (
	"cmp"
	"slices"
	"sort"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Reading is a reading that does not simply continue its series.
type Reading struct {
	codec.Point
	Hold  int64 // how long readings of its kind are valid
	Until int64 // it is known to hold until then, unless another follows
	Live  bool  // it was the live value until then, so the recorder will note its end
	Claim
}

// ValidUntil is the end of a reading that is not the live value. Nothing is known of the future.
func ValidUntil(at, hold, now int64) int64 { return max(min(at+hold, now+1), at+1) }

// Filling fits late readings into the stored points around them.
type Filling struct {
	Stored []codec.Point
	// Imported readings yield to every stored sample. A device's own readings also replace the marks
	// of its silence, and one whose time is taken by another value gets the next free millisecond.
	// Neither applies to a reading that corrects.
	Imported    bool
	Conflicting int
	Fresh       int // how many samples are not stored yet
	// PromptlyReplaced counts the samples that readings with Claim.Prompt have replaced.
	PromptlyReplaced int

	// Corrections need these.
	Type    model.Type
	Now     int64
	Earlier []codec.Correction // of the stored points, in order

	taken     map[int64]codec.Point // the samples by time, those that have been placed included
	sources   map[int64]model.Time  // of the readings that have been placed
	corrected map[int64]codec.Correction
}

// firm reports whether a stored point stays.
func (f *Filling) firm(p codec.Point) bool { return !p.Silent() || f.Imported && !p.IsGap() }

// Place returns the readings that have something to add, in order and with distinct times.
func (f *Filling) Place(readings []Reading) (placed []Reading) {
	taken := make(map[int64]codec.Point, len(readings))
	for _, p := range f.Stored {
		if !p.IsGap() && f.firm(p) {
			taken[p.Time] = p
		}
	}
	f.taken, f.sources = taken, map[int64]model.Time{}
	for _, r := range readings {
		if !f.correct(&r) {
			continue
		}
		other, clash := taken[r.Time]
		for clash && !other.SameAs(r.Point) && !f.Imported {
			r.Time++
			other, clash = taken[r.Time]
		}
		switch r.Until = max(r.Until, r.Time+1); {
		case !clash && r.IsGap():
			placed = append(placed, r)
		case !clash, r.Live: // a repeat that is the live value still ends a silence
			if taken[r.Time], placed = r.Point, append(placed, r); !clash {
				f.Fresh++
			}
		case !other.SameAs(r.Point) && !r.IsGap():
			f.Conflicting++
		}
	}
	rank := func(r Reading) int64 { // of several at one time, the first is kept
		if r.IsGap() {
			return 0
		}
		return -r.Until
	}
	slices.SortStableFunc(placed, func(a, b Reading) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(rank(a), rank(b))) })
	return slices.CompactFunc(placed, func(a, b Reading) bool { return a.Time == b.Time })
}

// Fill returns an addition for placed readings. Each is followed by a gap where its validity ends,
// and preceded by the stored sample before it if only a short silence lies between them.
func (f *Filling) Fill(readings []Reading) (points []codec.Point, through int64) {
	emit := func(p codec.Point) {
		if n := len(points); n > 0 && points[n-1].Time >= p.Time {
			if points[n-1].Time == p.Time && !p.IsGap() {
				points[n-1] = p
			}
			return
		}
		points = append(points, p)
	}
	for i, r := range readings {
		at := sort.Search(len(f.Stored), func(j int) bool { return f.Stored[j].Time >= r.Time })
		before := at - 1
		for before >= 0 && !f.firm(f.Stored[before]) {
			before--
		}
		if before >= 0 && before < at-1 && !r.IsGap() {
			if q := f.Stored[before]; !q.IsGap() && !q.Silent() && r.Time-q.Time <= r.Hold {
				emit(q)
			}
		}
		emit(r.Point)
		through = r.Until
		end, ends := f.endOf(&r, f.Stored[at:])
		continued := i+1 < len(readings) && readings[i+1].Time <= end
		if ends && !r.IsGap() && !continued {
			emit(codec.Point{Time: end, Code: codec.GapNoData})
			through = end
		}
	}
	return points, through
}

// endOf returns when a reading stops holding. If that is the time of a stored point, the gap that
// fill puts there only delimits the addition, since the stored point wins.
func (f *Filling) endOf(r *Reading, after []codec.Point) (end int64, ends bool) {
	for _, p := range after {
		switch {
		case p.Time == r.Time:
		case p.Time <= r.Until && f.firm(p), p.Time >= r.Until && r.Live:
			return p.Time, true
		case p.Time == r.Until && p.Code == codec.GapNoData:
			return r.Until + 1, true // a merge would take the two gaps for the ends of each other's samples
		case p.Time >= r.Until:
			return r.Until, true
		}
	}
	return r.Until, !r.Live
}

// HiddenBy returns the times of the stored marks of silence that an addition contradicts.
func HiddenBy(points []codec.Point, through int64, stored []codec.Point) (times []int64) {
	for _, p := range stored {
		i := sort.Search(len(points), func(i int) bool { return points[i].Time > p.Time }) - 1
		if i < 0 || p.Time >= through || points[i].IsGap() {
			continue
		}
		holder := points[i]
		replacesGap := p.IsGap() && holder.Time == p.Time
		coversSilence := p.Silent() && !holder.Silent()
		if replacesGap || coversSilence {
			times = append(times, p.Time)
		}
	}
	return times
}
