// Package liveness decides whether a value has been bad or silent for longer than is normal for it.
//
// It is pure: the caller says how much time has passed, and what it saw meanwhile. Time in which the
// node was not running therefore never counts. The JSON form of a Value is stored, so fields may be
// added but not renamed.
package liveness

import (
	"slices"
	"time"
)

const (
	day = 24 * time.Hour
	// LearningTime is how long a rhythm is observed before its pauses count as known. It includes a weekend.
	LearningTime = 7 * day
	// earlySilence is for how long a steady value may be silent during LearningTime, unless it has missed
	// fewer than earlyPeriods. It is longer than a night, and shorter than a day.
	earlySilence = 20 * time.Hour
	earlyPeriods = 3
	// memoryDays is for how long a pause is remembered: three weekends.
	memoryDays = 22
	// trustDays is how long a pause seen during LearningTime counts as normal without recurring. A
	// weekly pause recurs within that time.
	trustDays = 9
	// minPause is the shortest pause that is remembered.
	minPause = time.Minute

	// MinSilence is the shortest silence that counts, however fast the rhythm is.
	MinSilence = 10 * time.Minute
	// silentPeriods is how many periods of its rhythm a value may miss.
	silentPeriods = 5
)

// State is what is seen of a value.
type State uint8

// The states.
const (
	Unobserved State = iota // nothing can be said, for example because its device is starting
	Alive                   // it can be judged
	Waiting                 // a pushed value is stale until its next report
	Broken                  // it is bad or gone
)

// Value is what has been learned of one value.
type Value struct {
	// WasGood is false for a value that was never good, or whose loss a user has accepted.
	WasGood bool          `json:"was_good,omitempty"`
	Age     time.Duration `json:"age,omitempty"` // for how long it has been followed
	Bad     Episode       `json:"bad,omitzero"`
	Silence Episode       `json:"silence,omitzero"`
	Rhythm  *Rhythm       `json:"rhythm,omitempty"` // nil unless its device pushes it
}

// Episode holds the current pause of one kind (bad or silent), and the earlier ones.
type Episode struct {
	Length  time.Duration `json:"length,omitempty"`
	Earlier []Pause       `json:"earlier,omitempty"` // the longest of each day, oldest first
}

// Pause is an episode that has ended.
type Pause struct {
	Day    int           `json:"day"` // of the value's age
	Length time.Duration `json:"length"`
	// Learning marks a pause of the LearningTime, which is normal for trustDays without having recurred.
	Learning bool `json:"learning,omitempty"`
}

func (v *Value) today() int { return int(v.Age / day) }

// Pass applies a time that the value has spent in a state.
func (v *Value) Pass(d time.Duration, s State) {
	v.Age += d
	switch {
	case s == Unobserved:
		return
	case s == Broken && v.WasGood:
		v.Bad.Length += d
	case s == Alive:
		v.Bad.end(Pause{Day: v.today()})
		v.WasGood = v.WasGood || v.Rhythm == nil // a pushed value stays good after its sender has died
	}

	if v.Rhythm != nil && v.WasGood {
		v.Rhythm.Watched = min(v.Rhythm.Watched+d, LearningTime)
		if s != Broken {
			v.Silence.Length += d
		}
	}
}

// Report applies a new good reading of a pushed value. unchanged means that it repeats the one before.
func (v *Value) Report(unchanged bool) {
	r := v.Rhythm
	if v.WasGood {
		r.add(v.Silence.Length, unchanged)
	}
	v.WasGood = true
	v.Silence.end(Pause{Day: v.today(), Learning: !r.Learned})

	// Only a report ends the learning, so that a pause that spans the end of LearningTime is
	// measured in full.
	r.Learned = r.Watched >= LearningTime
}

// Accept declares that the value is gone for good. It is judged again once it has been good.
func (v *Value) Accept() {
	v.WasGood = false
	v.Bad.Length = 0
	v.Silence.Length = 0
}

// AllowedBad returns for how long the value may be bad, which is at least grace.
func (v *Value) AllowedBad(grace time.Duration) time.Duration {
	return max(grace, v.Bad.normal(v.today(), false))
}

// AllowedSilence returns for how long a pushed value may be silent, or 0 if no silence is unusual.
// expiry is the time within which a user expects each report, or 0.
func (v *Value) AllowedSilence(expiry time.Duration) time.Duration {
	if expiry > 0 {
		return max(expiry, v.Silence.normal(v.today(), false))
	}

	switch period := v.Rhythm.Period(); {
	case period == 0:
		return 0
	case !v.Rhythm.Learned:
		return v.allowedWhileLearning(period)
	default:
		return v.usualSilence(period)
	}
}

func (v *Value) allowedWhileLearning(period time.Duration) time.Duration {
	// A sensor that rests each night may well rest at the weekend.
	keepsHours := v.Silence.normal(v.today(), false) > max(shortestNight, silentPeriods*period)
	if keepsHours || v.Rhythm.SteadyPeriod() == 0 {
		return max(LearningTime, silentPeriods*period)
	}
	return max(earlySilence, earlyPeriods*period, v.Silence.normal(v.today(), true))
}

func (v *Value) usualSilence(period time.Duration) time.Duration {
	return max(MinSilence, silentPeriods*period, v.Silence.normal(v.today(), true))
}

// IsOverdue reports whether a pushed value has reported steadily, and is now silent for longer than it
// has been before. Unlike AllowedSilence it does not wait for LearningTime, because it wakes nobody.
func (v *Value) IsOverdue() bool {
	if v.Silence.Length < MinSilence {
		return false
	}
	period := v.Rhythm.SteadyPeriod()
	return period > 0 && v.Silence.Length >= min(v.usualSilence(period), v.AllowedSilence(0))
}

// KnowsRhythm reports whether silence can be judged by a rhythm. It is false while a long pause,
// which may have been an outage, has not yet shown whether it recurs.
func (v *Value) KnowsRhythm() bool {
	if v.Rhythm == nil || !v.Rhythm.Learned || v.Rhythm.Period() == 0 {
		return false
	}
	proven := max(MinSilence, silentPeriods*v.Rhythm.Period(), v.Silence.normal(v.today(), false))
	return v.AllowedSilence(0) <= 2*proven
}

// HasPauses reports whether any bad episode is still remembered.
func (v *Value) HasPauses() bool {
	return slices.ContainsFunc(v.Bad.Earlier, func(p Pause) bool { return p.Day > v.today()-memoryDays })
}

// end remembers the present pause, if there is one.
func (e *Episode) end(p Pause) {
	p.Length = e.Length
	e.Length = 0
	if p.Length < minPause {
		return
	}

	switch last := len(e.Earlier) - 1; {
	case last < 0 || e.Earlier[last].Day != p.Day:
		e.Earlier = slices.DeleteFunc(e.Earlier, func(old Pause) bool { return old.Day <= p.Day-memoryDays })
		e.Earlier = append(e.Earlier, p)
	case p.Length > e.Earlier[last].Length:
		e.Earlier[last] = p
	}
}

// normal returns 1.5 times the longest pause that has occurred on at least two days. The margin
// covers nights that grow longer, and a holiday next to a weekend.
func (e *Episode) normal(today int, trustLearning bool) time.Duration {
	var longest, recurred time.Duration
	for _, p := range e.Earlier {
		if p.Day <= today-memoryDays {
			continue
		}
		recurred = max(recurred, min(longest, p.Length))
		longest = max(longest, p.Length)
		if p.Learning && trustLearning && today < p.Day+trustDays {
			recurred = max(recurred, p.Length)
		}
	}
	return recurred + recurred/2
}
