package ingest

import (
	"context"
	"slices"

	"banyan/model"
)

// batch holds the events of one OTLP request, and counts the records that were rejected.
type batch struct {
	events        []model.Event
	bytesLeft     int // remaining capacity in bytes
	records       int // records seen
	rejected      int
	firstErr      error // why the first rejected record was rejected
	firstRejected int   // its number, from 1; 0 if it is not known

	scratch    fields
	fieldArena fieldArena
}

// maxRecordBytes limits an encoded record. It exceeds the limit of an event by more than any
// encoding adds.
const maxRecordBytes = 4 * model.MaxEventBytes

// add converts a record of size bytes to an event. err is a problem found while decoding it.
func (b *batch) add(r *logRecord, from *origin, size int, err error) {
	b.records++
	if size > maxRecordBytes {
		err = tooLong(size)
	}
	if b.full() {
		err = errFull
	}
	var e model.Event
	if err == nil {
		e, err = r.event(from, &b.scratch)
	}
	if err != nil {
		b.reject(b.records, err)
		return
	}
	b.bytesLeft -= estimatedSize(&e)
	e.Fields = b.fieldArena.clone(e.Fields)
	b.events = append(b.events, e)
}

// full reports whether all further records will be rejected.
func (b *batch) full() bool { return b.bytesLeft <= 0 }

// expect preallocates for the announced records, up to a limit so that a sender cannot exhaust
// memory.
func (b *batch) expect(records int) { b.events = slices.Grow(b.events, min(records, 1<<13)) }

func (b *batch) reject(number int, err error) {
	if b.rejected == 0 {
		b.firstErr, b.firstRejected = err, number
	}
	b.rejected++
}

var errFull = model.Errorf(model.KindExhausted, "the request before it has as many events as fit in one: send fewer at once")

func tooLong(size int) error {
	return model.Errorf(model.KindInvalid, "it has %d bytes, at most %d are allowed", size, maxRecordBytes)
}

// record stores the events, in parts that a Recorder accepts. After an error the first parts may be
// stored, and the sender will repeat them.
func (b *batch) record(ctx context.Context, to Recorder, cfg *Config) error {
	w := writer{to: to, cfg: cfg, refused: func(_ *model.Event, why error) { b.reject(0, why) }}
	err := w.write(ctx, b.events, partBytes)
	cfg.Counters.Received.Add(int64(b.records))
	cfg.Counters.Refused.Add(int64(b.rejected))
	cfg.Counters.Kept.Add(int64(w.stored))
	if err == nil {
		reportDropped(ctx, to, b.rejected, b.firstErr)
	}
	return err
}
