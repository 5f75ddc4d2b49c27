package eventlog

import (
	"errors"
	"math"

	"banyan/model"
	"banyan/store"
	"banyan/store/internal/sqlite"
)

// MaxMarkBytes is the maximum size of a mark, a device's stored read position.
const MaxMarkBytes = 64 << 10

// Recording is a set of events that are stored atomically: new local events, or pieces copied from
// other nodes. Like a Commit it is deterministic: everything that could vary is decided beforehand.
type Recording struct {
	Log     model.Log
	Arrived model.Time // when the node received them
	Events  []model.Event
	Pieces  []Piece
	MarkOf  model.ContextID // the device that Mark belongs to
	Mark    []byte          // the device's read position after these events; nil keeps the old one
}

// Validate checks the events and limits, and returns the recording's approximate size in bytes.
func (r *Recording) Validate() (size int, err error) {
	if len(r.Mark) > MaxMarkBytes {
		return 0, model.Errorf(model.KindInvalid, "a mark has %d bytes, at most %d are allowed", len(r.Mark), MaxMarkBytes)
	}
	for i := range r.Events {
		if err := r.Events[i].Validate(); err != nil {
			return 0, model.Errorf(model.KindInvalid, "event %d of %d: %w", i+1, len(r.Events), err)
		}
		size += r.Events[i].Size()
	}
	for i := range r.Pieces {
		more, err := r.Pieces[i].validate()
		if err != nil {
			return 0, err
		}
		size += more
	}
	return size + len(r.Mark), nil
}

// validate checks that a piece has only events of its range, in order.
func (p *Piece) validate() (size int, err error) {
	invalidRange := p.First == 0 || p.First > p.Last || p.Last > math.MaxInt64
	if invalidRange || p.Lost && len(p.Events) > 0 {
		return 0, model.Errorf(model.KindInvalid, "a piece of another node's events from %d to %d", p.First, p.Last)
	}
	before := p.First - 1
	for i := range p.Events {
		e := &p.Events[i]
		if n := e.Position.Number; n <= before || n > p.Last {
			return 0, model.Errorf(model.KindInvalid, "event %d of another node stands behind %d, in a piece from %d to %d", n, before, p.First, p.Last)
		}
		if err := e.Validate(); err != nil {
			return 0, err
		}
		before, size = e.Position.Number, size+e.Size()
	}
	return size + 64, nil
}

// Write stores validated recordings in order, in one transaction, and returns once they are on
// disk. For each it returns the position of its first new event; the others follow consecutively.
// Copied events that are already here are skipped. After an error nothing is stored. The error is a
// *Failure, and unless it is Full, nothing more may be written.
func (l *Log) Write(group []*Recording) ([]model.Position, error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.write(group, store.Stamp{})
}

// write is Write with writing held. A stamp other than zero is stored with the events.
func (l *Log) write(group []*Recording, at store.Stamp) ([]model.Position, error) {
	if l.active == nil {
		return nil, model.Errorf(model.KindUnavailable, "the event log is closed")
	}
	if err := l.forgetOldEpochs(); err != nil {
		return nil, err
	}
	var first []model.Position
	err := l.transaction(func(w *segmentWriter) (err error) {
		if first, err = w.write(l, group); err != nil {
			return err
		}
		if err := w.session.PutApplied(sqlite.Stamp(at)); err != nil {
			return err
		}
		return w.putKept(at, w.keptAfter)
	})
	if err != nil {
		return nil, err
	}
	if at.Index > l.active.applied.Index {
		l.active.applied = at
	}

	l.noteEnd()
	for _, r := range group {
		if r.Mark != nil {
			l.active.marks[string(sqlite.EncodeID(r.MarkOf))] = r.Mark
		}
	}
	return first, nil
}

// transaction changes the active segment atomically. The caller holds writing.
func (l *Log) transaction(do func(*segmentWriter) error) error {
	w := l.active
	before, known := *w, len(w.ids)
	w.changed = w.changed[:0]
	err := l.cfg.Fault("events write")
	if err == nil {
		err = w.session.Transaction(func() error {
			if err := do(w); err != nil {
				return err
			}
			return l.cfg.Fault("events commit")
		})
	}
	if err == nil {
		l.publish(w)
		return nil
	}

	w.undo(&before, known)
	if sqlite.IsIndexFull(err) {
		if problem := w.session.EraseFailedCommit(); problem != nil {
			return &store.Failure{File: "event log", Doing: "committing", Err: errors.Join(err, problem)}
		}
	}
	return eventFailure("writing", err)
}

func eventFailure(doing string, err error) error {
	if err == nil {
		return nil
	}
	return &store.Failure{File: "event log", Doing: doing, Full: store.IsFull(err), Err: err}
}

