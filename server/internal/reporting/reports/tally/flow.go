package tally

import (
	"math"
	"slices"
	"sort"
	"time"
)

// flowBatch is how many runs a Flow adds to its steps at a time. It learns the readings' cadence
// from up to twice as many.
const flowBatch = 4096

// Run summarises consecutive good readings: a rollup, or a single reading.
type Run struct {
	First, Last Reading
	Count       int64
	Sum         float64
	Increase    float64 // from First to Last, if each fall is a restart from 0
	Integral    float64 // from First to Last, of the value over hours
	Interrupted bool    // there may be a time without a good value between First and Last
	Doubts      Doubts

	ended   time.Time // when Last ceased to be valid; zero if it held until the next run
	expired bool      // it ended by age, not by a failure
}

func (r *Run) span() Period { return Period{r.First.At, r.Last.At} }

// Flow adds up the consumption of a meter whose readings all contribute to it (see Type.IsFlow). It
// takes any number of readings in constant memory, and marks each step that lacks one. To book an
// amount means to add it to the steps that its time overlaps.
type Flow struct {
	Declaration
	Steps []Period // without time between them

	runs  []Run // the first has been booked, once usage is set
	usage []Usage
	cadence
}

// Reading adds a good reading.
func (f *Flow) Reading(at time.Time, value float64) {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		f.Gap(at)
		return
	}
	f.Add(Run{First: Reading{at, value}, Last: Reading{at, value}, Count: 1, Sum: value})
}

// Add adds a run. One that is not after the previous one is ignored.
func (f *Flow) Add(r Run) {
	if n := len(f.runs); n > 0 && !r.First.At.After(f.runs[n-1].Last.At) {
		return
	}
	if f.runs = append(f.runs, r); len(f.runs) == 2*flowBatch {
		f.bookRuns(flowBatch)
	}
}

// Gap records a failure: nothing is known from a time until the next reading.
func (f *Flow) Gap(at time.Time) { f.end(at, false) }

// Expire records that the last reading's validity has run out. If the next reading is on time, that
// does not count as a gap.
func (f *Flow) Expire(at time.Time) { f.end(at, true) }

func (f *Flow) end(at time.Time, expired bool) {
	if len(f.runs) == 0 {
		return
	}
	if last := &f.runs[len(f.runs)-1]; last.ended.IsZero() && !at.Before(last.Last.At) {
		last.ended = at
		last.expired = expired
	}
}

// Usage returns the consumption of each step. Call it once, after Gap at the time where the data ends.
func (f *Flow) Usage() []Usage {
	if len(f.runs) == 0 {
		f.usage = make([]Usage, len(f.Steps))
	} else {
		f.bookRuns(len(f.runs) - 1)
		f.bookAfter(&f.runs[0], f.Steps[len(f.Steps)-1].Until)
	}

	const summingError = 100 // a long sum loses two more digits than a difference
	for i := range f.usage {
		u := &f.usage[i]
		u.Length = f.Steps[i].Length()
		u.Amount = rounded(u.Amount, u.Amount*summingError)
		if u.Covered < u.Length {
			u.Doubts |= Partial
		}
	}
	return f.usage
}

// bookRuns books the runs up to an index, and forgets those before it.
func (f *Flow) bookRuns(last int) {
	f.cadence = f.learnCadence()
	if f.usage == nil {
		f.usage = make([]Usage, len(f.Steps))
		f.bookBefore(&f.runs[0])
		f.bookWithin(&f.runs[0])
	}

	for i := 1; i <= last; i++ {
		switch a, b := &f.runs[i-1], &f.runs[i]; f.Type {
		case Session:
			f.bookSession(a, b, &f.runs[max(i-2, 0)])
		case Power:
			f.bookPower(a, b)
		default:
			f.bookInterval(a, b)
		}
		f.bookWithin(&f.runs[i])
	}
	f.runs = slices.Delete(f.runs, 0, last)
}

// book spreads an amount evenly over a period. Each step that it overlaps gets doubts, and a step
// that gets only a share of the amount also gets ifCut.
func (f *Flow) book(period Period, amount float64, doubts, ifCut Doubts) {
	if snapped := (Period{f.snap(period.From), f.snap(period.Until)}); snapped.Length() > 0 {
		period = snapped
	}
	if period.Length() <= 0 {
		return
	}

	for i, overlap := range overlaps(f.Steps, period) {
		u := &f.usage[i]
		u.Amount += amount * (float64(overlap) / float64(period.Length()))
		u.Covered = min(u.Covered+overlap, f.Steps[i].Length())
		u.Doubts |= doubts
		if overlap < period.Length() {
			u.Doubts |= ifCut
		}
	}
}

// snap moves the time of a reading to a step boundary, if one is near enough.
func (f *Flow) snap(at time.Time) time.Time {
	i := sort.Search(len(f.Steps)-1, func(i int) bool { return f.Steps[i].Until.After(at) })
	for _, boundary := range [...]time.Time{f.Steps[i].From, f.Steps[i].Until} {
		if at.Sub(boundary).Abs() < f.near {
			return boundary
		}
	}
	return at
}
