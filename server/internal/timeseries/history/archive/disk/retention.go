package disk

import "context"

// IsDue reports whether the oldest block of a level ends by a time, or began six days before it.
func (tx *Tx) IsDue(ctx context.Context, series int64, level int, through int64) (due bool, err error) {
	const query = "SELECT coalesce((SELECT min(last, first + ?4) <= ?3 FROM blocks WHERE series = ?1 AND level = ?2 AND count > 0 ORDER BY first LIMIT 1), 0)"
	err = tx.QueryRowContext(ctx, query, series, level, through-lengthOf[level]+1, 6*Day).Scan(&due)
	return due, err
}

func (tx *Tx) ShortenIfDue(ctx context.Context, series int64, level int, through int64) error {
	if due, err := tx.IsDue(ctx, series, level, through); err != nil || !due {
		return err
	}
	return tx.Shorten(ctx, series, level, through)
}
