package devicehub

import (
	"slices"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/liveness"
	"banyan/model"
	"banyan/tree"
)

const (
	noteRhythms = "rhythms"
	// saveRhythmsEvery is the maximum learning time that a crash loses.
	saveRhythmsEvery = 6 * time.Hour
	// maxRhythms limits the values whose rhythm a node learns. Each takes up to 1 KB.
	maxRhythms = 500_000
	// sameBurst is how far apart the messages may be that a device sends at one time.
	sameBurst = time.Minute
)

// rhythms learns how often the pushed values of one context are reported, and tells which are overdue.
// Package liveness has the rule. Time in which a value is not good for another reason does not count.
type rhythms struct {
	device *contextSink

	mu      sync.Mutex // guards the rest
	schema  *model.Schema
	byIndex []*pulse          // for schema; nil until a variable has had a value
	byName  map[string]*pulse // nil until the note has been read
	savedAt time.Time
	changed bool // there was a report since then
}

// pulse is what is known of one value. Its JSON form is stored.
type pulse struct {
	liveness.Value
	Source model.Time `json:"source"` // of its latest reading
	Last   uint64     `json:"last"`   // a digest of that reading
	// Silent is set from when it is overdue until its next reading.
	Silent bool `json:"silent,omitempty"`

	runs    bool // its driver has published it as good
	counted time.Time
	resent  model.Time // when a retained message last repeated it, which its driver takes for its time
}

// advance counts the time since the last call.
func (v *pulse) advance(now time.Time) {
	if v.runs {
		v.Pass(now.Sub(v.counted), liveness.Alive)
	}
	v.counted = now
}

// isJudged reports whether the values are pushed, and have no expiry by a setting. r may be nil.
func (r *rhythms) isJudged() bool { return r != nil && r.device.byRhythm.Load() }

// pulseOf returns the pulse of a variable, or nil if it has none. mu is held.
func (r *rhythms) pulseOf(p *contextSink, s *sinkSlots, variable int) *pulse {
	if r.schema != s.schema {
		r.schema = s.schema
		r.byIndex = make([]*pulse, len(s.schema.Variables))
	}
	if !s.has(variable) {
		return nil
	}
	if v := r.byIndex[variable]; v != nil {
		return v
	}

	name := s.schema.Variables[variable].Name
	if !p.hub.isReported(s.schema, name, p == r.device) || p.hub.rhythmCount.Load() >= maxRhythms {
		return nil
	}
	if r.byName == nil {
		p.ReadNote(noteRhythms, &r.byName)
		r.savedAt = time.Now()
	}
	if r.byName == nil {
		r.byName = map[string]*pulse{}
	}
	if v := r.byName[name]; v == nil || v.Rhythm == nil {
		r.byName[name] = &pulse{Value: liveness.Value{Rhythm: &liveness.Rhythm{}}}
	}
	r.byIndex[variable] = r.byName[name]
	p.hub.rhythmCount.Add(1) // the next sweep corrects it
	return r.byName[name]
}

// hear learns from updates, and returns them with those marked stale that only repeat an overdue value.
// given are the updates before keepTimesOfRepeats.
func (p *contextSink) hear(s *sinkSlots, updates, given []devices.Update) []devices.Update {
	r := s.rhythms
	if !r.isJudged() {
		return updates
	}
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()

	heard := updates
	for i := range updates {
		u := updates[i]
		if u.Expires {
			continue
		}
		v := r.pulseOf(p, s, u.Variable)
		if v == nil {
			continue
		}

		v.advance(now)
		v.runs = u.Quality.Level == model.Good && !u.Value.IsNone()
		digest := liveness.Digest(u.Value)
		if u.Source != given[i].Source {
			v.resent = given[i].Source
		} else if u.Source == v.resent && digest == v.Last {
			u.Source = v.Source
		}

		isNew := u.Source != v.Source || digest != v.Last
		switch {
		case v.runs && isNew:
			v.Rhythm.Numeric = liveness.IsNumber(u.Value.Type())
			v.Report(digest == v.Last)
			v.Silent = false
			v.resent = 0
			r.changed = true
		case v.runs && v.Silent:
			u.Quality = model.QualityStale
		}
		v.Source = u.Source
		v.Last = digest

		if u.Source != updates[i].Source || u.Quality != updates[i].Quality {
			heard = slices.Clone(heard)
			heard[i] = u
		}
	}
	return heard
}

// interrupt stops the clocks of all values, since their device has failed. r may be nil.
func (r *rhythms) interrupt() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for _, v := range r.byName {
		if v != nil {
			v.advance(now)
			v.runs = false
		}
	}
}

// overdue marks the values that have just become overdue, and returns their slots. A value without a
// rhythm is overdue if all that have one are, and the device has sent nothing since. mu is held.
func (r *rhythms) overdue(first tree.Slot, now time.Time) (slots []tree.SlotRun) {
	mark := func(variable int) {
		r.byIndex[variable].Silent = true
		slots = append(slots, tree.SlotRun{First: first + tree.Slot(variable), Count: 1})
	}
	for i, v := range r.byIndex {
		if v == nil {
			continue
		}
		v.advance(now)
		if v.runs && !v.Silent && v.IsOverdue() {
			mark(i)
		}
	}

	if len(slots) > 0 && r.hasStopped() {
		for i, v := range r.byIndex {
			if v != nil && v.runs && !v.Silent {
				mark(i)
			}
		}
	}
	return slots
}

// hasStopped reports whether nothing has arrived since the values with a rhythm stopped. mu is held.
func (r *rhythms) hasStopped() bool {
	var silentSince, heard model.Time
	for _, v := range r.byIndex {
		switch {
		case v == nil:
		case v.Silent:
			silentSince = max(silentSince, v.Source)
		case v.runs && v.Rhythm.SteadyPeriod() > 0:
			return false
		default:
			heard = max(heard, v.Source)
		}
	}
	return time.Duration(heard-silentSince) <= sameBurst
}

// sweep publishes the overdue values of a context as stale, and stores its rhythms when that is due. It
// returns how many values it follows.
func (p *contextSink) sweep(stopping bool) (count int64) {
	s := p.slots.Load()
	if s == nil || !s.rhythms.isJudged() || !p.order.TryLock() { // a sender may be waiting for the disk
		return 0
	}
	defer p.order.Unlock()
	if s != p.slots.Load() {
		return 0
	}
	r, now := s.rhythms, time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()

	var slots []tree.SlotRun
	if r.schema == s.schema && !stopping {
		slots = r.overdue(s.run.First, now)
	}
	if len(slots) > 0 {
		var batch tree.Batch
		markQuality(p.hub.tree, slots, model.QualityStale, &batch)
		p.hub.tree.Publish(&batch)
	}

	isDue := stopping || now.Sub(r.savedAt) >= saveRhythmsEvery
	if len(slots) > 0 || r.changed && isDue {
		p.WriteNote(noteRhythms, r.byName)
		r.savedAt = now
		r.changed = false
	}
	return int64(len(r.byName))
}
