package disk

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"banyan/server/internal/timeseries/history/archive/plan"
)

// usage is the bytes of the file, of its pages in use, and of the rollups in those.
type usage struct {
	Size, Used int64
	Levels     [plan.Levels]plan.Usage
}

func UsageOf(ctx context.Context, q querier) (u usage, err error) {
	const query = `SELECT page_count * page_size, (page_count - freelist_count) * page_size, rollup_bytes, daily_bytes
		FROM pragma_page_count, pragma_page_size, pragma_freelist_count, state`
	err = q.QueryRowContext(ctx, query).Scan(&u.Size, &u.Used, &u.Levels[LevelRollups].Bytes, &u.Levels[LevelDays].Bytes)
	return u, err
}

// Age fills in the age of the oldest block of each level.
func (u *usage) Age(ctx context.Context, q querier, now int64) error {
	for level := range u.Levels {
		var last int64
		err := q.QueryRowContext(ctx, "SELECT last FROM blocks WHERE level = ? AND count > 0 ORDER BY last LIMIT 1", level).Scan(&last)
		if u.Levels[level].Empty = errors.Is(err, sql.ErrNoRows); err == nil {
			u.Levels[level].Age = time.Duration(max(0, now-last)) * time.Millisecond
		} else if !u.Levels[level].Empty {
			return err
		}
	}
	return nil
}

// OldBlock is a block that is about to give way.
type OldBlock struct {
	Series, Through int64
	Level           int
	Key             string
}

// OldestBlocks returns the oldest blocks of the finest level that meet a condition: at most 64, and
// no more than add up to some bytes. They give way to others, so the caller measures again.
func OldestBlocks(ctx context.Context, q querier, bytes int64, condition string, args ...any) (chosen []OldBlock, err error) {
	query := `SELECT series, level, last, length(data), coalesce((SELECT key FROM series WHERE id = blocks.series), '')
		FROM blocks WHERE count > 0 AND ` + condition + ` ORDER BY level, last LIMIT 64`
	var b OldBlock
	var length int64
	err = EachRow(ctx, q, query, args, []any{&b.Series, &b.Level, &b.Through, &length, &b.Key}, func() error {
		if bytes <= 0 || len(chosen) > 0 && b.Level != chosen[0].Level {
			return ErrEnough
		}
		b.Through += lengthOf[b.Level] - 1
		chosen, bytes = append(chosen, b), bytes-length
		return nil
	})
	return chosen, err
}
