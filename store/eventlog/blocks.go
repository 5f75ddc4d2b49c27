package eventlog

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/extent"
	"banyan/store/internal/sqlite"
)

// A compacted segment has both marks in its SQLite header, and either one identifies it. The layout
// is far above that of any segment of rows, so that no version opens it for writing.
const (
	compactedApplication = 0x426e4543 // "BnEC"
	compactedLayout      = 1 << 16
)

// isCompacted looks at the header of a segment that is not open yet.
func isCompacted(file string) (bool, error) {
	f, err := os.Open(file)
	if err != nil {
		return false, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Size() < sqlite.PageBytes {
		return false, err
	}
	var header [72]byte
	if _, err := f.ReadAt(header[:], 0); err != nil {
		return false, err
	}
	return binary.BigEndian.Uint32(header[60:]) == compactedLayout || binary.BigEndian.Uint32(header[68:]) == compactedApplication, nil
}

// openCompacted opens a compacted segment.
func (l *Log) openCompacted(ctx context.Context, s *segment) (*segment, error) {
	s.db = sqlite.OpenCopy(s.file)
	s.length.freeze(s.file)
	blocks, err := columnar.Open(s.parts(ctx))
	if err = s.blockError(err); err == nil {
		s.blocks.Store(blocks)
		err = s.loadSealed(ctx)
	}
	if err == nil {
		err = s.loadMerged(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

// resumeAfter starts the segment that follows a compacted one. The newest segment is compacted
// only after a restore, since a backup has no active segment.
func (l *Log) resumeAfter(ctx context.Context, ordinal uint64, x *extent.Extent) (next *segmentWriter, err error) {
	old := newWriter(sqlite.NewSession(sqlite.OpenCopy(l.file(ordinal)), nil))
	if old.session.Conn, err = old.session.DB.Conn(ctx); err == nil {
		old.now, err = readCounters(ctx, old.session.Conn, 1)
	}
	if err == nil {
		err = old.load()
	}
	if err := errors.Join(err, old.session.Close()); err != nil {
		return nil, fmt.Errorf("segment %d: %w", ordinal, err)
	}
	return l.beginAfter(ctx, ordinal, old, x)
}

// parts fetches parts of a compacted segment. mu is held only while one is read, so a slow scan does
// not delay the writer that drops the segment.
func (s *segment) parts(ctx context.Context) columnar.Source {
	return func(id int64) ([]byte, error) {
		s.mu.RLock()
		defer s.mu.RUnlock()
		if s.db == nil {
			return nil, errSegmentGone
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		part, err := partOf(s.db, id)
		if sqlite.IsDamaged(err) {
			// Return an error instead of counting the events as lost, because SQLite also reports
			// corruption when the disk fails to read a page just once.
			s.damaged.Store(true)
		}
		return part, err
	}
}

func partOf(db *sql.DB, id int64) (part []byte, err error) {
	err = db.QueryRowContext(context.Background(), "SELECT data FROM parts WHERE id = ?1", id).Scan(&part)
	if errors.Is(err, sql.ErrNoRows) {
		err = fmt.Errorf("%w: part %d is missing", columnar.ErrDamaged, id)
	}
	return part, err
}

// blockError gives an error of package columnar its kind.
func (s *segment) blockError(err error) error {
	switch {
	case errors.Is(err, columnar.ErrDamaged):
		return model.Errorf(model.KindCorrupt, "segment %d of the event log: %w", s.ordinal, err)
	case errors.Is(err, columnar.ErrVersion):
		return &model.Error{Kind: model.KindUnsupported, Detail: err.Error(), Remedy: "use the newer version of the program"}
	}
	return err
}

// lockRows takes mu for reading and returns true, unless the segment is compacted. A compacted
// segment never has rows again.
func (s *segment) lockRows() bool {
	s.mu.RLock()
	if s.blocks.Load() != nil {
		s.mu.RUnlock()
		return false
	}
	return true
}

// errCompacted ends the reading of rows in a segment that was compacted after it began.
var errCompacted = errors.New("the segment was compacted")

// identities calls do with the key, number and severity of the compacted events from key first to
// key last, until it returns false.
func (s *segment) identities(ctx context.Context, first, last model.EventKey, newest bool, do func(*columnar.Row) bool) error {
	blocks, parts := s.blocks.Load(), s.parts(ctx)
	q := &columnar.Query{After: int64(first - 1), Before: int64(last + 1), Newest: newest}
	for _, block := range blocks.Blocks(q) {
		c := blocks.Scan(parts, block, q)
		for c.Next() {
			if !do(&c.Row) {
				return nil
			}
		}
		if err := c.Err(); err != nil {
			return s.blockError(err)
		}
	}
	return nil
}

// compactedEventAt is segmentRun.eventAt for a compacted segment.
func (s *segmentRun) compactedEventAt(ctx context.Context, from model.EventKey) (key model.EventKey, number uint64, err error) {
	err = s.identities(ctx, from, s.to, false, func(r *columnar.Row) bool {
		key, number = model.EventKey(r.Key), uint64(r.Number)
		return false
	})
	if err == nil && key == 0 {
		err = model.Errorf(model.KindCorrupt, "the event log ends before key %d, which it should contain", from)
	}
	return key, number, err
}

// compactedCount is segmentRun.count for a compacted segment.
func (s *segmentRun) compactedCount(ctx context.Context, from model.EventKey, limit uint64, to *cumulativeCount) (number uint64, err error) {
	err = s.identities(ctx, from+1, s.to, false, func(r *columnar.Row) bool {
		if limit == 0 {
			return false
		}
		limit--
		to.counts[min(r.Severity, int64(model.SeverityCritical))]++
		to.key, number = max(to.key, model.EventKey(r.Key)), uint64(r.Number)
		return true
	})
	return number, err
}

// compactedSpans is segmentRun.spans for a compacted segment.
func (s *segmentRun) compactedSpans(ctx context.Context) (spans []span, err error) {
	err = s.identities(ctx, s.from, s.to, false, func(r *columnar.Row) bool {
		if number, last := uint64(r.Number), len(spans)-1; last >= 0 && spans[last].last+1 == number {
			spans[last].last = number
		} else {
			spans = append(spans, span{number, number})
		}
		return true
	})
	return spans, err
}

// compactedNumbers collects a run's numbers between first and last, starting at key from and
// scanning in either direction.
func (s *segmentRun) compactedNumbers(ctx context.Context, from model.EventKey, newest bool, first, last uint64, found map[uint64]bool) error {
	return s.identities(ctx, from, s.to, newest, func(r *columnar.Row) bool {
		number := uint64(r.Number)
		if number >= first && number <= last {
			found[number] = true
		}
		if newest {
			return number > first
		}
		return number < last
	})
}

// runOf returns the run that contains a key.
func (s *segment) runOf(key model.EventKey) (run, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	of, known := s.runs.containing(key)
	if !known {
		return run{}, model.Errorf(model.KindCorrupt, "segment %d of the event log has no source for event %d", s.ordinal, key)
	}
	return of, nil
}
