// Package dedup deduplicates events that are sent with an Idempotency-Key, so that a repeated
// request is stored only once. It does not decode or authorize requests.
//
// Request IDs are in node.db and events are not, and no transaction spans both. So a receipt is
// stored with the events, as a mark in one of the log's receipt slots, and then copied to node.db.
// A slot is reused only after that. Marks are replicated, also by older members, so the next leader
// finds what was not copied.
package dedup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store"
	"banyan/store/eventlog"
)

// Appender appends events to a node's logs.
type Appender struct {
	env      controller.Env
	router   *router.Router
	receipts [model.Logs]receipts
}

// New returns the node's Appender. There must be only one, because it owns the receipt slots.
func New(env controller.Env, r *router.Router) *Appender { return &Appender{env: env, router: r} }

// receiptSlots is how many requests with a key each log stores at once. Others wait.
const receiptSlots = 16

// Outcome is the outcome of a request with events.
type Outcome struct {
	Count int `json:"count"`
	// First is the position of the first event. It is zero if the receipt was read from a mark,
	// which is written before the events are numbered.
	First model.Position `json:"first,omitzero"`
}

// receipt records that the events of a request were stored.
type receipt struct {
	ID      []byte     `json:"id"`
	Digest  []byte     `json:"digest"`
	Expiry  model.Time `json:"expiry"`
	Outcome Outcome    `json:"outcome"`
}

// receipts are the receipt slots of one log.
type receipts struct {
	load sync.Once
	free chan int

	mu       sync.Mutex             // guards uncopied
	uncopied [receiptSlots]*receipt // nil where node.db is known to have it
}

// slotID names a slot's mark. No context has such an ID.
func slotID(slot int) model.ContextID { return model.ContextID{Number: uint64(slot) + 1} }

func (a *Appender) receiptsOf(log *eventrecorder.Log) *receipts {
	r := &a.receipts[log.Of]
	r.load.Do(func() {
		r.free = make(chan int, receiptSlots)
		for slot := range receiptSlots {
			if found := new(receipt); json.Unmarshal(log.Kept.Mark(slotID(slot)), found) == nil && len(found.ID) == len(store.RequestID{}) {
				r.uncopied[slot] = found
			}
			r.free <- slot
		}
	})
	return r
}

func (r *receipts) get(slot int) *receipt {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.uncopied[slot]
}

func (r *receipts) put(slot int, to *receipt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.uncopied[slot] = to
}

func (r *receipts) find(id store.RequestID, now model.Time) *receipt {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, found := range r.uncopied {
		if found != nil && bytes.Equal(found.ID, id[:]) && found.Expiry >= now {
			return found
		}
	}
	return nil
}

// Key identifies a request with events. The zero key is none.
type Key struct {
	text string
	Part int // index of the part, if a request is stored in several parts
}

const keyReused = "this Idempotency-Key was already used with other events"

// IsKeyReused reports whether Append has refused a request for its key, and not for its events.
func IsKeyReused(err error) bool {
	refusal, is := errors.AsType[*model.Error](err)
	return is && refusal.Detail == keyReused
}

// KeyOf takes any text as a key: senders of events use UUIDs or their own batch numbers.
func KeyOf(header http.Header) Key { return Key{text: header.Get("Idempotency-Key")} }

