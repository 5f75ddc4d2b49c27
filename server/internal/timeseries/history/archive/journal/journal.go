// Package journal encodes the rows in which an archive notes how its buffers have changed, and
// rebuilds the buffers from them. It does not know what a buffer holds, and does no I/O.
package journal

import (
	"encoding/binary"
	"slices"

	"banyan/model"
)

// Format is how a row is laid out. It is stored beside the row.
type Format int

// A row is a sequence of items, each of several fields.
const (
	// Interleaved has one item after the other.
	Interleaved Format = 1
	// Columnar gathers like fields in columns, which compress better. It begins with their lengths.
	Columnar Format = 2
)

// The columns. A part's data is usually one point: a byte for its time, and a varint. The first byte
// goes to shapes and the last to tails. The bytes that remain all have their high bit set, and so
// compress better.
const (
	heads = iota
	times
	shapes
	floats
	values
	tails
	names
	beats
	columns
)

// Name says which series a number stands for.
type Name struct {
	Context  string // what the variables of a context have in common; it is written once for a run of them
	Variable string
	Type     model.Type
	Pulse    uint64 // 0 if it has none
}

// Part is a change of one series. Replay also uses it for the sum of all changes of a series.
type Part struct {
	Number int64
	Name   Name   // required in the first part of a number; an empty Context keeps the earlier name
	Data   []byte // is appended to the buffer

	// These replace those of earlier parts.
	Repeats, Through int64
	Placed           bool // the series counts against the archive's MaxSeries

	Cleared bool // the earlier data is in blocks now
	Floats  bool // the data is of floats, whose bytes are distributed differently; it is not replayed
}

// An item begins with flags. Numbers and times are differences from the item before, so that the
// items of a poll in which nothing changed are all the same three bytes.
const (
	isBeats = 1 << iota
	hasName
	hasContext
	hasData
	hasRepeats
	hasThrough
	isPlaced
	isCleared

	isCut = isBeats | isCleared // only in a columnar row
)

// previous is what the fields of an item are relative to.
type previous struct {
	context                  string
	number, repeats, through int64

	// In an interleaved row these stay 0.
	pulse uint64
	beat  int64 // the first beat of that pulse
}

// Row is a row that is being built.
type Row struct {
	Format Format

	columns [columns][]byte
	previous
}

// Reset empties the row, and keeps its memory.
func (r *Row) Reset(format Format) {
	r.Format, r.previous = format, previous{}
	for i := range r.columns {
		r.columns[i] = r.columns[i][:0]
	}
}

func (r *Row) column(n int) *[]byte {
	if r.Format == Interleaved {
		n = heads
	}
	return &r.columns[n]
}

func (r *Row) unsigned(column int, v uint64) {
	to := r.column(column)
	*to = binary.AppendUvarint(*to, v)
}

func (r *Row) signed(column int, v int64) { r.unsigned(column, uint64(v<<1^v>>63)) }

func (r *Row) raw(column int, data ...byte) {
	to := r.column(column)
	*to = append(*to, data...)
}

func (r *Row) text(text string) {
	r.unsigned(names, uint64(len(text)))
	to := r.column(names)
	*to = append(*to, text...)
}

func (r *Row) head(flags byte, number int64) {
	r.raw(heads, flags)
	r.signed(heads, number-r.number)
	r.number = number
}

func flag(bit byte, set bool) byte {
	if set {
		return bit
	}
	return 0
}

// Add appends a part.
func (r *Row) Add(p *Part) {
	named := p.Name.Context != ""
	flags := flag(hasName, named) | flag(hasContext, named && p.Name.Context != r.context) | flag(hasData, len(p.Data) > 0) |
		flag(hasRepeats, p.Repeats != 0) | flag(hasThrough, p.Through != 0) | flag(isPlaced, p.Placed) | flag(isCleared, p.Cleared)
	r.head(flags, p.Number)

	if flags&hasContext != 0 {
		r.text(p.Name.Context)
		r.context = p.Name.Context
	}
	if named {
		r.text(p.Name.Variable)
		r.unsigned(names, uint64(p.Name.Type))
		r.unsigned(names, p.Name.Pulse)
	}
	if len(p.Data) > 0 {
		r.addData(p)
	}
	if p.Repeats != 0 {
		r.signed(times, p.Repeats-r.repeats)
		r.repeats = p.Repeats
	}
	if p.Through != 0 {
		r.signed(times, p.Through-r.through)
		r.through = p.Through
	}
}

func (r *Row) addData(p *Part) {
	length, column := uint64(len(p.Data)), values
	if r.Format == Columnar {
		length <<= 1
		if p.Floats {
			length, column = length|1, floats
		}
	}
	r.unsigned(shapes, length)
	r.raw(shapes, p.Data[0])
	if last := len(p.Data) - 1; last > 0 {
		r.raw(column, p.Data[1:last]...)
		r.raw(tails, p.Data[last])
	}
}

// Cut records that the first bytes of a buffer are in blocks now, and leaves the rest of the series
// unchanged. The journal may hold fewer bytes than that. Only a columnar row supports it.
func (r *Row) Cut(number int64, bytes int) {
	r.head(isCut, number)
	r.unsigned(shapes, uint64(bytes))
}

// AddBeats appends times to a pulse.
func (r *Row) AddBeats(pulse uint64, at []int64) {
	r.raw(heads, isBeats)
	r.unsigned(beats, pulse-r.pulse)
	r.unsigned(beats, uint64(len(at)))
	before := r.beat
	for _, time := range at {
		r.signed(beats, time-before)
		before = time
	}
	r.notePulse(r.Format, pulse, at)
}

// notePulse makes the encoding of the next pulse relative to the one whose beats were just added.
func (p *previous) notePulse(format Format, pulse uint64, at []int64) {
	if format == Columnar && len(at) > 0 {
		p.pulse, p.beat = pulse, at[0]
	}
}

// Len returns the bytes of the items.
func (r *Row) Len() (n int) {
	for _, column := range r.columns {
		n += len(column)
	}
	return n
}

// minSection is the size from which compressing a column by itself saves more than it costs.
const minSection = 512

// Sections returns the row in pieces that are best compressed separately. There are none if it is empty.
func (r *Row) Sections() (sections [][]byte) {
	if r.Len() == 0 {
		return nil
	}

	var section []byte
	for i := 0; i < columns && r.Format == Columnar; i++ {
		section = binary.AppendUvarint(section, uint64(len(r.columns[i])))
	}
	for _, column := range r.columns {
		if len(section) >= minSection && len(column) >= minSection {
			sections = append(sections, section)
			section = slices.Clip(column)
		} else {
			section = append(section, column...)
		}
	}
	return append(sections, section)
}
