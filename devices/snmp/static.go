package snmp

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/profiles"
)

// staticFor is how long static columns go unread while nothing suggests that they have changed.
const staticFor = 10 * time.Minute

// checkStatic reads the key static of a point. in is its table, or nil.
func checkStatic(p *profiles.Point, o *object, static bool, in *table) {
	o.static = static || in != nil && in.static
	switch {
	case static && in == nil:
		p.Source.Fault("static", "leave it out", "only a table or a column can be static")
	case o.static && p.Rate:
		p.Source.Fault("rate", "put static on the other columns only", "a rate cannot be static")
	}
}

// epoch counts the events after which static columns are read again.
type epoch struct {
	restarts int64
	writes   int64
	thorough int64 // polls that were called for, or that followed a failure
}

func (d *device) epoch() epoch { return epoch{d.clock.restarts, d.writes.Load(), d.thorough} }

// statics is what a table remembers of its last complete reading.
type statics struct {
	columns []int // those that rows keep: the static ones, and those of the label

	live    []bool // per column: a point that is not static needs it
	asked   []bool // per column: the last complete reading included it
	rows    int
	epoch   epoch
	at      time.Time // when that reading ended; zero if there is none to go by
	lookups map[oid]map[string]reading

	usable bool // this poll may go by that reading
	reused bool // it does
}

// newStatics returns nil for a table without static columns.
func newStatics(p *tablePlan) *statics {
	if !slices.ContainsFunc(p.points, func(pt point) bool { return pt.static }) {
		return nil
	}
	s := &statics{live: make([]bool, len(p.columns)), asked: make([]bool, len(p.columns))}
	for _, pt := range p.points {
		if pt.static || pt.declared.Name == p.declared.Label {
			s.columns = append(s.columns, pt.from...)
		}
	}
	slices.Sort(s.columns)
	s.columns = slices.Compact(s.columns)
	return s
}

// begin decides whether this poll may go by the last complete reading.
func (s *statics) begin(e epoch, now time.Time) {
	if s == nil {
		return
	}
	if s.usable, s.reused = !s.at.IsZero() && e == s.epoch && now.Sub(s.at) < staticFor, false; !s.usable {
		s.at, s.epoch = time.Time{}, e
	}
}

// split takes the columns that can wait out of a list. One column is always read, to see whether the
// rows have changed; defined says that another list has it.
func (s *statics) split(columns []int, defined bool) (now, waiting []int) {
	if s == nil || !s.usable {
		return columns, nil
	}
	for _, i := range columns {
		if s.asked[i] && !s.live[i] {
			waiting = append(waiting, i)
		} else {
			now = append(now, i)
		}
	}
	if !defined && len(now) == 0 && len(waiting) > 0 {
		return waiting[:1], waiting[1:]
	}
	return now, waiting
}

// reuse fills the waiting columns from the last complete reading. It reports false, and fills
// nothing, if rows have come or gone since then, or if a label or a static value is seen to differ.
func (t *tableState) reuse(read, waiting []int) bool {
	s := t.statics
	if s == nil || !s.usable || t.scratch.lines != s.rows {
		return false
	}
	for _, w := range t.rows {
		if w.seen != t.polls {
			continue
		}
		if w.keptAt == 0 {
			return false
		}
		for k, i := range s.columns {
			if t.cells(w)[i] != w.kept[k] && slices.Contains(read, i) {
				return false
			}
		}
	}
	for _, w := range t.rows {
		if w.seen == t.polls {
			for k, i := range s.columns {
				if slices.Contains(waiting, i) {
					t.cells(w)[i] = w.kept[k]
				}
			}
		}
	}
	s.reused = true
	return true
}

// keepStatics remembers a reading of the columns that were asked. One with a flaw is not kept, so
// that the next poll tries again.
func (t *tableState) keepStatics(asked []int, flawed bool, now time.Time) {
	s := t.statics
	if s == nil || s.reused {
		return
	}
	s.at, s.lookups = time.Time{}, nil
	if flawed || t.scratch.lines == 0 {
		return
	}
	s.at, s.rows = now, t.scratch.lines
	clear(s.asked)
	clear(s.live)
	for _, i := range asked {
		s.asked[i] = true
	}
	for _, w := range t.rows {
		if w.kept, w.keptAt = w.kept[:0], 0; w.seen != t.polls {
			continue
		}
		cells := t.cells(w)
		for _, i := range s.columns {
			w.kept = append(w.kept, cells[i])
		}
		w.keptAt = model.TimeOf(w.at.wall)
		for _, p := range t.points {
			for _, i := range p.from {
				s.live[i] = s.live[i] || !p.static
				if cells[i].there() && !cells[i].blank() {
					break
				}
			}
		}
	}
}

// sourceOf returns the time at which a row's point was read, where the row was read at now.
func (t *tableState) sourceOf(w *row, p *point, now model.Time) model.Time {
	if p.static && t.statics.reused {
		return w.keptAt
	}
	return now
}

// lendLookups puts the static columns of other tables, as this table read them last, into the poll's
// lookups. The function that it returns takes them out again, and keeps those that were read anew.
func (t *tableState) lendLookups(poll map[oid]map[string]reading) (done func()) {
	s := t.statics
	if s == nil || len(t.lookups) == 0 {
		return func() {}
	}
	var lent []oid
	for column, values := range s.lookups {
		if poll[column] == nil {
			poll[column], lent = values, append(lent, column)
		}
	}
	return func() {
		s.lookups = map[oid]map[string]reading{}
		for i, column := range t.lookups {
			live := slices.ContainsFunc(t.points, func(p point) bool { return p.lookup == i && !p.static })
			if values := poll[column]; !live && len(values) > 0 && !hasBroken(values) {
				s.lookups[column] = values
			}
		}
		for _, column := range lent {
			delete(poll, column)
		}
	}
}

func hasBroken(values map[string]reading) bool {
	for _, r := range values {
		if r.form == broken {
			return true
		}
	}
	return false
}
