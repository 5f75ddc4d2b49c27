// Package rota computes who is scheduled when, from layers of rotations, holidays and overrides, and
// writes that as a calendar. It has no clock or storage, and does not know whether a user exists.
package rota

import (
	"slices"
	"time"

	"banyan/internal/schedule"
)

// Rota is a schedule. Overrides win over layers, and in both lists a later entry wins.
type Rota struct {
	Zone      *time.Location
	Layers    []Layer
	Holidays  Holidays
	Overrides []Override
}

// Layer is a rotation: its users take turns, whether or not its hours cover a turn.
type Layer struct {
	Name  string
	Users []string

	start, end wallTime // end is 0 for never
	shift      wallTime
	hours      schedule.Weekly
	onHolidays string
}

// What a layer does on holidays. By default it keeps its hours.
const (
	holidaysOff    = "off"
	holidaysAllDay = "all-day"
	holidaysOnly   = "only"
)

// Override puts a user on call from From up to, but not including, Until.
type Override struct {
	ID, User    string
	From, Until time.Time
	By          string // who added it
}

// Duty says who is scheduled, and why. The zero value is a gap.
type Duty struct {
	User     string
	Layer    string // empty for an override
	Override string // its ID

	turn wallTime // when the layer's turn began
}

// Shift is a duty from From up to, but not including, Until.
type Shift struct {
	Duty
	From, Until time.Time
}

// At returns the duty at an instant.
func (r *Rota) At(at time.Time) Duty {
	for _, o := range slices.Backward(r.Overrides) {
		if !at.Before(o.From) && at.Before(o.Until) {
			return Duty{User: o.User, Override: o.ID}
		}
	}

	now := monotonicReading(at, r.Zone)
	holiday := r.Holidays.include(now)
	for _, l := range slices.Backward(r.Layers) {
		if l.covers(now, holiday) {
			turns := (now - l.start) / l.shift
			return Duty{User: l.Users[int(turns)%len(l.Users)], Layer: l.Name, turn: l.start + turns*l.shift}
		}
	}
	return Duty{}
}

func (l *Layer) covers(now wallTime, holiday bool) bool {
	switch {
	case now < l.start, l.end != 0 && now >= l.end:
		return false
	case holiday && l.onHolidays == holidaysOff, !holiday && l.onHolidays == holidaysOnly:
		return false
	case holiday && l.onHolidays == holidaysAllDay:
		return true
	}
	return l.hours.Covers(now.calendar())
}

// Shifts lists the shifts and gaps that overlap a period, in order. Gaps are cut to the period.
// Shifts are whole, so that they are the same whichever period is asked for.
func (r *Rota) Shifts(from, until time.Time) (all []Shift) {
	for at := r.turnStart(from); at.Before(until); {
		s := Shift{Duty: r.At(at), From: at, Until: r.nextEdge(at)}
		isGap := s.User == ""
		for r.At(s.Until) == s.Duty && (!isGap || s.Until.Before(until)) {
			s.Until = r.nextEdge(s.Until)
		}
		if isGap && s.Until.After(until) {
			s.Until = until
		}

		if s.Until.After(from) {
			all = append(all, s)
		}
		at = s.Until
	}
	return all
}

// turnStart returns when the turn or override began that is in force at an instant.
func (r *Rota) turnStart(at time.Time) time.Time {
	duty := r.At(at)
	if duty.Layer != "" {
		return duty.turn.instant(r.Zone)
	}
	for _, o := range r.Overrides {
		if o.ID == duty.Override {
			return o.From
		}
	}
	return at
}

// nextEdge returns the next instant at which the duty may change: midnight at the latest.
func (r *Rota) nextEdge(after time.Time) time.Time {
	now := monotonicReading(after, r.Zone)
	midnight := now - now%day
	next := midnight + day
	consider := func(edges ...wallTime) {
		for _, edge := range edges {
			if edge > now {
				next = min(next, edge)
			}
		}
	}
	for _, l := range r.Layers {
		consider(l.start, l.end, now-(now-l.start)%l.shift+l.shift)
		for _, p := range l.hours {
			consider(midnight+wallTime(p.From)*minute, midnight+wallTime(p.Until)*minute)
		}
	}

	first := next.instant(r.Zone)
	for _, o := range r.Overrides {
		for _, edge := range []time.Time{o.From, o.Until} {
			if edge.After(after) && edge.Before(first) {
				first = edge
			}
		}
	}
	return first
}
