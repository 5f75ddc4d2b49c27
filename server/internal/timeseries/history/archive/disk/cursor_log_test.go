package disk

import (
	"encoding/binary"
	"maps"
	"testing"
)

func FuzzDecodeCursors(f *testing.F) {
	f.Add(new(CursorEncoder).Encode([]Cursor{{Identity{1}, 7}, {Identity{2}, 1 << 52}, {Identity{1}, 9}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		_ = (&cursorDecoder{cursors: map[Identity]int64{}}).decode(data)

		// The same bytes also make cursors, in rows of any length.
		var encoder CursorEncoder
		decoder, want := cursorDecoder{cursors: map[Identity]int64{}}, map[Identity]int64{}
		var row []Cursor
		for ; len(data) > 8; data = data[9:] {
			c := Cursor{Identity{data[0] % 8}, int64(binary.LittleEndian.Uint64(data[1:]))}
			if at, known := want[c.Identity]; !known || c.Time > at {
				want[c.Identity] = c.Time
			}
			if row = append(row, c); data[0]%2 == 0 && len(data) >= 18 {
				continue
			}
			if err := decoder.decode(encoder.Encode(row)); err != nil {
				t.Fatal(err)
			}
			row = nil
		}

		decoder.endNumbering()
		if !maps.Equal(decoder.cursors, want) {
			t.Fatalf("got %v, want %v", decoder.cursors, want)
		}
	})
}
