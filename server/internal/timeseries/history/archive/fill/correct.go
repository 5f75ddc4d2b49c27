package fill

import (
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Claim says how a reading treats a stored sample with the same time. With the zero value, both are kept.
type Claim struct {
	Corrects bool // the reading replaces the sample
	// Yields is also set if the stored sample is to stay, as when the message has no usable value.
	Yields bool
	// Redelivered is set if its message may have been accepted before, and corrected since.
	Redelivered bool
	// Prompt is set if a sample with the same time has arrived only seconds earlier.
	Prompt bool
	// Adds is also set if that sample stays, and the reading is stored beside it unless it is a repeat.
	Adds bool
	// Source is its exact time. Readings within one millisecond are distinct if that differs.
	Source model.Time
	// Nth is how many earlier readings of the variable in the same message have this time. Of is how
	// many records of the message have it.
	Nth, Of int32
}

// correct lets a reading replace the stored sample that it corrects, if there is one. Place then
// treats the reading as a repeat. It returns false if the reading is to be dropped.
func (f *Filling) correct(r *Reading) bool {
	if !r.Corrects || r.IsGap() {
		return true
	}
	if stored, clash := f.taken[r.Time]; clash && r.Yields {
		measured := r.Good()
		r.Point = stored
		return measured
	}
	at, found := f.target(r)
	f.sources[r.Time] = r.Source
	if !found {
		return true
	}

	own := r.Time
	r.Time = at
	old, last := f.taken[at], f.lastCorrection(at)
	switch {
	case old.SameAs(r.Point):
	case r.Redelivered && last.Replaced(r.Point, f.Type):
		r.Point = old
	case r.Adds:
		r.Time = own
	default:
		if f.corrected == nil {
			f.corrected = map[int64]codec.Correction{}
		}
		f.corrected[at] = last.Next(old, r.Point, f.Type, f.Now)
		f.taken[at] = r.Point
		if r.Prompt {
			f.PromptlyReplaced++
		}
	}
	return true
}

// resumed returns the points that make a live value hold again, if it repeats a sample that others
// with the same time have followed, as for a door that opens, closes and opens. The mark keeps the
// repeat out of sums.
func (f *Filling) resumed(r Reading) []Reading {
	if !r.Adds || !r.Live || r.Redelivered || r.Yields || !r.Good() {
		return nil
	}
	var last codec.Point
	for p, more := f.taken[r.Time]; more; p, more = f.taken[p.Time+1] {
		last = p
	}
	if last.SameAs(r.Point) {
		return nil
	}

	mark := r
	mark.Code = codec.CodeRepeat
	mark.Time = last.Time + 1
	r.Time = last.Time + 2
	r.Until = max(r.Until, r.Time+1)
	mark.Until = r.Until
	f.Fresh += 2
	return []Reading{mark, r}
}

// target returns the time of the sample that a reading corrects. Distinct readings with the same time
// are stored a millisecond apart, so a neighbor at that distance can make the target ambiguous.
func (f *Filling) target(r *Reading) (at int64, found bool) {
	_, clash := f.taken[r.Time]
	_, follows := f.taken[r.Time-1]
	_, followed := f.taken[r.Time+1]
	source, placed := f.sources[r.Time]

	switch {
	case !clash:
		return 0, false
	case f.Imported: // of two imported rows with the same time, the first wins
		return r.Time, !placed
	case follows, placed && source != r.Source:
		return 0, false
	case !followed:
		return r.Time, r.Nth == 0
	}
	return r.Time + int64(r.Nth), r.Nth < r.Of && f.storedTogether(r.Time) == int(r.Of)
}

// storedTogether counts the stored samples at consecutive milliseconds, starting at a time.
func (f *Filling) storedTogether(at int64) (n int) {
	for _, p := range f.Stored[codec.FirstFrom(f.Stored, at):] {
		if p.Time != at+int64(n) || p.IsGap() || p.Silent() {
			break
		}
		n++
	}
	return n
}

func (f *Filling) lastCorrection(at int64) codec.Correction {
	if c, made := f.corrected[at]; made {
		return c
	}
	if i := codec.FirstFrom(f.Earlier, at); i < len(f.Earlier) && f.Earlier[i].Time == at {
		return f.Earlier[i]
	}
	return codec.Correction{}
}

// Corrections returns the corrections that Place has made, in order, and their samples. Each sample
// holds for as long as the one that it replaces.
func (f *Filling) Corrections() (points []codec.Point, corrections []codec.Correction) {
	for _, at := range slices.Sorted(maps.Keys(f.corrected)) {
		points = append(points, f.taken[at])
		corrections = append(corrections, f.corrected[at])
	}
	return points, corrections
}
