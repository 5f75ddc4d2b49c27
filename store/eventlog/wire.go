package eventlog

import (
	"encoding/binary"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// A recording is encoded as a table of the texts that repeat, followed by numbers and
// length-prefixed bytes in the order of the fields. Details have the form that they have in a row.

type recordingWriter struct {
	words   map[string]int64
	table   []byte
	body    []byte
	scratch []byte

	context     model.ContextID // context of the previous event
	contextWord int64
}

// Marshal encodes a recording for the replicated log.
func (r *Recording) Marshal() ([]byte, error) {
	w := &recordingWriter{words: map[string]int64{}, contextWord: -1}
	w.numbers(uint64(r.Log), uint64(r.Arrived), uint64(len(r.Events)), uint64(len(r.Pieces)))
	for i := range r.Events {
		if err := w.event(&r.Events[i]); err != nil {
			return nil, err
		}
	}
	for i := range r.Pieces {
		if err := w.piece(&r.Pieces[i]); err != nil {
			return nil, err
		}
	}
	if r.Mark != nil {
		w.body = appendBytes(appendBytes(w.body, sqlite.EncodeID(r.MarkOf)), r.Mark)
	}
	return append(appendBytes(make([]byte, 0, len(w.table)+len(w.body)+binary.MaxVarintLen64), w.table), w.body...), nil
}

func (w *recordingWriter) numbers(numbers ...uint64) {
	for _, n := range numbers {
		w.body = binary.AppendUvarint(w.body, n)
	}
}

func (w *recordingWriter) word(text string) int64 {
	id, known := w.words[text]
	if !known {
		id = int64(len(w.words))
		w.words[text] = id
		w.table = appendBytes(w.table, []byte(text))
	}
	return id
}

func (w *recordingWriter) event(e *model.Event) (err error) {
	if w.contextWord < 0 || w.context != e.Context {
		w.context = e.Context
		w.contextWord = w.word(string(sqlite.EncodeID(e.Context)))
	}
	w.numbers(uint64(e.Time), uint64(e.Severity), uint64(w.contextWord), uint64(w.word(e.Source)), uint64(w.word(e.Name)), uint64(len(e.Message)))
	w.scratch, err = appendDetails(w.scratch[:0], e, func(name string) (int64, error) { return w.word(name), nil })
	w.body = appendBytes(append(w.body, e.Message...), w.scratch)
	return err
}

func (w *recordingWriter) piece(p *Piece) error {
	lost := uint64(0)
	if p.Lost {
		lost = 1
	}
	w.body = append(w.body, p.Origin[:]...)
	w.numbers(p.Epoch.Ordinal, p.Epoch.Random, p.First, p.Last, uint64(p.Least), p.Choice, lost)
	w.numbers(p.Before[:]...)
	w.numbers(p.Through[:]...)
	w.numbers(uint64(len(p.Events)))
	for i := range p.Events {
		e := &p.Events[i]
		w.numbers(e.Position.Number, uint64(e.Committed))
		if err := w.event(&e.Event); err != nil {
			return err
		}
	}
	return nil
}

type recordingReader struct {
	details
	words []string
	err   error
}

// UnmarshalRecording decodes what Marshal wrote, and validates it.
func UnmarshalRecording(encoded []byte) (*Recording, error) {
	d := &recordingReader{details: details{rest: encoded}}
	table := details{rest: d.bytes()}
	for len(table.rest) > 0 {
		d.words = append(d.words, string(table.bytes()))
	}
	log := d.uvarint()
	arrived := d.uvarint()
	events := d.count()
	pieces := d.count()
	r := &Recording{Log: model.Log(log), Arrived: model.Time(arrived), Events: make([]model.Event, events), Pieces: make([]Piece, pieces)}
	for i := range r.Events {
		d.event(&r.Events[i])
	}

	for i := range r.Pieces {
		d.piece(&r.Pieces[i])
	}
	if len(d.rest) > 0 {
		r.MarkOf = d.id(d.bytes())
		r.Mark = append([]byte{}, d.bytes()...)
	}
	if d.err != nil {
		return nil, d.err
	}
	malformed := d.bad || table.bad || len(d.rest) > 0
	if malformed || log >= uint64(model.Logs) {
		return nil, model.Errorf(model.KindCorrupt, "a recording cannot be decoded")
	}
	_, err := r.Validate()
	return r, err
}

// count reads the length of a list, whose items take several bytes each.
func (d *recordingReader) count() uint64 {
	n := d.uvarint()
	if n > uint64(len(d.rest))/4 {
		d.bad, d.rest = true, nil
		return 0
	}
	return n
}

func (d *recordingReader) word(id int64) string {
	if id < 0 || id >= int64(len(d.words)) {
		d.bad = true
		return ""
	}
	return d.words[id]
}

func (d *recordingReader) id(raw []byte) (id model.ContextID) {
	if len(raw) != len(id.Node)+24 {
		d.bad = true
		return id
	}
	raw = raw[copy(id.Node[:], raw):]
	id.Epoch = model.Epoch{Ordinal: binary.BigEndian.Uint64(raw), Random: binary.BigEndian.Uint64(raw[8:])}
	id.Number = binary.BigEndian.Uint64(raw[16:])
	return id
}

func (d *recordingReader) event(e *model.Event) {
	e.Time = model.Time(d.uvarint())
	e.Severity = model.Severity(d.uvarint())
	e.Context = d.id([]byte(d.word(int64(d.uvarint()))))
	e.Source = d.word(int64(d.uvarint()))
	e.Name = d.word(int64(d.uvarint()))
	e.Message = string(d.bytes())
	rest := details{rest: d.bytes()}
	if err := rest.into(e, func(id int64) (string, error) { return d.word(id), nil }); err != nil {
		d.err = err
	}
}

func (d *recordingReader) piece(p *Piece) {
	copy(p.Origin[:], d.take(uint64(len(p.Origin))))
	p.Epoch = model.Epoch{Ordinal: d.uvarint(), Random: d.uvarint()}
	p.First = d.uvarint()
	p.Last = d.uvarint()
	p.Least = model.Severity(d.uvarint())
	p.Choice = d.uvarint()
	p.Lost = d.uvarint() != 0
	for _, counts := range []*model.SeverityCounts{&p.Before, &p.Through} {
		for i := range counts {
			counts[i] = d.uvarint()
		}
	}
	p.Events = make([]model.KeptEvent, d.count())
	for i := range p.Events {
		e := &p.Events[i]
		e.Position = model.Position{Epoch: p.Epoch, Number: d.uvarint()}
		e.Committed = model.Time(d.uvarint())
		d.event(&e.Event)
	}
}
