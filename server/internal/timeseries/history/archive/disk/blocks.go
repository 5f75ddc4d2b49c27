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

// The variables of a context are polled together, so their blocks begin with the same times, which
// jitter makes the larger part of a block whose value does not change. Such a beginning is stored
// once, in the table common. The data of the block is then sharing, the ID, and the packed rest.
const (
	sharing     = 1 // zstd begins with another byte
	sharingSize = 9
	// worthSharing is how many bytes other than 0 a beginning needs. Regular times pack to nothing anyway.
	worthSharing = 24
	maxCommon    = 512 // that a connection remembers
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
		common, err := tx.share(ctx, encoded[:size])
		if err != nil {
			return err
		}
		var data []byte
		if common.Valid {
			data = binary.LittleEndian.AppendUint64([]byte{sharing}, uint64(common.Int64))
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

// offer is a beginning that a recent block had. It is empty until a second block has the same.
type offer struct {
	id     int64
	packed []byte
}

// nextCommonID begins with a serial number, so that new rows of the table lie together and take few
// pages to write. The rest is from the hash: readers cache by ID, and a serial number can recur.
func (d *DB) nextCommonID(sum [sha256.Size]byte) int64 {
	const hashBits = 40
	d.serial++
	return int64(d.serial<<hashBits | binary.LittleEndian.Uint64(sum[:])>>(64-hashBits))
}

func isWorthSharing(beginning []byte) bool {
	return len(beginning)-bytes.Count(beginning, []byte{0}) >= worthSharing
}

// share stores the beginning of a block if a recent block had the same, and returns its ID.
func (tx *Tx) share(ctx context.Context, beginning []byte) (id sql.NullInt64, err error) {
	if !isWorthSharing(beginning) {
		return id, nil
	}

	d, sum := tx.DB, sha256.Sum256(beginning)
	o, seen := d.offered[sum]
	if !seen {
		if len(d.offered) >= maxCommon {
			clear(d.offered)
		}
		d.offered[sum] = offer{}
		return id, nil
	}
	if o.packed == nil {
		o = offer{d.nextCommonID(sum), d.Pack(beginning)}
		d.offered[sum] = o
	}

	var stored []byte
	if err = tx.QueryRowContext(ctx, "SELECT data FROM common WHERE id = ?", o.id).Scan(&stored); errors.Is(err, sql.ErrNoRows) {
		stored = o.packed
		_, err = tx.ExecContext(ctx, "INSERT INTO common (id, users, data) VALUES (?, 0, ?)", o.id, o.packed)
	}
	return sql.NullInt64{Int64: o.id, Valid: bytes.Equal(stored, o.packed)}, err
}

// open decodes the data of a block. In a transaction, the block may have been deleted already.
func (l level[T]) open(d *DB, packed []byte) (rows []T, err error) {
	data := d.unpacked[:0]
	if len(packed) > sharingSize && packed[0] == sharing {
		beginning, err := d.beginning(int64(binary.LittleEndian.Uint64(packed[1:])))
		if err != nil {
			return nil, err
		}
		data, packed = append(data, beginning...), packed[sharingSize:]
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

func (d *DB) beginning(id int64) ([]byte, error) {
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
