package journal

import (
	"cmp"
	"encoding/binary"
	"slices"

	"banyan/model"
)

// Replay rebuilds the buffers by applying rows in order. Its zero value is ready to use.
type Replay struct {
	Pulses map[uint64][]int64

	series map[int64]*replayed
	names  map[string]string
}

type replayed struct {
	Part
	next *replayed // the series that followed it in the last row, to save a map lookup
}

var errDamaged = model.Errorf(model.KindCorrupt, "the journal of recorded samples is damaged")

// Apply adds the next row.
func (r *Replay) Apply(format Format, row []byte) error {
	if r.series == nil {
		r.Pulses = map[uint64][]int64{}
		r.series = map[int64]*replayed{}
		r.names = map[string]string{}
	}
	in, s := newInput(format, row), &replayed{}
	for len(in.columns[heads]) > 0 && !in.failed {
		flags := in.raw(heads, 1)[0]
		if flags&isCut == isBeats {
			r.applyBeats(in)
			continue
		}

		in.number += in.signed(heads)
		s = r.after(s, in.number)
		if flags == isCut {
			s.cut(in.unsigned(shapes))
		} else {
			r.applyPart(in, flags, &s.Part)
		}
	}
	if in.failed {
		return errDamaged
	}
	return nil
}

// after finds or adds the series with a number. s is the series before it in the row.
func (r *Replay) after(s *replayed, number int64) *replayed {
	if s.next == nil || s.next.Number != number {
		s.next = r.series[number]
	}
	if s.next == nil {
		s.next = &replayed{Part: Part{Number: number}}
		r.series[number] = s.next
	}
	return s.next
}

func (p *Part) cut(bytes uint64) {
	if bytes >= uint64(len(p.Data)) {
		p.Data, p.Repeats = nil, 0
	} else {
		p.Data = slices.Clone(p.Data[bytes:])
	}
}

func (r *Replay) applyBeats(in *input) {
	id, at := in.pulse+in.unsigned(beats), in.beat
	known := len(r.Pulses[id])
	for n := in.unsigned(beats); n > 0 && !in.failed; n-- {
		at += in.signed(beats)
		r.Pulses[id] = append(r.Pulses[id], at)
	}
	in.notePulse(in.format, id, r.Pulses[id][known:])
}

func (r *Replay) applyPart(in *input, flags byte, p *Part) {
	if flags&hasContext != 0 {
		in.context = string(in.text())
	}
	if flags&hasName != 0 {
		text := in.text()
		name, known := r.names[string(text)]
		if !known {
			name = string(text)
			r.names[name] = name
		}
		p.Name = Name{in.context, name, model.Type(in.unsigned(names)), in.unsigned(names)}
	}
	if flags&isCleared != 0 {
		p.Data = nil
	}
	if flags&hasData != 0 {
		p.Data = in.appendData(p.Data)
	}

	p.Repeats = 0
	p.Through = 0
	p.Placed = flags&isPlaced != 0
	if flags&hasRepeats != 0 {
		in.repeats += in.signed(times)
		p.Repeats = in.repeats
	}
	if flags&hasThrough != 0 {
		in.through += in.signed(times)
		p.Through = in.through
	}
}

// Series returns the accumulated state of each series, ordered by number, and ends the replay. A
// number whose first part was never committed has no name.
func (r *Replay) Series() []*Part {
	all := make([]*Part, 0, len(r.series))
	for _, s := range r.series {
		s.next = nil // so that each part can be collected once it is used
		all = append(all, &s.Part)
	}
	r.series = nil
	slices.SortFunc(all, func(a, b *Part) int { return cmp.Compare(a.Number, b.Number) })
	return all
}

// input reads the fields of a row. After an error it returns zeros.
type input struct {
	format  Format
	columns [columns][]byte
	failed  bool
	previous
}

func newInput(format Format, row []byte) *input {
	whole := &input{format: Interleaved, columns: [columns][]byte{heads: row}}
	if format != Columnar {
		whole.failed = format != Interleaved
		return whole
	}

	var lengths [columns]uint64
	for i := range lengths {
		lengths[i] = whole.unsigned(heads)
	}
	in := &input{format: format}
	for i, length := range lengths {
		in.columns[i] = whole.raw(heads, length)
	}
	in.failed = whole.failed
	return in
}

func (in *input) column(n int) *[]byte {
	if in.format == Interleaved {
		n = heads
	}
	return &in.columns[n]
}

func (in *input) unsigned(column int) uint64 {
	from := in.column(column)
	v, n := binary.Uvarint(*from)
	if n <= 0 {
		in.failed = true
		return 0
	}
	*from = (*from)[n:]
	return v
}

func (in *input) signed(column int) int64 {
	v := in.unsigned(column)
	return int64(v>>1) ^ -int64(v&1)
}

func (in *input) raw(column int, n uint64) (data []byte) {
	from := in.column(column)
	if n > uint64(len(*from)) {
		in.failed = true
		return nil
	}
	data, *from = (*from)[:n], (*from)[n:]
	return data
}

func (in *input) text() []byte { return in.raw(names, in.unsigned(names)) }

func (in *input) appendData(to []byte) []byte {
	length, column := in.unsigned(shapes), values
	if in.format == Columnar {
		if length&1 != 0 {
			column = floats
		}
		length >>= 1
	}
	to = append(to, in.raw(shapes, 1)...)
	if length == 1 {
		return to
	}
	return append(append(to, in.raw(column, length-2)...), in.raw(tails, 1)...)
}
