package disk

import (
	"cmp"
	"context"
	"math"
	"slices"
)

// SizeBetween returns the bytes of the blocks of the series whose keys are in a range.
func (d *DB) SizeBetween(ctx context.Context, from, until string) (size int64, err error) {
	query := "SELECT coalesce(sum(length(data)), 0) FROM blocks WHERE series IN (SELECT id FROM series WHERE key >= ?1 AND key < ?2)"
	if d.IsSegmented() {
		query = "SELECT (" + query + ") + coalesce(sum(max(filed, 0)), 0) FROM " + d.tables.joined + " WHERE key >= ?1 AND key < ?2"
	}
	err = d.SQL.QueryRowContext(ctx, query, from, until).Scan(&size)
	return size, err
}

func (d *DB) seriesBetween(ctx context.Context, from, until string, limit int) (all []Series, err error) {
	var s Series
	err = EachRow(ctx, d.SQL, d.tables.selectSeries+"key >= ? AND key < ? ORDER BY last LIMIT ?", []any{from, until, limit}, s.Columns(), func() error {
		all = append(all, s)
		return nil
	})
	return all, err
}

// maxTrimmed bounds the series that one transaction changes for a quota.
const maxTrimmed = 256

// EraseBetween erases some of the series whose keys are in a range.
func (tx *Tx) EraseBetween(ctx context.Context, from, until string) error {
	all, err := tx.DB.seriesBetween(ctx, from, until, maxTrimmed)
	for i := 0; i < len(all) && err == nil; i++ {
		err = tx.Erase(ctx, &all[i])
	}
	return err
}

// DeleteOldest evicts some of the oldest blocks of the series in a range of keys, until that frees
// bytes. It evicts samples before rollups. When no block can be evicted, it deletes whole series.
func (tx *Tx) DeleteOldest(ctx context.Context, from, until string, bytes int64) error {
	all, err := tx.DB.seriesBetween(ctx, from, until, -1)
	if err != nil {
		return err
	}
	for level := range rowDuration {
		blocks, err := tx.DB.oldestOf(ctx, all, level)
		for i := 0; i < len(blocks) && bytes > 0 && err == nil; i++ {
			bytes -= blocks[i].Bytes
			err = tx.Shorten(ctx, blocks[i].Series, level, blocks[i].Through)
		}
		if err != nil || len(blocks) > 0 {
			return err
		}
	}

	// Any bytes that are still counted for segments belong to damaged ones.
	if i := slices.IndexFunc(all, func(s Series) bool { return s.filed > 1 }); i >= 0 {
		return tx.updateEnds(ctx, "filed = 0", all[i].ID)
	}
	for i := 0; i < min(len(all), maxTrimmed) && bytes > 0 && err == nil; i++ {
		var size int64
		if size, err = tx.DB.SizeBetween(ctx, all[i].key, all[i].key+"\x00"); err == nil {
			bytes -= size
			err = tx.DropSeries(ctx, all[i].ID)
		}
	}
	return err
}

// oldestOf returns the oldest blocks that some series have on a level, in order. The result is a
// prefix of the full list: no block is left out that is older than a returned one.
func (d *DB) oldestOf(ctx context.Context, all []Series, level int) (oldest []OldBlock, err error) {
	perSeries := max(8, maxTrimmed/max(1, len(all)))
	complete := int64(math.MaxInt64)
	for i := 0; i < len(all) && err == nil; i++ {
		n := 0
		err = d.walk(ctx, &all[i], level, 0, complete, func(b *block) error {
			if b.Count == 0 || b.lost {
				return nil
			}
			old := OldBlock{Series: all[i].ID, Level: level, Through: b.Last + rowDuration[level] - 1, Bytes: int64(len(b.data)) + b.Size()}
			oldest = append(oldest, old)
			n++
			if n < perSeries {
				return nil
			}
			complete = min(complete, b.Last+1)
			return ErrEnough
		})
	}
	oldest = slices.DeleteFunc(oldest, func(b OldBlock) bool { return b.Through-rowDuration[level]+1 >= complete })
	slices.SortFunc(oldest, func(a, b OldBlock) int { return cmp.Compare(a.Through, b.Through) })
	return oldest[:min(len(oldest), maxTrimmed)], err
}
