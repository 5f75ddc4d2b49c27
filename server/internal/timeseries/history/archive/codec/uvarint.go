package codec

import (
	"encoding/binary"
	"math/bits"
)

func uvarintSize(v uint64) int { return (bits.Len64(v|1) + 6) / 7 }

// putUvarint is binary.PutUvarint without a loop. It pads the number with zeros to ten bytes.
func putUvarint(to []byte, v uint64) (size int) {
	size = uvarintSize(v)

	// Spread the low 56 bits over eight bytes, by halves.
	low := v&0x0fffffff | v<<4&0x0fffffff_00000000
	low = low&0x00003fff_00003fff | low<<2&0x3fff0000_3fff0000
	low = low&0x007f007f_007f007f | low<<1&0x7f007f00_7f007f00
	continued := 0x80808080_80808080 & (uint64(1)<<(8*uint(size-1)) - 1)

	binary.LittleEndian.PutUint64(to, low|continued)
	to[8], to[9] = byte(v>>56), byte(v>>63) // bit 63 is also the ninth byte's continuation bit
	return size
}

// uvarint is binary.Uvarint without a loop, unless the number is near the end of the data.
func uvarint(from []byte) (v uint64, size int) {
	if len(from) < binary.MaxVarintLen64 {
		return binary.Uvarint(from)
	}

	v = binary.LittleEndian.Uint64(from)
	ends := ^v & 0x80808080_80808080
	v &= (ends ^ (ends - 1)) & 0x7f7f7f7f_7f7f7f7f

	// Gather the bits of eight bytes, by halves.
	v = v&0x007f007f_007f007f | v>>1&0x3f803f80_3f803f80
	v = v&0x00003fff_00003fff | v>>2&0x0fffc000_0fffc000
	v = v&0x0fffffff | v>>4&0x00ffffff_f0000000
	switch {
	case ends != 0:
		return v, bits.TrailingZeros64(ends)/8 + 1
	case from[8] < 0x80:
		return v | uint64(from[8])<<56, 9
	}
	return binary.Uvarint(from)
}
