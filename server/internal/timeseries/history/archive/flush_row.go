package archive

import (
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/journal"
)

const (
	// rowBytes ends a row of the journal. The recorder waits while one is built.
	rowBytes = 512 << 10
	// minSection is the size from which compressing a section by itself saves more than it costs.
	minSection = 2 << 10
)

// nextRow encodes the first series of a list, and returns the others. The last row also has the new
// beats, which are then all that any of the rows refers to.
//
// A row compresses better if like parts stand together, so new floats and other new values each have
// a section. A part with a name stays in order, since it shares its context with its neighbours.
func (a *Archive) nextRow(list []*series, checkpoint bool) (sections [][]byte, rest []*series) {
	a.mu.Lock()
	defer a.mu.Unlock()
	row := rowWriter{Row: journal.Row{Data: make([]byte, 0, min(rowBytes, 32*len(list)))}}
	var floats, others []*series
	for deferred := 0; len(list) > 0 && len(row.Data)+deferred < rowBytes; list = list[1:] {
		s := list[0]
		if a.number(s); checkpoint {
			s.journaled, s.named = 0, false // if it is dirty again, it is in a.dirty too
		} else {
			s.dirty = false
		}

		added := len(s.buffer) - int(s.journaled)
		switch {
		case added == 0 || !s.named:
			row.add(s)
			continue
		case s.key.Type == model.TypeFloat64:
			floats = append(floats, s)
		default:
			others = append(others, s)
		}
		deferred += added
	}

	for _, section := range [][]*series{floats, others} {
		row.endSection()
		for _, s := range section {
			row.add(s)
		}
	}
	row.endSection()

	if len(list) == 0 {
		for _, p := range a.beating {
			row.AddBeats(p.id, p.times[p.journaled:])
			p.journaled, p.dirty = len(p.times), false
		}
		a.beating = nil
	}
	return append(row.sections, row.Data[row.ended:]), list
}

// rowWriter adds series to a row of the journal. mu and the disk lock are held.
type rowWriter struct {
	journal.Row
	sections [][]byte
	ended    int // how much of the row is in sections

	context     Key // of the last name
	contextText string
}

// add appends what the journal lacks of a series.
func (w *rowWriter) add(s *series) {
	part := journal.Part{Number: s.number, Data: s.buffer[s.journaled:], Repeats: s.snapshot().Repeats, Through: s.through, Placed: s.placed()}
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

	if key.Name, key.Type = "v", model.TypeBool; key != w.context {
		w.context, w.contextText = key, key.Text()
	}
	name.Context = w.contextText
	return name
}

func (w *rowWriter) endSection() {
	if len(w.Data)-w.ended >= minSection {
		w.sections = append(w.sections, w.Data[w.ended:])
		w.ended = len(w.Data)
	}
}
