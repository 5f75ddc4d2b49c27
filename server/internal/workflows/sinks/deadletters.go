package sinks

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"banyan/model"
	"banyan/store"
)

// asideSpace is the record space for dead letters. For each sink it has the totals ("SINK t"), an
// entry for each record ("SINK e NUMBER"), and the record's content in parts
// ("SINK c NUMBER OFFSET"), since the content can exceed the size of a stored record.
const asideSpace = "sinks-aside"

// Limits of what one sink sets aside.
const (
	maxAside      = 10_000
	maxAsideBytes = 64 << 20
)

var errAsideFull = &model.Error{
	Kind: model.KindExhausted, Remedy: "resend or discard them",
	Detail: fmt.Sprintf("the destination refuses a record, and %d records or %d MiB are already set aside", maxAside, maxAsideBytes>>20),
}

// entry describes a record that is set aside.
type entry struct {
	Number int64      `json:"number"`
	ID     string     `json:"id"`
	Time   model.Time `json:"time"`
	Reason string     `json:"reason"`
	Size   int        `json:"size"` // of the stored content
}

// content is stored as a line of JSON, followed by the record as the destination got it.
type content struct {
	Key    string `json:"key"`
	Source source `json:"source"`
	record []byte
}

// totals counts a sink's refused records, and what became of them.
type totals struct {
	Refused     int64      `json:"refused"` // also the number of the latest
	Resent      int64      `json:"resent,omitzero"`
	LastResent  model.Time `json:"last_resent,omitzero"`
	LastDiscard model.Time `json:"last_discard,omitzero"`
}

// deadLetters holds the records that a sink's destination has refused, which the API calls set aside.
// Each is committed before the sink's position passes it, and stays until it is resent or discarded.
// When the store is full, the sink waits.
type deadLetters struct {
	store  *store.Store
	commit func(context.Context, []store.Change) error
	sink   string

	updating sync.Mutex // held during resend and discard, so that no record is sent twice

	mu      sync.Mutex // guards the rest
	loaded  bool       // false after a failed commit, which may have taken effect
	totals  totals
	entries []entry // by number
	ids     map[string]bool
	size    int
}

func newDeadLetters(s *store.Store, commit func(context.Context, []store.Change) error, sink model.ContextID) *deadLetters {
	return &deadLetters{store: s, commit: commit, sink: sink.String()}
}

func (a *deadLetters) key(prefix string, e *entry) string {
	return fmt.Sprintf("%s %s %016x", a.sink, prefix, e.Number)
}

func (a *deadLetters) partKey(e *entry, offset int) string {
	return fmt.Sprintf("%s %08x", a.key("c", e), offset)
}

func putAside(key string, value any) store.Change {
	encoded, _ := json.Marshal(value) // entries and totals have only texts, numbers and times
	return store.PutRecord{Space: asideSpace, Key: key, Value: encoded}
}

func (a *deadLetters) load(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.loadLocked(ctx)
}

func (a *deadLetters) loadLocked(ctx context.Context) error {
	if a.loaded {
		return nil
	}

	var entries []entry
	err := a.store.Records(ctx, asideSpace, a.sink+" e", func(_ string, value []byte) error {
		entries = append(entries, entry{})
		return json.Unmarshal(value, &entries[len(entries)-1])
	})
	if err == nil {
		err = a.store.Records(ctx, asideSpace, a.sink+" t", func(_ string, value []byte) error { return json.Unmarshal(value, &a.totals) })
	}
	if err != nil {
		return fmt.Errorf("reading the records that are set aside: %w", err)
	}

	a.entries = entries
	a.ids = map[string]bool{}
	a.size = 0
	for _, e := range entries {
		a.ids[e.ID] = true
		a.size += e.Size
	}
	a.loaded = true
	return nil
}

// save commits changes with the new totals. The caller holds mu.
func (a *deadLetters) save(ctx context.Context, next totals, changes []store.Change) error {
	callCtx, cancel := withGrace(ctx, commitGrace)
	defer cancel()
	if err := a.commit(callCtx, append(changes, putAside(a.sink+" t", next))); err != nil {
		a.loaded = false
		return fmt.Errorf("storing the records that are set aside: %w", err)
	}
	a.totals = next
	return nil
}

