package archive

import (
	"cmp"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/journal"
)

// rowBytes is the size at which a row of the journal is full. The recorder waits while a row is built.
const rowBytes = 512 << 10

// fillRow encodes series from the start of list into row, and returns those that did not fit. The
// last row also gets the new beats, so that it has every beat that any of the rows refers to.
func (a *Archive) fillRow(row *journal.Row, list []*series, checkpoint bool) (rest []*series) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := rowWriter{Row: row}
	for ; len(list) > 0 && row.Len() < rowBytes; list = list[1:] {
		s := list[0]
		a.assignNumber(s)
		if checkpoint {
			s.journaled, s.named = 0, false // if it is dirty again, it is in a.dirty too
		} else {
			s.dirty = false
		}
		w.add(s)
	}

	if len(list) == 0 {
		// This groups the contexts of a device, whose equal times then compress to almost nothing.
		slices.SortFunc(a.dirtyPulses, func(a, b *pulse) int { return cmp.Compare(a.id, b.id) })
		for _, p := range a.dirtyPulses {
			row.AddBeats(p.id, p.times[p.journaled:])
			p.journaled, p.dirty = len(p.times), false
		}
		a.dirtyPulses = nil
	}
	return list
}

// rowWriter adds series to a row of the journal. mu and the disk lock are held.
type rowWriter struct {
	*journal.Row
	context     Key // the context of the last name, cached with its text
	contextText string
}

// add appends what the journal lacks of a series.
func (w *rowWriter) add(s *series) {
	part := journal.Part{
		Number: s.number, Data: s.buffer[s.journaled:], Floats: s.key.Type == model.TypeFloat64,
		Repeats: s.snapshot().Repeats, Through: s.through, Placed: s.admitted(),
	}
	if !s.named {
		part.Name = w.nameOf(s)
	}
	w.Add(&part)
	s.journaled, s.named = int32(len(s.buffer)), true
}

func (w *rowWriter) nameOf(s *series) journal.Name {
	key := s.key.unpack()
	name := journal.Name{Variable: key.Name, Type: key.Type}
	if s.pulse != nil {
		name.Pulse = s.pulse.id
	}

	// The journal identifies a context by the key of a placeholder variable.
	key.Name, key.Type = "v", model.TypeBool
	if key != w.context {
		w.context, w.contextText = key, key.Text()
	}
	name.Context = w.contextText
	return name
}
