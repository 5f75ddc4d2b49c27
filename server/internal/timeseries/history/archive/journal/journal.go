// Package journal encodes the rows in which an archive notes how its buffers have changed, and
// rebuilds the buffers from them. It does not know what a buffer holds, and does no I/O.
package journal

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"banyan/model"
)

// Name says which series a number stands for.
type Name struct {
	Context  string // what the variables of a context have in common; it is written once for a run of them
	Variable string
	Type     model.Type
	Pulse    uint64 // 0 if it has none
}

// Part is a change of one series, or all that its changes add up to.
type Part struct {
	Number  int64
	Name    Name   // needed in the first part of a number; without a Context it stays as it was
	Cleared bool   // the earlier data is in blocks now
	Data    []byte // is appended to the buffer

	// These replace those of earlier parts.
	Repeats, Through int64
	Placed           bool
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
)

// Row is a row that is being built.
type Row struct {
	Data []byte

	context                  string
	number, repeats, through int64
}

func flag(bit byte, set bool) byte {
	if set {
		return bit
	}
	return 0
}

func appendSized[T string | []byte](to []byte, data T) []byte {
	return append(binary.AppendUvarint(to, uint64(len(data))), data...)
}

// Add appends a part.
func (r *Row) Add(p *Part) {
	named := p.Name.Context != ""
	flags := flag(hasName, named) | flag(hasContext, named && p.Name.Context != r.context) | flag(hasData, len(p.Data) > 0) |
		flag(hasRepeats, p.Repeats != 0) | flag(hasThrough, p.Through != 0) | flag(isPlaced, p.Placed) | flag(isCleared, p.Cleared)
	r.Data, r.number = binary.AppendVarint(append(r.Data, flags), p.Number-r.number), p.Number
	if flags&hasContext != 0 {
		r.Data, r.context = appendSized(r.Data, p.Name.Context), p.Name.Context
	}
	if named {
		r.Data = binary.AppendUvarint(binary.AppendUvarint(appendSized(r.Data, p.Name.Variable), uint64(p.Name.Type)), p.Name.Pulse)
	}
	if len(p.Data) > 0 {
		r.Data = appendSized(r.Data, p.Data)
	}
	if p.Repeats != 0 {
		r.Data, r.repeats = binary.AppendVarint(r.Data, p.Repeats-r.repeats), p.Repeats
	}
	if p.Through != 0 {
		r.Data, r.through = binary.AppendVarint(r.Data, p.Through-r.through), p.Through
	}
}

// AddBeats appends times to a pulse.
func (r *Row) AddBeats(pulse uint64, times []int64) {
	r.Data = binary.AppendUvarint(binary.AppendUvarint(append(r.Data, isBeats), pulse), uint64(len(times)))
	var before int64
	for _, at := range times {
		r.Data, before = binary.AppendVarint(r.Data, at-before), at
	}
}

// Replay adds up rows. Its zero value is ready for the first.
type Replay struct {
	Pulses map[uint64][]int64

	series map[int64]*replayed
	names  map[string]string
}

type replayed struct {
	Part
	next *replayed // what followed it last time, and probably will again
}

var errDamaged = model.Errorf(model.KindCorrupt, "the journal of recorded samples is damaged")

// Apply adds the next row.
func (r *Replay) Apply(row []byte) error {
	if r.series == nil {
		r.Pulses, r.series, r.names = map[uint64][]int64{}, map[int64]*replayed{}, map[string]string{}
	}
	var last Row
	in, s := input{data: row}, &replayed{}
	for len(in.data) > 0 {
		flags := in.data[0]
		if in.data = in.data[1:]; flags&isBeats != 0 {
			r.applyBeats(&in)
			continue
		}
		if last.number += in.signed(); s.next == nil || s.next.Number != last.number {
			if s.next = r.series[last.number]; s.next == nil {
				s.next = &replayed{Part: Part{Number: last.number}}
				r.series[last.number] = s.next
			}
		}
		s = s.next
		r.applyPart(&in, flags, &s.Part, &last)
	}
	if in.failed {
		return errDamaged
	}
	return nil
}

func (r *Replay) applyBeats(in *input) {
	id, at := in.unsigned(), int64(0)
	for n := in.unsigned(); n > 0 && !in.failed; n-- {
		at += in.signed()
		r.Pulses[id] = append(r.Pulses[id], at)
	}
}

func (r *Replay) applyPart(in *input, flags byte, p *Part, last *Row) {
	if flags&hasContext != 0 {
		last.context = string(in.sized())
	}
	if flags&hasName != 0 {
		text := in.sized()
		name, known := r.names[string(text)]
		if !known {
			name = string(text)
			r.names[name] = name
		}
		p.Name = Name{last.context, name, model.Type(in.unsigned()), in.unsigned()}
	}
	if flags&isCleared != 0 {
		p.Data = nil
	}
	if flags&hasData != 0 {
		p.Data = append(p.Data, in.sized()...)
	}
	if p.Repeats, p.Through, p.Placed = 0, 0, flags&isPlaced != 0; flags&hasRepeats != 0 {
		last.repeats += in.signed()
		p.Repeats = last.repeats
	}
	if flags&hasThrough != 0 {
		last.through += in.signed()
		p.Through = last.through
	}
}

// Series returns what the rows add up to for each number, in order. A number whose first part was
// never committed has no name.
func (r *Replay) Series() []*Part {
	all := make([]*Part, 0, len(r.series))
	for s := range maps.Values(r.series) {
		all = append(all, &s.Part)
	}
	slices.SortFunc(all, func(a, b *Part) int { return cmp.Compare(a.Number, b.Number) })
	return all
}

// input reads varints. After an error it returns zeros.
type input struct {
	data   []byte
	failed bool
}

func (in *input) unsigned() uint64 {
	v, n := binary.Uvarint(in.data)
	if n <= 0 {
		in.data, in.failed = nil, true
		return 0
	}
	in.data = in.data[n:]
	return v
}

func (in *input) signed() int64 {
	v := in.unsigned()
	return int64(v>>1) ^ -int64(v&1)
}

func (in *input) sized() (data []byte) {
	n := in.unsigned()
	if n > uint64(len(in.data)) {
		in.data, in.failed = nil, true
		return nil
	}
	data, in.data = in.data[:n], in.data[n:]
	return data
}
