package paging

import (
	"encoding/json"
	"errors"
	"iter"
	"strings"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// storedGathered is the stored form of what is gathered. One field is set.
type storedGathered struct {
	Outage *outage `json:"outage,omitempty"`
	Note   *note   `json:"note,omitempty"`
	Flap   *flap   `json:"flap,omitempty"`
}

func (t *Tracker) markOutageDirty(o *outage) { t.changed["outage "+o.ID] = true }

// markFlapDirty queues a flap for storing. It stores nothing for a first occurrence that is still
// active, which recountRaise finds again.
func (t *Tracker) markFlapDirty(f *flap) {
	f.stored = f.stored || f.recurring()
	if f.stored {
		t.changed["flap "+f.Key] = true
	}
}

// recountRaise counts the occurrence of a restored entry, unless a record of its flap has it.
func (t *Tracker) recountRaise(e *Entry) {
	counts := e.Told() && e.live() && !e.Alert.Drill()
	if key := e.Alert.Series(); counts && t.flaps[key] == nil {
		t.flaps[key] = &flap{Key: key, Raises: []time.Time{e.Sent.First}, Changed: e.Sent.First, Steps: e.Sent.Steps}
	}
}

func (t *Tracker) putNote(n *note) {
	t.notes[n.Alert.Series()] = n
	t.changed["note "+n.Alert.Series()] = true
}

func (t *Tracker) dropNote(n *note) {
	delete(t.notes, n.Alert.Series())
	t.changed["note "+n.Alert.Series()] = true
}

// GatheredChanges is like Changes, for the records of what is gathered, by their names.
func (t *Tracker) GatheredChanges() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for name := range t.changed {
			delete(t.changed, name)
			if !yield(name, t.gatheredRecord(name)) {
				return
			}
		}
	}
}

func (t *Tracker) gatheredRecord(name string) []byte {
	var s storedGathered
	switch kind, key, _ := strings.Cut(name, " "); kind {
	case "outage":
		s.Outage = t.outages[key]
	case "note":
		s.Note = t.notes[key]
	case "flap":
		s.Flap = t.flaps[key]
	}

	if s == (storedGathered{}) {
		return nil
	}
	return message.Marshal(s)
}

// RestoreGathered reads a record that GatheredChanges has returned.
func (t *Tracker) RestoreGathered(record []byte) error {
	var s storedGathered
	if err := json.Unmarshal(record, &s); err != nil {
		return err
	}

	switch {
	case s.Outage != nil:
		t.outages[s.Outage.ID] = s.Outage
	case s.Note != nil:
		t.notes[s.Note.Alert.Series()] = s.Note
		if t.outages[s.Note.Outage] == nil { // until its record is read, or if that was lost
			t.outages[s.Note.Outage] = &outage{ID: s.Note.Outage, Due: time.Unix(0, 0)}
		}
	case s.Flap != nil:
		s.Flap.Steps = max(s.Flap.Steps, 0)
		s.Flap.stored = true
		t.flaps[s.Flap.Key] = s.Flap
	default:
		return errors.New("the record is empty")
	}
	return nil
}