// Append stores events of a context. With a key, a repeated request is not stored again. Events
// without a source get sender, which is not part of the request's identity: a retry may come from
// another address.
func (a *Appender) Append(ctx context.Context, log *eventrecorder.Log, contextID model.ContextID, events []model.Event, sender string, key Key) (Outcome, error) {
	var digest [sha256.Size]byte
	if key.text != "" {
		content, err := (&eventlog.Recording{Log: log.Of, Events: events, MarkOf: contextID, Mark: []byte{}}).Marshal()
		if err != nil {
			return Outcome{}, model.Errorf(model.KindInvalid, "the events cannot be encoded: %w", err)
		}
		digest = sha256.Sum256(content)
	}
	for i := range events {
		if events[i].Source == "" {
			events[i].Source = sender
		}
	}
	if key.text == "" {
		added, err := log.Offer(ctx, contextID, events, nil)
		return Outcome{added.Count, added.First}, err
	}
	// Each user, log and context has keys of its own.
	sum := sha256.Sum256(fmt.Appendf(nil, "events %q %s %s %d %s", auth.CallerOf(ctx).Principal.Chain.Person.Name, log.Of, contextID, key.Part, key.text))
	id := store.RequestID(sum[:16])
	unlock, err := a.router.LockRequest(ctx, id)
	if err != nil {
		return Outcome{}, err
	}
	defer unlock()
	switch earlier, err := a.earlierReceipt(ctx, log, id); {
	case err != nil:
		return Outcome{}, err
	case earlier == nil:
		return a.appendWithReceipt(ctx, log, contextID, events, &receipt{ID: id[:], Digest: digest[:], Expiry: model.TimeOf(a.env.Now().Add(router.RequestMemory))})
	case !bytes.Equal(earlier.Digest, digest[:]):
		return Outcome{}, &model.Error{Kind: model.KindInvalid, Detail: keyReused, Remedy: "give each request its own key"}
	default:
		return earlier.Outcome, nil
	}
}

// earlierReceipt returns nil for a new request. It looks at the slots first, because a receipt
// leaves them only after node.db has it.
func (a *Appender) earlierReceipt(ctx context.Context, log *eventrecorder.Log, id store.RequestID) (*receipt, error) {
	inSlot := a.receiptsOf(log).find(id, model.TimeOf(a.env.Now()))
	known, found, err := a.env.Store.Request(ctx, id)
	if err != nil || !found {
		return inSlot, err
	}
	earlier := &receipt{Digest: known.Digest}
	if err := json.Unmarshal(known.Result, &earlier.Outcome); err != nil {
		return nil, model.Errorf(model.KindCorrupt, "the outcome of an earlier request with this Idempotency-Key is damaged: %w", err)
	}
	return earlier, nil
}

func (a *Appender) appendWithReceipt(ctx context.Context, log *eventrecorder.Log, contextID model.ContextID, events []model.Event, r *receipt) (Outcome, error) {
	slots := a.receiptsOf(log)
	var slot int
	select {
	case slot = <-slots.free:
		defer func() { slots.free <- slot }()
	case <-ctx.Done():
		return Outcome{}, ctx.Err()
	}
	if err := a.copyReceipt(ctx, slots, slot); err != nil {
		return Outcome{}, err
	}
	first, err := log.OfferMarked(ctx, contextID, events, slotID(slot), func(count int) []byte {
		r.Outcome.Count = count
		mark, _ := json.Marshal(r) // numbers and bytes always encode
		return mark
	})
	if err != nil {
		return Outcome{}, err // if the outcome is unknown the node stops, and the next one reads the mark
	}
	r.Outcome.First = first
	slots.put(slot, r)
	_ = a.copyReceipt(ctx, slots, slot) // the events are stored; the slot's next user tries again
	return r.Outcome, nil
}

// copyReceipt copies a slot's receipt to node.db. Copying it twice does no harm.
func (a *Appender) copyReceipt(ctx context.Context, slots *receipts, slot int) error {
	if r := slots.get(slot); r != nil && r.Expiry >= model.TimeOf(a.env.Now()) {
		outcome, _ := json.Marshal(r.Outcome) // numbers always encode
		id := store.RequestID(r.ID)
		_, err := a.env.Commits.Do(ctx, store.Commit{
			Class: store.ClassEvents, Start: &store.RequestStart{ID: id, Digest: r.Digest, Expiry: r.Expiry}, Done: &store.RequestDone{ID: id, Result: outcome},
		})
		if err != nil {
			return err
		}
	}
	slots.put(slot, nil)
	return nil
}
