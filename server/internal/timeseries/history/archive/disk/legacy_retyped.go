package disk

import (
	"context"
	"errors"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// joinRetyped makes one series of the two that releases up to 0.3.0 have for a variable whose type
// was changed.
func (tx *Tx) joinRetyped(ctx context.Context) error {
	const pairs = `SELECT iif(a.last > b.last, a.key, b.key) FROM series a
		JOIN series b ON b.key = replace(a.key, ' int64 ', ' float64 ') WHERE instr(a.key, ' int64 ')`
	var newer []Key
	var text string
	err := EachRow(ctx, tx, pairs, nil, []any{&text}, func() error {
		if key, err := ParseKey(text); err == nil {
			newer = append(newer, key)
		}
		return nil
	})

	for i := 0; i < len(newer) && err == nil; i++ {
		if err = tx.joinOlder(ctx, newer[i]); errors.Is(err, codec.ErrDamaged) {
			err = nil // they stay apart, and the file opens
		}
	}
	return err
}
