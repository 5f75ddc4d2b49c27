package disk

import (
	"encoding/binary"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// CursorEncoder encodes the rows that one sink appends to the cursor log. An identity is written
// once, and has a number from then on. A row has, as varints:
//
//   - how many identities the earlier rows have numbered, where 0 begins a new numbering;
//   - the count of its cursors;
//   - for each cursor, its number and its time, as differences from the cursor before.
//
// The next unused number is followed by its identity. Series that are polled and sent together
// therefore take the same two bytes each, which compress to almost nothing.
//
// The zero value begins a new numbering. Discard an encoder if one of its rows was not stored.
type CursorEncoder struct {
	numbers map[Identity]int32
}

// Len returns how many identities have a number.
func (e *CursorEncoder) Len() int { return len(e.numbers) }

// Encode returns the next row.
func (e *CursorEncoder) Encode(cursors []Cursor) []byte {
	if e.numbers == nil {
		e.numbers = make(map[Identity]int32, len(cursors))
	}
	row := binary.AppendUvarint(nil, uint64(len(e.numbers)))
	row = binary.AppendUvarint(row, uint64(len(cursors)))

	var lastNumber, lastTime int64
	for _, c := range cursors {
		number, known := e.numbers[c.Identity]
		if !known {
			number = int32(len(e.numbers))
			e.numbers[c.Identity] = number
		}

		row = binary.AppendVarint(row, int64(number)-lastNumber)
		row = binary.AppendVarint(row, c.Time-lastTime)
		if !known {
			row = append(row, c.Identity[:]...)
		}
		lastNumber, lastTime = int64(number), c.Time
	}
	return row
}

// cursorDecoder raises cursors to the times in the rows of one sink.
type cursorDecoder struct {
	cursors  map[Identity]int64
	numbered []Cursor // not in cursors until endNumbering
}

// decode adds the next row. After an error, call endNumbering.
func (d *cursorDecoder) decode(row []byte) error {
	known, n := binary.Uvarint(row)
	if n <= 0 {
		return codec.ErrDamaged
	}
	if known == 0 {
		d.endNumbering()
	}
	count, m := binary.Uvarint(row[n:])
	if m <= 0 || known != uint64(len(d.numbered)) {
		return codec.ErrDamaged
	}
	row = row[n+m:]

	var number, at int64
	for range count {
		numberStep, n := binary.Varint(row)
		timeStep, m := binary.Varint(row[max(n, 0):])
		if n <= 0 || m <= 0 {
			return codec.ErrDamaged
		}
		row = row[n+m:]
		number += numberStep
		at += timeStep

		switch next := int64(len(d.numbered)); {
		case number >= 0 && number < next:
			d.numbered[number].Time = max(d.numbered[number].Time, at)
		case number == next && len(row) >= len(Identity{}):
			d.numbered = append(d.numbered, Cursor{Identity(row), at})
			row = row[len(Identity{}):]
		default:
			return codec.ErrDamaged
		}
	}
	return nil
}

// endNumbering moves the numbered cursors into the result. Later rows that still use their numbers
// are refused.
func (d *cursorDecoder) endNumbering() {
	for _, c := range d.numbered {
		if at, known := d.cursors[c.Identity]; !known || c.Time > at {
			d.cursors[c.Identity] = c.Time
		}
	}
	d.numbered = nil
}
