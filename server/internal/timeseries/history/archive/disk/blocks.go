package disk

import (
	"bytes"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"errors"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// The variables of a context are polled together, so their encoded blocks begin with the same
// timestamps. Because of jitter, that prefix is most of a block whose value does not change. Such a
// prefix is therefore stored once, in the table "common". The data of the block then consists of
// the byte sharedPrefixMark, the ID of the prefix, and the compressed rest.
const (
	sharedPrefixMark = 1 // a zstd frame begins with a different byte
	sharedHeaderSize = 9
	// minSharedBytes is how many non-zero bytes a prefix needs to be shared. Regular timestamps
	// compress to almost nothing anyway.
	minSharedBytes = 24
	maxCommon      = 512 // prefixes that a connection caches
)

// put stores rows, which are in order, as new blocks.
func (l level[T]) put(ctx context.Context, tx *Tx, series int64, rows []T) error {
	for len(rows) > 0 {
		tx.Blocks++
		tx.DB.touch(series, rows[0].At())
		n, encoded, size := l.firstBlock(rows)
		if l.number == LevelSamples && encoded[0] == otherTypeMark {
			if err := tx.noteMixed(ctx); err != nil {
				return err
			}
		}
		common, err := tx.sharePrefix(ctx, encoded[:size])
		if err != nil {
			return err
		}
		var data []byte
		if common.Valid {
			data = binary.LittleEndian.AppendUint64([]byte{sharedPrefixMark}, uint64(common.Int64))
			encoded = encoded[size:]
		}
		_, err = tx.ExecContext(ctx, "INSERT INTO blocks (series, level, first, last, count, common, data) VALUES (?, ?, ?, ?, ?, ?, ?)",
			series, l.number, rows[0].At(), rows[n-1].At(), n, common, append(data, tx.DB.Pack(encoded)...))
		if err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// seenPrefix is a prefix that a recent block had. It stays empty until a second block has the same.
type seenPrefix struct {
	id     int64
	packed []byte
}

// nextCommonID returns the ID for a new prefix. The high bits are a serial number, so that new rows
// of the table are adjacent and touch few pages. The low bits come from the hash, because readers
// cache by ID and a serial number can recur.
func (d *DB) nextCommonID(sum [sha256.Size]byte) int64 {
	const hashBits = 40
	d.serial++
	return int64(d.serial<<hashBits | binary.LittleEndian.Uint64(sum[:])>>(64-hashBits))
}

func isWorthSharing(prefix []byte) bool {
	return len(prefix)-bytes.Count(prefix, []byte{0}) >= minSharedBytes
}

// sharePrefix stores the prefix of a block in the table "common" if a recent block had the same.
// The ID is valid only if the prefix is shared.
func (tx *Tx) sharePrefix(ctx context.Context, prefix []byte) (id sql.NullInt64, err error) {
	if !isWorthSharing(prefix) {
		return id, nil
	}

	d, sum := tx.DB, sha256.Sum256(prefix)
	o, seen := d.seenPrefixes[sum]
	if !seen {
		if len(d.seenPrefixes) >= maxCommon {
			clear(d.seenPrefixes)
		}
		d.seenPrefixes[sum] = seenPrefix{}
		return id, nil
	}
	if o.packed == nil {
		o = seenPrefix{d.nextCommonID(sum), d.Pack(prefix)}
		d.seenPrefixes[sum] = o
	}

	var stored []byte
	if err = tx.QueryRowContext(ctx, "SELECT data FROM common WHERE id = ?", o.id).Scan(&stored); errors.Is(err, sql.ErrNoRows) {
		stored = o.packed
		_, err = tx.ExecContext(ctx, "INSERT INTO common (id, users, data) VALUES (?, 0, ?)", o.id, o.packed)
	}
	return sql.NullInt64{Int64: o.id, Valid: bytes.Equal(stored, o.packed)}, err
}

// unpack decodes the data of a block from the table. In a transaction, the block's row may already
// have been deleted.
func (l level[T]) unpack(d *DB, packed []byte) (rows []T, err error) {
	data := d.unpacked[:0]
	if len(packed) > sharedHeaderSize && packed[0] == sharedPrefixMark {
		prefix, err := d.sharedPrefix(int64(binary.LittleEndian.Uint64(packed[1:])))
		if err != nil {
			return nil, err
		}
		data = append(data, prefix...)
		packed = packed[sharedHeaderSize:]
	}
	if data, err = d.UnpackTo(data, packed); err != nil {
		return nil, err
	}
	d.keepUnpacked(data)
	return l.decode(data)
}

// keepUnpacked reuses the memory of a block for the next one.
func (d *DB) keepUnpacked(data []byte) {
	if cap(data) <= 64<<10 {
		d.unpacked = data
	}
}

// sharedPrefix returns a prefix from the table "common".
func (d *DB) sharedPrefix(id int64) ([]byte, error) {
	if data, cached := d.common[id]; cached {
		return data, nil
	}
	var packed []byte
	if err := d.SQL.QueryRowContext(context.Background(), "SELECT data FROM common WHERE id = ?", id).Scan(&packed); errors.Is(err, sql.ErrNoRows) {
		return nil, codec.ErrDamaged
	} else if err != nil {
		return nil, err
	}
	data, err := d.Unpack(packed)
	if len(d.common) >= maxCommon {
		clear(d.common)
	}
	if err == nil {
		d.common[id] = data
	}
	return data, err
}
