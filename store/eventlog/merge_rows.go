package eventlog

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sort"

	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/extent"
	"banyan/store/internal/sqlite"
)

// mergedRows is a group of adjacent compacted segments that are written as one. Each has its own
// dictionary, so their rows are translated into a new one.
type mergedRows struct {
	group  []*segment
	to     *segmentWriter // for the new dictionary
	erased *erasures      // may be nil

	at     int   // index in group of the segment that is being read
	after  int64 // key of the last row read
	fields []byte
}

var _ compactable = (*mergedRows)(nil)

// tables copies the carried-over state from the newest segment, and the runs, the cumulative counts
// and the initial counters from the older ones.
func (m *mergedRows) tables(_ context.Context, to *sqlite.Session) error {
	m.to = newWriter(to)
	late := m.group[0].late // only a segment that is rewritten alone can have displaced keys
	for _, s := range m.group {
		late.add(s.late.minDelay)
		late.add(s.late.maxDelay)
	}

	for i, s := range slices.Backward(m.group) {
		err := attached(to, s, func() error {
			if i == len(m.group)-1 {
				if err := copyTables(to, late); err != nil {
					return err
				}
				return to.Exec("DELETE FROM main.words")
			}
			if err := to.Exec("INSERT INTO main.runs SELECT * FROM old.runs"); err != nil {
				return err
			}
			if err := to.Exec("INSERT OR IGNORE INTO main.counted SELECT * FROM old.counted"); err != nil {
				return err
			}
			return to.Exec("INSERT OR REPLACE INTO main.counters SELECT * FROM old.counters WHERE at = 0")
		})
		if err != nil {
			return err
		}
	}
	return to.Exec("INSERT OR REPLACE INTO meta (key, value) VALUES ('merged_from', ?1)", extent.AppendFixed(nil, m.group[0].firstOrdinal))
}

// loadMerged reads the ordinal of the oldest segment that was merged into a compacted one.
func (s *segment) loadMerged(ctx context.Context) error {
	var raw []byte
	err := s.db.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = 'merged_from'").Scan(&raw)
	if err == nil && len(raw) == 8 {
		s.firstOrdinal = min(binary.BigEndian.Uint64(raw), s.ordinal)
	}
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	return err
}

func (m *mergedRows) runOf(key model.EventKey) (run, error) {
	next := sort.Search(len(m.group), func(i int) bool { return m.group[i].begin.Key >= key })
	return m.group[max(next-1, 0)].runOf(key)
}

func (m *mergedRows) next(ctx context.Context, rows int, into *rowBatch) error {
	into.Reset()
	for ; m.at < len(m.group); m.at++ {
		s := m.group[m.at]
		rest := &columnar.Query{After: m.after, Before: math.MaxInt64}
		file, words := s.blocks.Load(), s.dictionary(ctx)
		for _, block := range file.Blocks(rest) {
			c := file.Scan(s.parts(ctx), block, rest)
			for c.Next() && c.Load(columnar.All) {
				row := c.Row
				if err := m.translate(&row, words); err != nil {
					return err
				}
				into.add(&row)
				m.after = row.Key
				if into.rows() == rows || into.Size() >= columnar.BlockBytes {
					return nil
				}
			}
			if c.Damaged {
				return s.blockError(columnar.ErrDamaged)
			}
			if err := c.Err(); err != nil {
				return s.blockError(err)
			}
		}
	}
	return nil
}

// translate gives a row the IDs of the new dictionary.
func (m *mergedRows) translate(r *columnar.Row, from *dictionary) (err error) {
	if blanked, err := m.blank(r, from); blanked || err != nil {
		return err
	}

	translated := func(id int64) int64 {
		var word string
		if err == nil {
			word, err = from.word(id)
		}
		if err == nil {
			id, err = m.to.id(word)
		}
		return id
	}
	r.Context = translated(r.Context)
	r.Source = translated(r.Source)
	r.Name = translated(r.Name)
	if len(r.Fields) == 0 {
		return err
	}

	d := details{rest: r.Fields}
	m.fields = binary.AppendUvarint(m.fields[:0], d.uvarint())
	for len(d.rest) > 0 {
		m.fields = binary.AppendUvarint(m.fields, uint64(translated(int64(d.uvarint()))))
		value := d.rest
		if _, problem := d.value(); problem != nil || d.bad {
			return model.Errorf(model.KindCorrupt, "the fields of event %d cannot be decoded", r.Key)
		}
		m.fields = append(m.fields, value[:len(value)-len(d.rest)]...)
	}
	r.Fields = m.fields
	return err
}
