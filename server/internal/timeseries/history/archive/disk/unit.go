package disk

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// UnitSince is a span: the unit of a series from a time until the next span begins. The first span
// also applies to all earlier data, which was imported or recorded by a release without units.
type UnitSince struct {
	Time int64
	Unit string
}

// withUnits decodes the column series.units, and appends those of marks that change the unit.
func withUnits(column string, marks []UnitSince) (spans []UnitSince) {
	for in := (codec.Input{Data: []byte(column)}); len(in.Data) > 0; {
		spans = append(spans, UnitSince{int64(in.Unsigned()), string(in.Bytes())})
	}
	for _, mark := range marks {
		if n := len(spans); n == 0 {
			spans = append(spans, mark)
		} else if spans[n-1].Unit != mark.Unit {
			spans = append(spans, UnitSince{max(mark.Time, spans[n-1].Time+1), mark.Unit})
		}
	}
	return spans
}

// AddUnits stores the marks of a buffer that has just been merged.
func (tx *Tx) AddUnits(ctx context.Context, key Key, marks []UnitSince) error {
	if len(marks) == 0 {
		return nil
	}
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if err != nil {
		return err
	}
	return tx.putUnits(ctx, s, withUnits(s.units, marks))
}

func (tx *Tx) putUnits(ctx context.Context, s Series, spans []UnitSince) (err error) {
	var column []byte
	for _, span := range spans {
		column = codec.AppendText(binary.AppendUvarint(column, uint64(span.Time)), span.Unit)
	}
	clear(tx.DB.cache)
	if string(column) != s.units {
		_, err = tx.ExecContext(ctx, "UPDATE series SET units = ? WHERE id = ?", column, s.ID)
	}
	return err
}

// NoteUnit gives a series that has no unit yet the unit of its variable.
func (tx *Tx) NoteUnit(ctx context.Context, key Key) error {
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if v := VariableOf(tx.DB.tree, key); err == nil && s.units == "" && v != nil {
		return tx.AddUnits(ctx, key, []UnitSince{{Unit: v.Unit}})
	}
	return err
}

// SortUnits orders the marks of several buffers.
func SortUnits(marks []UnitSince) []UnitSince {
	slices.SortStableFunc(marks, func(a, b UnitSince) int { return cmp.Compare(a.Time, b.Time) })
	return marks
}

// NoteDeclared adds a revision for a whole series if the declarations that affect its past units
// have changed since the last call. Copies and sinks then read the series again.
func (tx *Tx) NoteDeclared(ctx context.Context, key Key, declared []Declaration) error {
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if err != nil {
		return err
	}

	var hash uint32
	if recorded := withUnits(s.units, nil); !slices.Equal(withDeclared(recorded, declared), recorded) {
		hash = crc32.ChecksumIEEE(fmt.Append(nil, declared)) | 1
	}
	done, err := tx.ExecContext(ctx, "UPDATE series SET declared = ?1 WHERE id = ?2 AND declared != ?1", hash, s.ID)
	if err != nil {
		return err
	}
	if changed, err := done.RowsAffected(); err != nil || changed == 0 {
		return err
	}
	return tx.AddRevision(ctx, Revision{Key: key, From: 1, Until: max(s.Last, time.Now().UnixMilli()) + 1, Corrected: true})
}
