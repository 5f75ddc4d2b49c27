package rota

import (
	"slices"
	"time"
)

// Past is who was scheduled before a rota last changed. It is stored as JSON.
type Past struct {
	// Changed is when the rota got its present settings, or zero if it has always had them.
	Changed time.Time `json:"changed"`
	// Earlier has the shifts and gaps up to then, without time between them.
	Earlier []Shift `json:"earlier,omitempty"`
}

// Known returns the time before which the shifts are not known.
func (p Past) Known() time.Time {
	if len(p.Earlier) > 0 {
		return p.Earlier[0].From
	}
	return p.Changed
}

// Shifts is like Rota.Shifts, but uses the present rota only from its last change on.
func (p Past) Shifts(present *Rota, from, until time.Time) []Shift {
	start := slices.MaxFunc([]time.Time{from, p.Changed}, time.Time.Compare)
	end := slices.MaxFunc([]time.Time{until, start.Add(time.Second)}, time.Time.Compare)
	all, since := slices.Clone(p.Earlier), present.Shifts(start, end)

	if first, last := &since[0], len(all)-1; first.From.Before(p.Changed) {
		first.From = p.Changed
		first.turn = 0
		if continues := last >= 0 && all[last].Duty == first.Duty; continues {
			first.From = all[last].From
			all = all[:last]
		}
	}
	return slices.DeleteFunc(append(all, since...), func(s Shift) bool { return !s.Until.After(from) || !s.From.Before(until) })
}

// Until returns the past after a change of the present rota at a time. It keeps at most limit shifts, and
// none that ended before oldest.
func (p Past) Until(present *Rota, now, oldest time.Time, limit int) Past {
	all := p.Shifts(present, oldest, now)
	all = all[max(0, len(all)-limit):]
	if len(all) > 0 {
		all[len(all)-1].Until = now
	}
	for i := range all {
		all[i].turn = 0 // it is not stored
	}
	return Past{Changed: now, Earlier: all}
}
