package disk

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"math"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/plan"
)

// usage holds the size of the files, the bytes in use in them, and the bytes of each rollup level.
type usage struct {
	Size, Used int64
	Levels     [plan.Levels]plan.Usage
}

// UsageOf returns the usage of the database alone.
func UsageOf(ctx context.Context, q querier) (u usage, err error) {
	const query = `SELECT page_count * page_size, (page_count - freelist_count) * page_size, rollup_bytes, daily_bytes
		FROM pragma_page_count, pragma_page_size, pragma_freelist_count, state`
	err = q.QueryRowContext(ctx, query).Scan(&u.Size, &u.Used, &u.Levels[LevelRollups].Bytes, &u.Levels[LevelDays].Bytes)
	return u, err
}

// Usage returns the usage of the database and of the segments that are in use.
func (d *DB) Usage(ctx context.Context) (usage, error) {
	u, err := UsageOf(ctx, d.SQL)
	if err != nil {
		return u, err
	}
	c, err := d.loadCatalog(ctx)
	if err != nil {
		return u, err
	}

	segmentBytes := c.levels[LevelSamples].bytes + c.levels[LevelRollups].bytes
	u.Size += segmentBytes
	u.Used += segmentBytes
	u.Levels[LevelRollups].Bytes += c.levels[LevelRollups].bytes
	return u, nil
}

// Age fills in the age of the oldest block of each level.
func (u *usage) Age(ctx context.Context, d *DB, now int64) error {
	for level := range u.Levels {
		oldest, err := d.Oldest(ctx, level)
		if err != nil {
			return err
		}
		u.Levels[level].Empty = oldest.Last == math.MaxInt64
		u.Levels[level].Age = time.Duration(max(0, now-oldest.Last)) * time.Millisecond
	}
	return nil
}

// Oldest describes the oldest data of a level: the block in the table, or the segment, that ends first.
type Oldest struct {
	First int64 // the start of the level's oldest data
	Last  int64 // math.MaxInt64 if there is none
	// Segments are those that end before all blocks in the table, in order.
	Segments []*Segment
}

// Oldest returns the data that is evicted first on a level.
func (d *DB) Oldest(ctx context.Context, level int) (Oldest, error) {
	o := Oldest{Last: math.MaxInt64}
	const query = "SELECT first, last FROM blocks WHERE level = ? AND count > 0 ORDER BY last LIMIT 1"
	err := d.SQL.QueryRowContext(context.WithoutCancel(ctx), query, level).Scan(&o.First, &o.Last)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return o, err
	}

	all, err := d.segmentsOf(ctx, level)
	for n := 0; n < len(all) && all[n].Last <= o.Last; n++ {
		o.Segments = all[:n+1]
	}
	if len(o.Segments) > 0 {
		o.Last = all[0].Last
	}
	for _, g := range all {
		o.First = min(cmp.Or(o.First, g.First), g.First)
	}
	return o, err
}

// segmentsOf returns the segments of a level, ordered by their last time.
func (d *DB) segmentsOf(ctx context.Context, level int) ([]*Segment, error) {
	c, err := d.loadCatalog(ctx)
	if err != nil || level >= len(c.levels) {
		return nil, err
	}
	return c.levels[level].byLast, nil
}

// OldBlock is a block that is about to be evicted.
type OldBlock struct {
	Series, Through, Bytes int64
	Level                  int
	Key                    string
}

// OldestBlocks returns the oldest blocks of a level in the table: at most 64, and only as many as
// needed to reach bytes. Evicting them creates coarser rollups, so the caller must measure again.
func OldestBlocks(ctx context.Context, q querier, bytes int64, level int) (chosen []OldBlock, err error) {
	const query = `SELECT series, last, length(data), coalesce((SELECT key FROM series WHERE id = blocks.series), '')
		FROM blocks WHERE count > 0 AND level = ? ORDER BY last LIMIT 64`
	b := OldBlock{Level: level}
	err = EachRow(ctx, q, query, []any{level}, []any{&b.Series, &b.Through, &b.Bytes, &b.Key}, func() error {
		if bytes <= 0 {
			return ErrEnough
		}
		b.Through += rowDuration[level] - 1
		chosen = append(chosen, b)
		bytes = bytes - b.Bytes
		return nil
	})
	return chosen, err
}

// EachOldest visits the blocks of a level in eviction order, until visit returns true.
func (d *DB) EachOldest(ctx context.Context, level int, visit func(OldBlock) (enough bool)) error {
	segments, err := d.segmentsOf(ctx, level)
	enough := false
	// visitSegments visits the blocks of the segments that end by a time.
	visitSegments := func(through int64) error {
		for ; len(segments) > 0 && segments[0].Last <= through && !enough; segments = segments[1:] {
			r := Rewrite{Inputs: segments[:1], Evicted: true}
			if err := r.Load(ctx, d); err != nil {
				return err
			}
			err := r.EachOldBlock(func(_ *Series, b OldBlock) error {
				enough = enough || visit(b)
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	if err != nil {
		return err
	}

	const oldest = `SELECT key, blocks.last, length(data) + ? FROM blocks CROSS JOIN series ON series.id = blocks.series
		WHERE level = ? AND count > 0 ORDER BY blocks.last`
	b := OldBlock{Level: level}
	err = EachRow(ctx, d.SQL, oldest, []any{plan.BlockOverhead, level}, []any{&b.Key, &b.Through, &b.Bytes}, func() error {
		if err := visitSegments(b.Through); err != nil {
			return err
		}
		enough = enough || visit(b)
		if enough {
			return ErrEnough
		}
		return nil
	})
	if err != nil {
		return err
	}
	return visitSegments(codec.EndOfTime)
}

// NewestBlocks describes the last few blocks of a level of a series.
func (d *DB) NewestBlocks(ctx context.Context, series int64, level int) (all plan.Blocks, err error) {
	const newest = 4
	s, err := d.SeriesByID(ctx, series)
	for at := int64(math.MaxInt64); all.Blocks < newest && err == nil; {
		var b block
		if b, err = d.blockBefore(ctx, &s, level, at); b.Last == 0 {
			break
		}

		bytes := int64(len(b.data))
		if b.seg != nil {
			bytes = b.Size() * b.seg.Size / b.seg.Total
		} else {
			const shared = "SELECT coalesce((SELECT length(data) / max(users, 1) FROM common WHERE id = (SELECT common FROM blocks WHERE rowid = ?)), 0) + ?"
			err = d.SQL.QueryRowContext(context.WithoutCancel(ctx), shared, b.rowid, bytes).Scan(&bytes)
		}
		if all.Blocks == 0 {
			all.Last, all.InSegments = b.Last, b.seg != nil
		}
		all.Blocks++
		all.Rows += int64(max(b.Count, 1))
		all.Bytes += bytes
		all.First, at = b.First, b.First
	}
	return all, err
}

// BusySeries returns the IDs of the series that write far more than most.
func (d *DB) BusySeries(ctx context.Context) (map[int64]bool, error) {
	query := "SELECT series FROM (SELECT series FROM blocks ORDER BY rowid DESC LIMIT 20000) GROUP BY series HAVING count(*) >= 4"
	if d.IsSegmented() {
		query += " UNION ALL SELECT id FROM (SELECT id FROM ends WHERE filed > 0 ORDER BY filed DESC LIMIT 500)"
	}
	busy := map[int64]bool{}
	var id int64
	return busy, EachRow(ctx, d.SQL, query, nil, []any{&id}, func() error {
		busy[id] = true
		return nil
	})
}
