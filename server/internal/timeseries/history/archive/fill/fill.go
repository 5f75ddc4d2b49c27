package fill

import (
	"cmp"
	"slices"
	"sort"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Reading is a late reading: one that cannot simply be appended to its series.
type Reading struct {
	codec.Point
	Hold  int64 // how long readings of its kind are valid
	Until int64 // it is known to hold until then, unless another follows
	Live  bool  // it was the live value until then, so the recorder will record its end
	Claim
}

// ValidUntil returns when a reading that is not the live value stops holding: after hold, but no
// later than just after now.
func ValidUntil(at, hold, now int64) int64 { return max(min(at+hold, now+1), at+1) }

// Filling fits late readings into the stored points around them.
type Filling struct {
	Stored []codec.Point
	// Imported readings never replace a stored sample. A device's own readings also replace marks of
	// silence, and get the next free millisecond if another value has their time. Neither rule applies
	// to a reading that corrects.
	Imported    bool
	Conflicting int // how many readings were skipped because another sample has their time
	Fresh       int // how many samples are not stored yet
	// PromptlyReplaced counts the samples that readings with Claim.Prompt have replaced.
	PromptlyReplaced int
	// SharedFrom and SharedUntil span the times at which a good reading was placed beside another; 0 if none was.
	SharedFrom, SharedUntil int64

	// Corrections need these.
	Type    model.Type
	Now     int64
	Earlier []codec.Correction // of the stored points, in order

	taken     map[int64]codec.Point // the samples by time, including those that have been placed
	sources   map[int64]model.Time  // the source times of the readings that have been placed
	corrected map[int64]codec.Correction
}

// survives reports whether a stored point stays when a late reading covers its time.
func (f *Filling) survives(p codec.Point) bool { return !p.Silent() || f.Imported && !p.IsGap() }

// Place returns the readings that have something to add, in order and with distinct times.
func (f *Filling) Place(readings []Reading) (placed []Reading) {
	taken := make(map[int64]codec.Point, len(readings))
	for _, p := range f.Stored {
		if !p.IsGap() && f.survives(p) {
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
			if r.Good() && other.Good() {
				f.SharedFrom, f.SharedUntil = min(r.Time, cmp.Or(f.SharedFrom, r.Time)), max(r.Time+1, f.SharedUntil)
			}
			r.Time++
			other, clash = taken[r.Time]
		}
		switch r.Until = max(r.Until, r.Time+1); {
		case !clash && r.IsGap():
			placed = append(placed, r)
		case !clash, r.Live: // a repeat that is the live value still ends a silence
			taken[r.Time] = r.Point
			placed = append(placed, r)
			if !clash {
				f.Fresh++
			}
		case !other.SameAs(r.Point) && !r.IsGap():
			f.Conflicting++
		}
	}

	if len(readings) > 0 {
		placed = append(placed, f.resumed(readings[len(readings)-1])...)
	}

	rank := func(r Reading) int64 { // of several with the same time, the lowest rank is kept
		if r.IsGap() {
			return 0
		}
		return -r.Until
	}
	slices.SortStableFunc(placed, func(a, b Reading) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(rank(a), rank(b))) })
	return slices.CompactFunc(placed, func(a, b Reading) bool { return a.Time == b.Time })
}

// Fill returns the points to insert for placed readings, and the time until which they are complete.
// Each reading is followed by a gap where its validity ends. If only a short silence separates it
// from the previous stored sample, that sample is included too, which removes the silence.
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
		for before >= 0 && !f.survives(f.Stored[before]) {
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
// Fill puts there only delimits the addition, since the stored point wins.
func (f *Filling) endOf(r *Reading, after []codec.Point) (end int64, ends bool) {
	for _, p := range after {
		switch {
		case p.Time == r.Time:
		case p.Time <= r.Until && f.survives(p), p.Time >= r.Until && r.Live:
			return p.Time, true
		case p.Time == r.Until && p.Code == codec.GapNoData:
			return r.Until + 1, true // a merge would mistake the two gaps for the ends of each other's samples
		case p.Time >= r.Until:
			return r.Until, true
		}
	}
	return r.Until, !r.Live
}

// HiddenBy returns the times of the stored marks of silence that the points of an addition replace.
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