func (a *deadLetters) has(id string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.ids[id]
}

// add numbers a record and stores it, unless its ID is there already.
func (a *deadLetters) add(ctx context.Context, e entry, c content) error {
	head, err := json.Marshal(c)
	if err != nil {
		return err
	}
	encoded := slices.Concat(head, []byte{'\n'}, c.record)

	a.mu.Lock()
	defer a.mu.Unlock()
	switch err := a.loadLocked(ctx); {
	case err != nil || a.ids[e.ID]:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case len(a.entries) >= maxAside || a.size >= maxAsideBytes:
		return errAsideFull
	}

	next := a.totals
	next.Refused++
	e.Number = next.Refused
	e.Size = len(encoded)
	changes := []store.Change{putAside(a.key("e", &e), e)}
	for at := 0; at < e.Size; at += store.MaxRecordBytes {
		changes = append(changes, store.PutRecord{Space: asideSpace, Key: a.partKey(&e, at), Value: encoded[at:min(at+store.MaxRecordBytes, e.Size)]})
	}
	if err := a.save(ctx, next, changes); err != nil {
		return err
	}

	a.entries = append(a.entries, e)
	a.ids[e.ID] = true
	a.size += e.Size
	return nil
}

// list returns the entries, oldest first.
func (a *deadLetters) list(ctx context.Context) ([]entry, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	err := a.loadLocked(ctx)
	return slices.Clone(a.entries), err
}

// read returns the content of an entry, unless that was removed meanwhile.
func (a *deadLetters) read(ctx context.Context, e *entry) (c content, found bool, err error) {
	var encoded []byte
	err = a.store.Records(ctx, asideSpace, a.key("c", e), func(_ string, part []byte) error {
		encoded = append(encoded, part...)
		return nil
	})
	if err != nil || encoded == nil {
		return c, false, err
	}

	head, record, _ := bytes.Cut(encoded, []byte{'\n'})
	c.record = record
	err = json.Unmarshal(head, &c)
	return c, err == nil, err
}

// update removes some entries, replaces others, and updates the totals, in one commit. The caller
// holds updating.
func (a *deadLetters) update(ctx context.Context, removed, replaced []entry, count func(*totals)) error {
	var changes []store.Change
	for _, e := range replaced {
		changes = append(changes, putAside(a.key("e", &e), e))
	}
	for _, e := range removed {
		changes = append(changes, store.DeleteRecord{Space: asideSpace, Key: a.key("e", &e)})
		for at := 0; at < e.Size; at += store.MaxRecordBytes {
			changes = append(changes, store.DeleteRecord{Space: asideSpace, Key: a.partKey(&e, at)})
		}
	}
	if len(changes) == 0 {
		return nil
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.loadLocked(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	next := a.totals
	if len(removed) > 0 {
		count(&next)
	}
	if err := a.save(ctx, next, changes); err != nil {
		return err
	}

	a.loaded = false
	return a.loadLocked(context.WithoutCancel(ctx))
}

// addTo adds the totals to the counts of a position, and returns how many records are set aside.
func (a *deadLetters) addTo(p *position, now model.Time) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	p.Sent += a.totals.Resent
	p.LastSent = max(p.LastSent, a.totals.LastResent)
	p.Dropped += a.totals.Refused - a.totals.Resent
	if a.totals.LastDiscard > p.LastDropTime {
		p.drop(a.totals.LastDiscard, 0, "records that the destination had refused were discarded")
	}

	// Health checks read a recent loss from last_drop, so a record that can still be resent must not
	// replace it.
	if len(a.entries) > 0 && !isRecent(p.LastDropTime, now) {
		if at := a.entries[len(a.entries)-1].Time; at > p.LastDropTime {
			p.drop(at, 0, dropSetAside)
		}
	}
	return int64(len(a.entries))
}
