package eventlog

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"

	"banyan/model"
)

// lateness holds the minimum and maximum delay between commit and arrival of a segment's events, in
// microseconds. The delay is 0 for local events unless they are displaced, and negative for those of
// a node whose clock is ahead.
type lateness struct {
	minDelay, maxDelay int64
	displaced          displaced
}

func (l *lateness) add(late int64) {
	l.minDelay, l.maxDelay = min(l.minDelay, late), max(l.maxDelay, late)
}

// keys returns the first and last key possible for events committed from one time to another,
// inclusive.
func (l *lateness) keys(from, to model.Time) (first, last model.EventKey) {
	return model.EventKeyAt(addMicros(from, l.minDelay)), model.EventKeyAt(addMicros(to, l.maxDelay+1)) - 1
}

// addMicros adds microseconds to a time, saturating instead of overflowing.
func addMicros(t model.Time, by int64) model.Time {
	const limit = 1 << 52 // microseconds: 142 years
	sum := int64(t)/1000 + min(max(by, -limit), limit)
	return model.Time(min(max(sum, 0), 1<<53) * 1000)
}

// putLate writes the bounds.
func (w *segmentWriter) putLate() error {
	raw := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(w.late.minDelay)), uint64(w.late.maxDelay))
	err := w.session.Exec("INSERT INTO meta (key, value) VALUES ('late', ?1) ON CONFLICT (key) DO UPDATE SET value = excluded.value", raw)
	if err != nil {
		return err
	}
	return w.putDisplaced()
}

// loadLate reads the bounds, or computes them from the events if they were not stored.
func (s *segment) loadLate(ctx context.Context) error {
	if err := s.loadDisplaced(ctx); err != nil {
		return err
	}
	var raw []byte
	err := s.db.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = 'late'").Scan(&raw)
	if errors.Is(err, sql.ErrNoRows) || err == nil && len(raw) != 16 {
		return s.db.QueryRowContext(ctx, "SELECT min(0, ifnull(min(late), 0)), max(0, ifnull(max(late), 0)) FROM events").Scan(&s.late.minDelay, &s.late.maxDelay)
	}
	if err == nil {
		s.late.minDelay = int64(binary.BigEndian.Uint64(raw))
		s.late.maxDelay = int64(binary.BigEndian.Uint64(raw[8:]))
	}
	return err
}
