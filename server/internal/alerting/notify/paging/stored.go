package paging

import (
	"cmp"
	"encoding/json"
	"iter"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// storedEntry is the stored form of an Entry or a closedAlert. Older releases read and write it
// too, and during an upgrade they alternate with later ones as cluster leader. So existing fields
// keep their meaning, and a new field may only refine them, because an older leader drops it.
type storedEntry struct {
	Alert    message.Alert `json:"alert"`
	Serial   uint64        `json:"serial,omitempty"`
	Worsened int           `json:"worsened,omitempty"`
	Closed   bool          `json:"closed,omitempty"`
	Mounted  bool          `json:"mounted,omitempty"`
	Reached  bool          `json:"reached,omitempty"`
	Cause    string        `json:"cause,omitempty"`
	Blind    bool          `json:"blind,omitempty"`
	Covers   []model.Path  `json:"covers,omitempty"`

	Handled  bool      `json:"handled,omitempty"`
	AckSent  bool      `json:"ack_sent,omitempty"`
	Done     bool      `json:"done,omitempty"`
	Held     bool      `json:"held,omitempty"`
	Hidden   bool      `json:"hidden,omitempty"`
	Doubtful bool      `json:"doubtful,omitempty"`
	Doubted  time.Time `json:"doubted,omitzero"`
	Dropped  time.Time `json:"dropped,omitzero"` // set in the record of a closure

	Channels     []string       `json:"channels,omitempty"`
	First        time.Time      `json:"first,omitzero"`
	Last         time.Time      `json:"last,omitzero"`
	Steps        int            `json:"steps,omitempty"`
	Told         model.Severity `json:"told,omitempty"`
	ToldWorse    int            `json:"told_worse,omitempty"`
	Announced    []string       `json:"announced,omitempty"`
	Chain        string         `json:"chain,omitempty"`
	UnknownSent  bool           `json:"unknown_sent,omitempty"`
	UnknownShown bool           `json:"unknown_shown,omitempty"`
	Again        bool           `json:"again,omitempty"`

	DoneFor  Reason     `json:"done_for,omitempty"`
	HeldFor  Reason     `json:"held_for,omitempty"`
	AgainFor Reason     `json:"again_for,omitempty"`
	Missed   bool       `json:"missed,omitempty"` // refines Done
	Folded   bool       `json:"folded,omitempty"`
	Site     model.Path `json:"site,omitzero"`
	Began    time.Time  `json:"began,omitzero"`

	Unmarked bool       `json:"unmarked,omitempty"`
	Deferred []Deferral `json:"deferred,omitempty"`
}

func storedOf(e *Entry) *storedEntry {
	sent := &e.Sent
	return &storedEntry{
		Alert: e.Alert, Serial: e.Serial, Worsened: e.Worsened, Closed: e.Closed, Mounted: e.Mounted, Reached: e.Match == Reached,
		Cause: e.Cause, Blind: e.Blind, Covers: e.Covers, Site: e.Site, Began: e.Began,

		Handled: e.Phase == PhaseHandled, AckSent: e.Phase == PhaseAcknowledged,
		Done: e.Finished() || e.Phase == PhaseMissed, DoneFor: e.Skipped, Missed: e.Phase == PhaseMissed,
		Held: e.held(), HeldFor: e.Hold, Hidden: e.Hiding != Shown, Doubtful: e.unconfirmed(), Doubted: e.Doubted,

		Channels: sent.Channels, First: sent.First, Last: sent.Last, Steps: sent.Steps,
		Told: sent.Severity, ToldWorse: sent.Worsened, Announced: sent.Severities, Chain: sent.Chain,
		UnknownSent: sent.Input == InputUnknown, UnknownShown: sent.Input == InputMixed,
		Again: sent.Outdated != "", AgainFor: sent.Outdated, Folded: sent.Folded, Unmarked: sent.Unmarked, Deferred: sent.Deferred,
	}
}

func (s *storedEntry) entry() *Entry {
	e := &Entry{
		Alert: s.Alert, Phase: s.phase(), Sent: s.sent(),
		Facts: Facts{
			Serial: s.Serial, Worsened: s.Worsened, Closed: s.Closed, Mounted: s.Mounted, Site: s.Site,
			Cause: s.Cause, Blind: s.Blind, Covers: s.Covers, Began: s.Began,
		},
	}
	if s.Reached {
		e.Match = Reached
	}
	if e.Phase == PhaseSkipped {
		e.Skipped = cmp.Or(s.DoneFor, ReasonEnded)
	}
	if s.Held {
		e.Hold = cmp.Or(s.HeldFor, ReasonSuppressed)
	}
	if s.Hidden {
		e.Hiding = BehindCause
	}
	if s.Doubtful {
		e.Doubted = cmp.Or(s.Doubted, time.Unix(0, 0).UTC())
	}
	return e
}

func (s *storedEntry) phase() Phase {
	switch told := !s.First.IsZero(); {
	case told && s.Done:
		return PhaseEnded
	case told && s.AckSent:
		return PhaseAcknowledged
	case told:
		return PhaseTold
	case s.Missed:
		return PhaseMissed
	case s.Done:
		return PhaseSkipped
	case s.Handled:
		return PhaseHandled
	}
	return PhaseUntold
}

func (s *storedEntry) sent() Sent {
	sent := Sent{
		Channels: s.Channels, First: s.First, Last: s.Last, Steps: max(s.Steps, 0),
		Severity: s.Told, Worsened: s.ToldWorse, Severities: s.Announced, Chain: s.Chain, Folded: s.Folded,
		Unmarked: s.Unmarked, Deferred: s.Deferred,
	}
	if !s.First.IsZero() && s.Told == 0 { // stored by an older release
		sent.Severity = s.Alert.Level()
		sent.Severities = []string{s.Alert.Severity}
	}
	if s.Again {
		sent.Outdated = cmp.Or(s.AgainFor, ReasonSuppressionEnded)
	}

	switch {
	case s.UnknownSent:
		sent.Input = InputUnknown
	case s.UnknownShown:
		sent.Input = InputMixed
	}
	return sent
}

// Restore reads a record that Changes has returned.
func (t *Tracker) Restore(record []byte) error {
	var s storedEntry
	if err := json.Unmarshal(record, &s); err != nil {
		return err
	}

	if s.Dropped.IsZero() {
		e := s.entry()
		t.put(e)
		t.recountRaise(e)
	} else {
		t.remember(s.Alert.ID, closedAlert{key: s.Alert.Key, serial: s.Serial, at: s.Dropped, ended: !s.Alert.Active, chain: s.Chain})
	}
	return nil
}

// Changes returns the records that have changed since the last call, by the alert's ID. A nil
// record is to be deleted.
func (t *Tracker) Changes() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for id := range t.dirty {
			delete(t.dirty, id)
			if !yield(id, t.recordOf(id)) {
				return
			}
		}
	}
}

func (t *Tracker) recordOf(id string) []byte {
	if e := t.entries[id]; e != nil {
		return message.Marshal(storedOf(e))
	}
	if c, over := t.closed[id]; over {
		alert := message.Alert{ID: id, Key: c.key, Active: !c.ended}
		return message.Marshal(&storedEntry{Alert: alert, Closed: true, Done: true, Serial: c.serial, Chain: c.chain, Dropped: c.at})
	}
	return nil
}

// Forget drops all that the tracker knows. Changes and GatheredChanges then delete its records.
func (t *Tracker) Forget() {
	for id := range t.entries {
		t.dirty[id] = true
	}
	for id := range t.closed {
		t.dirty[id] = true
	}
	for _, o := range t.outages {
		t.markOutageDirty(o)
	}
	for _, n := range t.notes {
		t.dropNote(n)
	}
	for _, f := range t.flaps {
		t.markFlapDirty(f)
	}

	empty := NewTracker(t.policy)
	empty.dirty = t.dirty
	empty.changed = t.changed
	*t = *empty
}
