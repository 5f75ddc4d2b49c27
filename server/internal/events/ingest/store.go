package ingest

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"banyan/internal/quarantine"
	"banyan/model"
)

// ErrUnfit is wrapped by a Recorder's error if the events themselves are the cause: one is invalid, or
// together they are too large. The Recorder then gets them again in smaller parts.
var ErrUnfit = errors.New("the log refuses it")

// DropReporter is an optional interface of a Recorder. It is notified of the records of a
// successful request that did not become events. cause is the error of the first one.
type DropReporter interface {
	Dropped(ctx context.Context, count int, cause error)
}

func reportDropped(ctx context.Context, to Recorder, count int, cause error) {
	if reporter, ok := to.(DropReporter); ok && count > 0 {
		reporter.Dropped(ctx, count, cause)
	}
}

// maxQuarantined limits the warnings that one request causes. It equals the number of entries that
// the quarantine lists.
const maxQuarantined = 1000

// unusable collects the records of a plain JSON request that do not become events.
type unusable struct {
	count        int
	first        error
	placeholders []model.Event
}

// add notes a record. Its number counts from 1, and is 0 if it is not known.
func (u *unusable) add(number int, text string, why error) {
	u.count++
	if u.count > maxQuarantined {
		return
	}

	where, cause := "a record of a request", why
	if number > 0 {
		where = "record " + strconv.Itoa(number) + " of a request"
		cause = &recordError{number, why}
	}
	if u.first == nil {
		u.first = cause
	}
	u.placeholders = append(u.placeholders, quarantine.Event(where, text, why))
}

// outcome is the response to a plain JSON request.
type outcome struct {
	Kept        int    `json:"kept"`
	Quarantined int    `json:"quarantined,omitempty"`
	Rejected    int    `json:"rejected,omitempty"` // unusable, and not in the quarantine either
	Problem     string `json:"problem,omitempty"`  // of the first unusable record
}

// storePlain stores the usable records of a text, and quarantines the others. If none is usable, it
// stores nothing. Its error is the Recorder's, errTooMany, or that of the first record.
func (c *Config) storePlain(ctx context.Context, to Recorder, text string) (outcome, error) {
	if !c.Quarantine {
		return c.storeWhole(ctx, to, text)
	}

	r, err := decodeRequest(text, c)
	if err != nil {
		c.Counters.Refused.Add(1)
		return outcome{}, model.Errorf(model.KindInvalid, "%w: send %d at most, of this size", err, r.records())
	}
	records, bad := r.records(), &r.unusable
	c.Counters.Received.Add(int64(records))

	w := writer{to: to, cfg: c, refused: func(e *model.Event, why error) { bad.add(0, jsonOf(e), why) }}
	err = w.write(ctx, r.events, plainBytes+model.MaxEventBytes)
	c.Counters.Kept.Add(int64(w.stored))
	c.Counters.Refused.Add(int64(bad.count))
	switch {
	case err != nil, bad.count == 0:
		return outcome{Kept: w.stored}, err
	case bad.count == records:
		return outcome{}, bad.first
	}

	quarantiner := writer{to: to, cfg: c, refused: func(*model.Event, error) {}}
	// If this fails, the records count as rejected. Refusing the request instead would make the sender
	// repeat the events that are already stored.
	_ = quarantiner.write(ctx, bad.placeholders, partBytes)
	reportDropped(ctx, to, bad.count, bad.first)
	return outcome{Kept: w.stored, Quarantined: quarantiner.stored, Rejected: bad.count - quarantiner.stored, Problem: bad.first.Error()}, nil
}

// storeWhole stores all records of a text, or none.
func (c *Config) storeWhole(ctx context.Context, to Recorder, text string) (outcome, error) {
	events, err := decodePlain(text, c)
	if err != nil {
		c.Counters.Refused.Add(1)
		return outcome{}, model.Errorf(model.KindInvalid, "%w", err)
	}
	if len(events) == 0 {
		return outcome{}, nil
	}

	c.Counters.Received.Add(int64(len(events)))
	kept, err := to.Record(ctx, events)
	c.Counters.Kept.Add(int64(kept))
	return outcome{Kept: kept}, err
}

// writer stores events in parts that a Recorder accepts.
type writer struct {
	to      Recorder
	cfg     *Config
	refused func(e *model.Event, why error) // called for an event that the Recorder refuses even alone
	stored  int
}

// write stores events in order. After an error the first parts may be stored.
func (w *writer) write(ctx context.Context, events []model.Event, maxBytes int) error {
	for len(events) > 0 {
		n := partLength(events, w.cfg.MaxEvents, maxBytes)
		if err := w.writePart(ctx, events[:n]); err != nil {
			return err
		}
		events = events[n:]
	}
	return nil
}

// writePart stores a part, splitting it in half until the Recorder accepts the pieces.
func (w *writer) writePart(ctx context.Context, part []model.Event) error {
	kept, err := w.to.Record(ctx, slices.Clone(part)) // processors modify events, even if storing then fails
	switch {
	case err == nil:
		w.stored += kept
		return nil
	case !errors.Is(err, ErrUnfit):
		return err
	case len(part) == 1:
		w.refused(&part[0], err)
		return nil
	}

	half := len(part) / 2
	if err := w.writePart(ctx, part[:half]); err != nil {
		return err
	}
	return w.writePart(ctx, part[half:])
}

// partLength returns how many of the first events fit in one part; at least one.
func partLength(events []model.Event, maxEvents, maxBytes int) int {
	maxEvents = min(maxEvents, len(events))
	size := events[0].Size()
	for i := 1; i < maxEvents; i++ {
		size += events[i].Size()
		if size > maxBytes {
			return i
		}
	}
	return maxEvents
}

// jsonOf encodes an event as a JSON record again, for the quarantine.
func jsonOf(e *model.Event) string {
	out := strconv.AppendInt([]byte(`{"time":`), int64(e.Time), 10)
	for _, part := range [][2]string{{"name", e.Name}, {"severity", e.Severity.String()}, {"source", e.Source}, {"message", e.Message}} {
		out = appendText(append(out, `,"`+part[0]+`":`...), part[1])
	}

	out = append(out, `,"fields":{`...)
	for i, f := range e.Fields {
		if i > 0 {
			out = append(out, ',')
		}
		out = f.Value.AppendJSON(append(appendText(out, f.Name), ':'))
	}
	return string(out) + "}}"
}
