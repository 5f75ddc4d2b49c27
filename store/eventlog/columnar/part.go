package columnar

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// ErrDamaged marks a part that is missing or differs from what was written.
var ErrDamaged = errors.New("compacted events are damaged")

// ErrVersion marks a directory that a later version has written.
var ErrVersion = errors.New("compacted events have an unknown format")

const version = 1

// The parts of a block. The digits of a text column follow its templates, and a spare copy follows
// its original.
const (
	partIdentity = iota
	partIdentitySpare
	partAttributes
	partTimes
	partMessage
	partMessageDigits
	partHeader
	partHeaderDigits
	partFields
	partFieldsDigits
	partFilter

	partsPerBlock = 16
)

// directoryID is the ID of the directory; its spare copy has the next one.
const directoryID = 0

func partID(block, part int) int64 { return int64(block+1)*partsPerBlock + int64(part) }

// maxPartBytes bounds what a part may expand to.
const maxPartBytes = 64 << 20

// How the content of a part is stored, in the byte after the checksum.
const (
	stored = iota
	compressed
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(id int64, content []byte) uint32 {
	// With the ID as the initial value, a part that is intact but in the wrong place fails too.
	return crc32.Update(uint32(id)+1, castagnoli, content)
}

// pack builds a part from its content. With a nil encoder, the content is not compressed.
func pack(id int64, content []byte, encoder *zstd.Encoder) []byte {
	part := make([]byte, 5, 64+len(content)/2)
	if encoder != nil {
		part[4] = compressed
		part = encoder.EncodeAll(content, part)
	} else {
		part = append(part, content...)
	}
	binary.BigEndian.PutUint32(part, checksum(id, part[4:]))
	return part
}

// decoders are pooled rather than shared, so that an idle node holds none.
var decoders = sync.Pool{New: func() any {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxPartBytes))
	if err != nil {
		panic(err) // the options are constant
	}
	return decoder
}}

// unpack verifies a part and returns its content.
func unpack(id int64, part []byte, scratch *Scratch) ([]byte, error) {
	if len(part) < 5 || binary.BigEndian.Uint32(part) != checksum(id, part[4:]) || part[4] > compressed {
		return nil, fmt.Errorf("%w: part %d has the wrong checksum", ErrDamaged, id)
	}
	if part[4] == stored {
		return part[5:], nil
	}
	decoder, _ := decoders.Get().(*zstd.Decoder)
	defer decoders.Put(decoder)
	buffer := scratch.content(id)
	content, err := decoder.DecodeAll(part[5:], (*buffer)[:0])
	if err != nil {
		return nil, fmt.Errorf("%w: part %d: %w", ErrDamaged, id, err)
	}
	*buffer = content
	return content, nil
}

var errMalformed = fmt.Errorf("%w: a part cannot be decoded", ErrDamaged)

// input reads the content of a part. After a malformed value, it returns zeros.
type input struct {
	left    []byte
	bad     bool
	scratch *Scratch
}

func (in *input) uvarint() uint64 {
	n, size := binary.Uvarint(in.left)
	if size <= 0 {
		in.bad, in.left = true, nil
		return 0
	}
	in.left = in.left[size:]
	return n
}

func (in *input) varint() int64 { return unzigzag(in.uvarint()) }

func unzigzag(n uint64) int64 { return int64(n>>1) ^ -int64(n&1) }

// values reads a column that was written with appendValues.
func (in *input) values(rows int) []int64 {
	column := in.scratch.column(rows)
	if in.uvarint() == constant {
		value := int64(in.uvarint())
		for i := range column {
			column[i] = value
		}
		return column
	}

	left, at := in.left, 0
	for i := range column {
		if at+1 < len(left) && left[at]&left[at+1] < 0x80 { // one or two bytes, told apart without a branch
			second := int64(left[at] >> 7)
			column[i] = int64(left[at]&0x7f) | int64(left[at+1])<<7&-second
			at += 1 + int(second)
			continue
		}
		value, size := binary.Uvarint(left[at:])
		in.bad = in.bad || size <= 0
		column[i], at = int64(value), at+max(size, 0)
	}
	in.left = left[at:]
	return column
}

// deltas reads a column that was written with appendDeltas.
func (in *input) deltas(rows int) []int64 {
	sum, unit := in.varint(), int64(in.uvarint())
	column := in.values(rows)
	for i, delta := range column {
		sum += unzigzag(uint64(delta)) * unit
		column[i] = sum
	}
	return column
}

// end returns an error unless the content was well-formed and read completely.
func (in *input) end() error {
	if in.bad || len(in.left) > 0 {
		return errMalformed
	}
	return nil
}

// How a column of numbers is written.
const (
	varying = iota
	constant
)

func appendValues(to []byte, column []int64) []byte {
	same := true
	for _, value := range column {
		same = same && value == column[0]
	}
	if same {
		return binary.AppendUvarint(append(to, constant), uint64(column[0]))
	}
	to = append(slices.Grow(to, 2*len(column)), varying)
	for _, value := range column {
		to = binary.AppendUvarint(to, uint64(value))
	}
	return to
}

// appendDeltas writes the differences between consecutive values, in units of the largest power of
// 1,000 that divides them all, since most timestamps have only seconds or milliseconds. A difference
// may overflow, because the sum that restores it overflows in the same way. It overwrites column.
func appendDeltas(to []byte, column []int64) []byte {
	first, unit := column[0], int64(1e9)
	deltas := column
	for i := len(column) - 1; i > 0; i-- {
		deltas[i] -= column[i-1]
		for unit > 1 && deltas[i] != 0 && deltas[i]%unit != 0 {
			unit /= 1000
		}
	}
	deltas[0] = 0

	for i, delta := range deltas {
		if unit > 1 && delta != 0 { // a division costs more than the rest
			delta /= unit
		}
		deltas[i] = delta<<1 ^ delta>>63
	}
	return appendValues(binary.AppendUvarint(binary.AppendVarint(to, first), uint64(unit)), deltas)
}
