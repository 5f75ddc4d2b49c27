package eventlog

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"slices"

	"banyan/model"
	"banyan/store"
)

// displaced is the range of keys in a segment that do not reflect their events' arrival time, or
// zeros. Keys never decrease, so after the clock was set back their time stands still until the
// clock catches up.
type displaced struct{ first, last model.EventKey }

func (d *displaced) add(key model.EventKey) {
	d.last = key
	if d.first == 0 {
		d.first = key
	}
}

// isDisplaced reports whether a key's time is too far ahead to be that of the event's arrival. If
// the clock was never set, the key is still the better guess, and does not count as displaced.
func isDisplaced(key model.EventKey, arrived model.Time) bool {
	return key.Time()-arrived > model.Time(store.ClockStep) && arrived.Std().Year() >= store.FirstYear
}

func (w *segmentWriter) putDisplaced() error {
	d := w.late.displaced
	if d.first == 0 {
		return nil
	}
	raw := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(d.first)), uint64(d.last))
	return w.session.Exec("INSERT OR REPLACE INTO meta (key, value) VALUES ('displaced', ?1)", raw)
}

func (s *segment) loadDisplaced(ctx context.Context) error {
	var raw []byte
	err := s.db.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = 'displaced'").Scan(&raw)
	if err == nil && len(raw) == 16 {
		s.late.displaced = displaced{model.EventKey(binary.BigEndian.Uint64(raw)), model.EventKey(binary.BigEndian.Uint64(raw[8:]))}
	}
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	return err
}

// Arrived limits a query to the events that arrived from one time until just before another; 0 is
// no bound. Where the clock was set back, their commit time counts instead. Set q.Wanted first.
func (l *Log) Arrived(q *Query, from, until model.Time) {
	if from == 0 && until == 0 {
		return
	}
	spans, before := l.displaced(), model.EventKeyAt(until)
	if len(spans) > 0 {
		before = max(before, spans[len(spans)-1].last+1)
		wanted := q.Wanted
		q.Wanted = func(e *model.KeptEvent) bool {
			at := e.Key.Time()
			if slices.ContainsFunc(spans, func(d displaced) bool { return e.Key >= d.first && e.Key <= d.last }) {
				at = min(at, e.Committed)
			}
			inRange := at >= from/1000*1000 && (until == 0 || at < until/1000*1000) // keys have whole microseconds
			return inRange && (wanted == nil || wanted(e))
		}
	}

	if from != 0 {
		q.After = max(q.After, model.EventKeyAt(from)-1)
	}
	if until != 0 && (q.Before == 0 || before < q.Before) {
		q.Before = max(before, 1)
	}
}

// displaced returns the ranges of all segments, oldest first.
func (l *Log) displaced() (spans []displaced) {
	segments := l.segmentList()
	for _, s := range segments {
		s.mu.RLock()
		if d := s.late.displaced; d.first != 0 {
			spans = append(spans, d)
		}
		s.mu.RUnlock()
	}
	return spans
}
