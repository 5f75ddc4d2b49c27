package eventlog

import (
	"context"
	"database/sql"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// outside reports whether none of these events was committed between two times.
func (s *sums) outside(from, to int64) bool { return s.latest < from || s.earliest > to }

// suffice reports whether a count can use these sums: each source, and the time range, is either
// wholly included or wholly excluded.
func (s *sums) suffice(q *Scan, from, to int64) bool {
	if s.outside(from, to) {
		return true
	}
	if s.earliest < from || s.latest > to {
		return false
	}
	if length := q.Period.Microseconds(); length > 0 && length%summedTime != 0 && s.earliest/length != s.latest/length {
		return false
	}
	for i := range s.sources {
		if below := q.Numbers(s.sources[i].EventSource); below > s.sources[i].first && below <= s.sources[i].last {
			return false
		}
	}
	return true
}

// countFromSums passes the groups of all usable sums to do, and returns the key ranges that must
// still be scanned.
func (s *segment) countFromSums(ctx context.Context, scan *Query, q *Scan, do func(*model.KeptEvent, uint64)) (rest []keyRange, err error) {
	first, last := scan.After+1, scan.Before-1
	all, err := s.sumsBetween(ctx, first, last)
	if err != nil && !sqlite.IsDamaged(err) { // damaged sums fall back to a scan, like files from before sums existed
		return nil, err
	}

	total := &sumTotal{scan: q, do: do, names: s.dictionary(ctx), sources: map[model.EventSource]int64{}, indexes: map[sumKey]int{}}
	for _, part := range all {
		if !part.suffice(q, scan.committedFrom, scan.committedTo) {
			continue
		}
		if !part.outside(scan.committedFrom, scan.committedTo) {
			if err := total.add(part); err != nil {
				return nil, err
			}
		}
		if part.first > first {
			rest = append(rest, keyRange{from: first, to: part.first - 1})
		}
		first = part.last + 1
	}
	if first <= last {
		rest = append(rest, keyRange{from: first, to: last})
	}
	total.report()
	return rest, nil
}

// sumTotal adds up the sums of a segment. Most have the same groups, and deciding who may see a
// group costs far more than adding to it.
type sumTotal struct {
	scan  *Scan
	do    func(*model.KeptEvent, uint64)
	names *dictionary

	sources map[model.EventSource]int64
	indexes map[sumKey]int // index in groups; a key's hour field holds the start of its period
	groups  []group
}

func (t *sumTotal) add(part *sums) error {
	ids := make([]int64, len(part.sources)) // 0 for those that do not count
	for i := range part.sources {
		if of := &part.sources[i]; t.scan.Numbers(of.EventSource) > of.first {
			if t.sources[of.EventSource] == 0 {
				t.sources[of.EventSource] = int64(len(t.sources) + 1)
			}
			ids[i] = t.sources[of.EventSource]
		}
	}

	for i := range part.groups {
		key, of := part.groups[i].sumKey, &part.sources[part.groups[i].origin]
		key.origin = ids[key.origin]
		key.hour = part.periodOf(key.hour, t.scan.Period.Microseconds())
		if key.origin == 0 || model.Severity(key.severity) < t.scan.Least {
			continue
		}
		if place, there := t.indexes[key]; there {
			t.groups[place].count += part.groups[i].count
			continue
		}

		e := &model.KeptEvent{Key: part.first, Origin: of.Origin, Position: model.Position{Epoch: of.Epoch, Number: of.first}}
		e.Severity = model.Severity(key.severity)
		e.Committed = model.Time(key.hour * 1000)
		if err := t.names.resolve(&e.Event, key.context, key.source, key.name); err != nil {
			return err
		}
		t.indexes[key] = len(t.groups)
		t.groups = append(t.groups, group{e, part.groups[i].count})
	}
	if len(t.groups) >= groupsAtOnce {
		t.report()
	}
	return nil
}

// report passes on the wanted groups, and starts anew.
func (t *sumTotal) report() {
	for _, g := range t.groups {
		if t.scan.Wanted == nil || t.scan.Wanted(g.event) {
			t.do(g.event, g.count)
		}
	}
	clear(t.indexes)
	t.groups = nil
}

// periodOf returns the start of the period of a group in some hour. Times are in microseconds.
func (s *sums) periodOf(hour, length int64) int64 {
	switch {
	case length == 0:
		return 0
	case length%summedTime == 0:
		return hour * summedTime / length * length
	}
	return s.earliest / length * length // all the summed events fall into one period
}

// sumsBetween reads the sums that lie between two keys.
func (s *segment) sumsBetween(ctx context.Context, first, last model.EventKey) (all []*sums, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.db == nil {
		return nil, errSegmentGone
	}
	rows, err := s.db.QueryContext(ctx, "SELECT first, last, sums FROM sums WHERE last BETWEEN ?1 AND ?2 AND first >= ?1 ORDER BY last", int64(first), int64(last))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var raw sql.RawBytes
		var from, to model.EventKey
		if err := rows.Scan(&from, &to, &raw); err != nil {
			return nil, err
		}
		if one, err := decodeSums(raw); err == nil { // otherwise the events are scanned
			one.first, one.last = from, to
			all = append(all, one)
		}
	}
	return all, rows.Err()
}
