package snmp

import (
	"slices"
	"time"

	"banyan/devices/profiles"
	"banyan/model"
)

// staticFor is how long static columns are cached while nothing suggests that they have changed.
const staticFor = 10 * time.Minute

// checkStatic parses the key static of a point. in is its table, or nil.
func checkStatic(p *profiles.Point, o *object, static bool, in *table) {
	o.static = static || in != nil && in.static
	switch {
	case static && in == nil:
		p.Source.Fault("static", "leave it out", "only a table or a column can be static")
	case o.static && p.Rate:
		p.Source.Fault("rate", "put static on the other columns only", "a rate cannot be static")
	}
}

// epoch counts the events that invalidate cached static columns.
type epoch struct {
	restarts  int64
	writes    int64
	fullPolls int64 // polls that were requested, or that followed a failure
}

func (d *device) epoch() epoch { return epoch{d.clock.restarts, d.writes.Load(), d.fullPolls} }

// staticCache describes a table's last complete read, whose static columns later polls reuse. The
// cached cells themselves are in the rows.
type staticCache struct {
	columns []int // the cached columns: the static ones, and those of the label

	live    []bool // per column: a point that is not static needs it
	asked   []bool // per column: the last complete read included it
	rows    int    // the number of rows in that read
	epoch   epoch
	at      time.Time                  // when that read ended; zero if the cache is invalid
	lookups map[oid]map[string]reading // cached static columns of other tables

	usable bool // this poll may use the cache
	reused bool // this poll has used it
}

// newStaticCache returns nil for a table without static columns.
func newStaticCache(p *tablePlan) *staticCache {
	if !slices.ContainsFunc(p.points, func(pt point) bool { return pt.static }) {
		return nil
	}
	s := &staticCache{live: make([]bool, len(p.columns)), asked: make([]bool, len(p.columns))}
	for _, pt := range p.points {
		if pt.static || pt.declared.Name == p.declared.Label {
			s.columns = append(s.columns, pt.from...)
		}
	}
	slices.Sort(s.columns)
	s.columns = slices.Compact(s.columns)
	return s
}

// begin decides whether this poll may use the cache.
func (s *staticCache) begin(e epoch, now time.Time) {
	if s == nil {
		return
	}
	s.usable = !s.at.IsZero() && e == s.epoch && now.Sub(s.at) < staticFor
	s.reused = false
	if !s.usable {
		s.at, s.epoch = time.Time{}, e
	}
}

// split divides columns into those to read now and those that may come from the cache. At least one
// column must be read, to see whether the rows have changed. rowsKnown means that the caller has
// already read one.
func (s *staticCache) split(columns []int, rowsKnown bool) (now, deferred []int) {
	if s == nil || !s.usable {
		return columns, nil
	}
	for _, i := range columns {
		if s.asked[i] && !s.live[i] {
			deferred = append(deferred, i)
		} else {
			now = append(now, i)
		}
	}
	if !rowsKnown && len(now) == 0 && len(deferred) > 0 {
		return deferred[:1], deferred[1:]
	}
	return now, deferred
}

// fillFromCache fills the deferred columns from the cache. It returns false, and fills nothing, if
// rows were added or removed since the last complete read, or if a label or static value that was
// read differs from the cached one.
func (t *tableState) fillFromCache(read, deferred []int) bool {
	s := t.statics
	if s == nil || !s.usable || t.scratch.lines != s.rows {
		return false
	}
	for _, w := range t.rows {
		if w.seenInPoll != t.polls {
			continue
		}
		if w.cachedAt == 0 {
			return false
		}
		for k, i := range s.columns {
			if t.cells(w)[i] != w.cached[k] && slices.Contains(read, i) {
				return false
			}
		}
	}
	for _, w := range t.rows {
		if w.seenInPoll == t.polls {
			for k, i := range s.columns {
				if slices.Contains(deferred, i) {
					t.cells(w)[i] = w.cached[k]
				}
			}
		}
	}
	s.reused = true
	return true
}

// cacheStatics caches the static cells after a complete read of the requested columns. A read that
// had failures is not cached, so that the next poll tries again.
func (t *tableState) cacheStatics(asked []int, flawed bool, now time.Time) {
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
		w.cached, w.cachedAt = w.cached[:0], 0
		if w.seenInPoll != t.polls {
			continue
		}
		cells := t.cells(w)
		for _, i := range s.columns {
			w.cached = append(w.cached, cells[i])
		}
		w.cachedAt = model.TimeOf(w.at.wall)
		for _, p := range t.points {
			for _, i := range p.from {
				s.live[i] = s.live[i] || !p.static
				if cells[i].present() && !cells[i].blank() {
					break
				}
			}
		}
	}
}

// sourceTime returns the time at which a row's point was read: now, unless it comes from the cache.
func (t *tableState) sourceTime(w *row, p *point, now model.Time) model.Time {
	if p.static && t.statics.reused {
		return w.cachedAt
	}
	return now
}

// lendLookups adds this table's cached columns of other tables to the poll's lookups. The function
// that it returns removes them again, and caches the static ones that the poll has read.
func (t *tableState) lendLookups(poll map[oid]map[string]reading) (done func()) {
	s := t.statics
	if s == nil || len(t.lookups) == 0 {
		return func() {}
	}
	var lent []oid
	for column, values := range s.lookups {
		if poll[column] == nil {
			poll[column] = values
			lent = append(lent, column)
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
