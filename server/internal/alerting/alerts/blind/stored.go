package blind

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/store"
)

const (
	space = "blind-limits"
	// saveEvery is the maximum learning time that a crash loses. A record is written sooner only
	// when its stage changes.
	saveEvery = 6 * time.Hour
	perCommit = 1000
	// shutdownCommitTimeout is how long a stopping node tries to store what it has learned.
	shutdownCommitTimeout = 2 * time.Second
)

// record is the stored form of a tracker. That of an outage has no Limit.
type record struct {
	Scope    model.Path      `json:"scope,omitzero"`
	Subject  model.Path      `json:"subject"`
	Pushes   bool            `json:"pushes,omitempty"`
	Device   model.Path      `json:"device"`
	DeviceID model.ContextID `json:"device_id"`
	Together bool            `json:"together,omitempty"`

	Limit    lifecycle.Blinded `json:"limit,omitzero"`
	Local    bool              `json:"local,omitempty"`
	Wildcard bool              `json:"wildcard,omitempty"`
	OfModel  bool              `json:"of_model,omitempty"`
	Series   bool              `json:"series,omitempty"`
	Sender   string            `json:"sender,omitempty"`
	Variable string            `json:"variable,omitempty"`
	memo
}

// stage is the coarse state of a tracker that must survive a crash. The record is written when it
// changes.
type stage struct {
	wasGood, seeded, learned bool
	blindCause               string
	quarters                 int           // elapsed quarters of the time that the current fault or silence may last
	periods                  time.Duration // the tracker's age in units of saveEvery, while it is learning
}

// noteProgress has a tracker stored if it has reached a new stage.
func (m *Monitor) noteProgress(t *tracker, length, allowed time.Duration) {
	now := t.stage()
	if allowed > 0 {
		now.quarters = int(min(4*length/allowed, 4))
	} else if !t.group.equipment.condition.answers {
		now.quarters = t.saved.quarters
	}

	if now != t.saved {
		t.saved = now
		m.store(t)
	}
}

// stage returns the tracker's stage without quarters, which noteProgress sets.
func (t *tracker) stage() stage {
	s := stage{seeded: t.Seeded, learned: t.Rhythm != nil && t.Rhythm.Learned, blindCause: t.Told}
	s.wasGood = t.WasGood && !t.isOutage() && t.group.check == "" // a check knows that by itself
	if t.learns() {
		s.periods = t.Age/saveEvery + 1
	}
	return s
}

func (t *tracker) learns() bool { return t.Rhythm != nil || t.HasPauses() }

// store queues a tracker for saving, and assigns its key if it has none.
func (m *Monitor) store(t *tracker) {
	if t.key == "" {
		g, at := t.group, t.at
		if t.isOutage() {
			at = model.Address{}
		}
		t.key = lifecycle.Digest(fmt.Sprintf("%q", []any{g.equipment.scope, g.equipment.subject, fmt.Sprint(g.equipment.pushes), g.definition, g.check, fmt.Sprint(g.wildcard, g.ofModel), at}))
	}
	m.unsaved[t.key] = t
}

// rekey replaces the record of a tracker whose paths have changed.
func (m *Monitor) rekey(t *tracker) {
	if t.key != "" {
		m.unsaved[t.key] = nil
		t.key = ""
		m.store(t)
	}
}

func (t *tracker) encode() []byte {
	g, q := t.group, t.group.equipment
	r := record{Scope: q.scope, Subject: q.subject, Pushes: q.pushes, Device: q.source, DeviceID: q.sourceID, Together: q.inGroupOutage, memo: t.memo}
	if !t.isOutage() {
		r.Limit = g.Blinded
		r.Limit.Path = t.at.Path
		r.Variable = t.at.Name
		r.Local = g.Local
		r.Wildcard = g.wildcard
		r.OfModel = g.ofModel
		r.Series = g.series
		r.Sender = g.sender
	}
	encoded, _ := json.Marshal(r) // it always encodes
	return encoded
}

// Load reads the stored trackers, before the first scan.
func (m *Monitor) Load(ctx context.Context, now model.Time) error {
	m.now = now
	return m.Store.Records(ctx, space, "", func(key string, value []byte) error {
		if !m.restore(key, value) {
			m.unsaved[key] = nil
		}
		return nil
	})
}

func (m *Monitor) restore(key string, value []byte) (readable bool) {
	var r record
	if json.Unmarshal(value, &r) != nil || r.Subject.IsRoot() {
		return false
	}
	isOutage := r.Limit.Definition.IsRoot()
	if hasRhythm := r.Rhythm != nil; hasRhythm != (r.Pushes && !isOutage) {
		return false
	}

	q := m.equipmentAt(equipmentKey{r.Scope, r.Subject, r.Pushes}, r.Device, r.DeviceID)
	q.inGroupOutage = q.inGroupOutage || r.Together && r.Told != ""
	t := q.outage
	if !isOutage {
		g := q.group(groupKey{r.Limit.Definition, r.Limit.Check, r.Wildcard, r.OfModel, r.Series, r.Sender})
		g.Severity = r.Limit.Severity
		g.Local = r.Local
		t = m.newTracker(g, model.Address{Path: r.Limit.Path, Name: r.Variable})
	}

	t.memo = r.memo
	t.key = key
	t.saved = t.stage()
	if t.Bad.Length > 0 || t.Silence.Length > time.Minute {
		t.saved.quarters = -1 // so that the end of that episode is stored
	}
	return true
}

// RunSaves stores the trackers that have changed until ctx ends, and then all that are learning.
func (m *Monitor) RunSaves(ctx context.Context) error {
	for ctx.Err() == nil {
		select {
		case <-m.save:
		case <-ctx.Done():
			continue
		}
		if err := m.flush(ctx); err != nil && ctx.Err() == nil {
			m.Log.Debug("what was learned of watched values cannot be stored now", "error", err)
			backoff.Sleep(ctx, LookEvery)
		}
	}

	m.lock.Lock()
	for _, q := range m.equipment {
		for _, g := range q.groups {
			for _, t := range g.trackers {
				if t.learns() || t.Bad.Length > 0 {
					m.store(t)
				}
			}
		}
	}
	m.lock.Unlock()

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownCommitTimeout)
	defer cancel()
	if err := m.flush(last); err != nil {
		m.Log.Debug("the latest rhythms of watched values were not stored", "error", err)
	}
	return nil
}

func (m *Monitor) flush(ctx context.Context) error {
	for {
		taken, changes := m.takeUnsaved()
		if len(changes) == 0 {
			return nil
		}
		if _, err := m.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			m.putBack(taken)
			return err
		}
	}
}

func (m *Monitor) takeUnsaved() (taken map[string]*tracker, changes []store.Change) {
	m.lock.Lock()
	defer m.lock.Unlock()
	taken = map[string]*tracker{}
	for key, t := range m.unsaved {
		if len(taken) == perCommit {
			break
		}
		taken[key] = t
		delete(m.unsaved, key)
		if t == nil {
			changes = append(changes, store.DeleteRecord{Space: space, Key: key})
		} else {
			changes = append(changes, store.PutRecord{Space: space, Key: key, Value: t.encode()})
		}
	}
	return taken, changes
}

// putBack requeues the trackers of a failed commit, unless they were queued again meanwhile.
func (m *Monitor) putBack(taken map[string]*tracker) {
	m.lock.Lock()
	defer m.lock.Unlock()
	for key, t := range taken {
		if _, newer := m.unsaved[key]; !newer {
			m.unsaved[key] = t
		}
	}
}