// undo restores the in-memory state after a failed transaction.
func (w *segmentWriter) undo(before *segmentWriter, known int) {
	w.now = before.now
	w.own = before.own
	w.epochs = before.epochs
	w.run = before.run
	w.late = before.late
	w.contextID = 0
	w.newCounts, w.sums = w.newCounts[:0], sums{}
	clear(w.changedSets)
	if len(w.ids) > known {
		for text, id := range w.ids {
			if id > int64(known) {
				delete(w.ids, text)
			}
		}
	}
}

// publish makes a committed transaction visible to readers.
func (l *Log) publish(w *segmentWriter) {
	l.severe.note(w.now)
	w.mu.Lock()
	for _, r := range w.changed {
		w.runs.put(r)
	}
	w.segment.late = w.late
	w.mu.Unlock()
	l.numbered.Store(w.now.Number)
	l.total.Store(w.now.Counts.Sum())
	chain := w.epochs
	l.chain.Store(&chain)
	l.last.Store(int64(w.now.Key))
	l.publishCovered(w)
}

// write writes recordings within a transaction.
func (w *segmentWriter) write(l *Log, group []*Recording) ([]model.Position, error) {
	if w.epochs.Last().Epoch != l.epoch {
		begin := model.Begin{Epoch: l.epoch, First: w.now.Number + 1}
		if err := w.insertEpoch(begin); err != nil {
			return nil, err
		}
		if err := w.noteCountedOwn(l.node); err != nil {
			return nil, err
		}
		w.epochs = append(w.epochs[:len(w.epochs):len(w.epochs)], begin)
	}

	first := make([]model.Position, len(group))
	w.rows, w.arena = w.rows[:0], w.arena[:0]
	for i, r := range group {
		first[i] = model.Position{Epoch: l.epoch, Number: w.now.Number + 1}
		if err := w.record(l, r); err != nil {
			return nil, err
		}
	}
	if err := w.insert(); err != nil {
		return nil, err
	}

	for i := range w.changed {
		if err := w.putRun(&w.changed[i]); err != nil {
			return nil, err
		}
	}
	if w.late != w.segment.late {
		if err := w.putLate(); err != nil {
			return nil, err
		}
	}
	return first, w.putCounters(1)
}

// record builds a recording's rows, and the runs that give their sources.
func (w *segmentWriter) record(l *Log, r *Recording) error {
	own := model.EventSource{Origin: l.node, Epoch: l.epoch}
	for i := range r.Events {
		w.now.Number++
		if err := w.encode(&r.Events[i], w.now.Number, r.Arrived, nil); err != nil {
			return err
		}
		w.own[r.Events[i].Severity]++
		w.extend(own, w.now.Number, w.now.Number)
		if err := w.sum(own); err != nil {
			return err
		}
		if w.now.Number%CountedEvery == 0 {
			if err := w.noteCountedOwn(l.node); err != nil {
				return err
			}
		}
	}

	for i := range r.Pieces {
		if err := w.copyPiece(l, &r.Pieces[i], r.Arrived); err != nil {
			return err
		}
	}
	if r.Mark == nil {
		return nil
	}
	return w.putMark(string(sqlite.EncodeID(r.MarkOf)), r.Mark)
}

// copyPiece builds the rows for a piece's events that are not here yet, and updates coverage.
func (w *segmentWriter) copyPiece(l *Log, p *Piece, arrived model.Time) error {
	if l.tooOld(p.EventSource) {
		return nil
	}
	settled, began := p.First, w.now.Key
	here, err := w.storedByFilter(l, p)
	if err != nil {
		return err
	}

	for i := range p.Events {
		e := &p.Events[i]
		if here[e.Position.Number] || w.has(p.EventSource, e.Position.Number, e.Severity) {
			continue
		}
		if err := w.encode(&e.Event, e.Position.Number, arrived, &e.Committed); err != nil {
			return err
		}
		w.extend(p.EventSource, settled, e.Position.Number)
		if err := w.sum(p.EventSource); err != nil {
			return err
		}
		settled = e.Position.Number + 1
	}

	setID := int64(max(p.Least, model.SeverityDebug))
	if p.Choice != 0 && !p.Lost {
		setID = int64(p.Choice)
		if err := w.limitChoices(p.EventSource, setID); err != nil {
			return err
		}
	}
	if p.Lost {
		setID = numbersLost
	}
	if err := w.cover(p.EventSource, setID, p.First, p.Last); err != nil {
		return err
	}
	return w.noteCountedPiece(p, began)
}

// extend extends the last run to the newest row, or starts a new run if the numbers do not continue
// it.
func (w *segmentWriter) extend(source model.EventSource, first, last uint64) {
	if w.run.origin != source.Origin || w.run.epoch != source.Epoch || first != w.run.last+1 {
		w.run = run{from: w.now.Key, origin: source.Origin, epoch: source.Epoch, first: first}
	}
	w.run.to, w.run.last = w.now.Key, last
	if n := len(w.changed); n > 0 && w.changed[n-1].from == w.run.from {
		w.changed[n-1] = w.run
	} else {
		w.changed = append(w.changed, w.run)
	}
}
