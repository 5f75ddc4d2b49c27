package mapping

import (
	"cmp"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
)

// MaxBytes is the size of the largest payload that a View takes.
const MaxBytes = 256 << 10

// Message is one payload of a device.
type Message struct {
	Key      string // where it arrived: a routing key or a resource
	Payload  []byte
	At       model.Time // when it was measured; 0 for now
	Timed    bool       // At is the sender's
	Stale    bool       // the message was queued for an unknown time
	Complete bool       // it is the device's present state: a value that it omits does not exist
	// Delivery is what the sender's acknowledgement waits for; nil if there is none.
	Delivery *devices.Delivery

	when    When
	content *Content // nil unless it has been parsed
	taken   receipt  // nil unless the sender is told what was stored
}

// View publishes the values in messages: as the points of a profile or, without one, as variables
// that it discovers. A value never replaces a newer one. A View is safe for concurrent use.
type View struct {
	shape      *model.Schema
	layout     *layout // nil without a profile
	staleAfter time.Duration

	mu     sync.Mutex       // guards the rest, and keeps publications in order
	last   []devices.Update // the last update of each point
	groups map[string]*group
}

// NewView makes the view of a device whose driver has the schema base. Values become stale after
// staleAfter, or never if it is 0.
func NewView(in Profiles, base *model.Schema, profile string, staleAfter time.Duration) (*View, error) {
	v := &View{shape: base, staleAfter: staleAfter}
	if profile == "" {
		return v, nil
	}
	p, err := Find(in, base.Kind, profile)
	if err != nil {
		return nil, err
	}
	var ok bool
	if v.layout, ok = p.Driver.(*layout); !ok {
		return nil, devices.BadSetting(devices.SettingProfile, "the profile %s was not made for this driver", profile)
	}
	v.shape, v.last = p.Schema(base), make([]devices.Update, len(v.layout.points))
	for i := range v.last {
		v.last[i].Variable = len(base.Variables) + i
	}
	return v, nil
}

// Shape is the driver's schema with the profile's points.
func (v *View) Shape() *model.Schema { return v.shape }

// Points lists the points of the profile, if there is one.
func (v *View) Points() []*Mapped {
	if v.layout == nil {
		return nil
	}
	return v.layout.points
}

// Take publishes what it can read in a message, and hands it to history. The error names the first
// thing that it cannot read or store; its kind is unavailable if sending the message again can help.
func (v *View) Take(publish devices.Publisher, m Message) (err error) {
	m.content = cmp.Or(m.content, &Content{Payload: m.Payload, TooLarge: len(m.Payload) > MaxBytes})
	if objects := Objects(m.content, v.stamp()); objects != nil {
		return v.takeEach(publish, m, objects)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(m.Payload) > MaxBytes {
		v.mark(publish, m.Key, Unreadable)
		return model.Errorf(model.KindInvalid, "the message has %d bytes, at most %d are allowed", len(m.Payload), MaxBytes)
	}
	now := model.TimeOf(time.Now())
	if m.when, err = v.when(&m, now); err != nil {
		if m.Complete {
			v.mark(publish, m.Key, Unreadable) // nothing else would end the last values
		}
		return err
	}
	if v.layout == nil {
		return v.discover(publish, m, now)
	}
	return v.takePoints(publish, m, now)
}

// when returns the time in the payload, or else that of the message.
func (v *View) when(m *Message, now model.Time) (When, error) {
	w := When{At: now, Present: m.Complete}
	switch {
	case v.layout != nil && v.layout.time != nil && !v.layout.time.Silent(m.content):
		m.Stale = false
		return w.In(m.content, v.layout.time, now)
	case m.Timed:
		return w.Own(m.At, now)
	}
	w.At = min(cmp.Or(m.At, now), now)
	return w, nil
}

func (v *View) takePoints(publish devices.Publisher, m Message, now model.Time) (err error) {
	b := batch{to: publish, m: &m, now: now}
	for i, p := range v.layout.points {
		if p.Key != "" && p.Key != m.Key {
			continue
		}
		value, quality, ok := model.Value{}, Unsupported, true
		if !p.Silent(m.content) {
			value, quality, ok = p.Value(m.content)
		} else if !m.Complete {
			continue
		}
		if !ok && err == nil {
			err = model.Errorf(model.KindInvalid, "the message has no valid %s for the point %s", p.Type, p.Name)
		}
		b.add(p.Name, &v.last[i], value, quality, cmp.Or(p.expire, v.staleAfter))
	}
	if len(b.names) == 0 {
		return model.Errorf(model.KindInvalid, "the message has none of the profile's points")
	}
	return cmp.Or(b.deliver(), err)
}

// batch is the readings that a message has for one context.
type batch struct {
	to  devices.Publisher
	m   *Message
	now model.Time

	live     []devices.Update
	readings []devices.Reading
	names    []string // of the readings
}

func (b *batch) add(name string, last *devices.Update, value model.Value, quality model.Quality, valid time.Duration) {
	if b.m.Stale {
		quality = quality.Worse(model.QualityStale)
	}
	r := b.m.when.Advance(b.to, last, devices.Update{Variable: last.Variable, Value: value, Quality: quality}, valid, b.now)
	b.readings, b.names = append(b.readings, r), append(b.names, name)
	if r.Standing != devices.Superseded || b.m.Complete { // the answer to a poll also ends a failure
		b.live = append(b.live, *last)
	}
}

func (b *batch) deliver() error {
	if err := b.m.Delivery.Publish(b.to, b.live, b.readings); err != nil {
		return err
	}
	for i, name := range b.names {
		b.m.taken.note(name, b.readings[i].Quality)
	}
	return nil
}

// expire marks a reading stale if it is older than valid, and reports whether that changed it.
func expire(u *devices.Update, now model.Time, valid time.Duration) bool {
	if valid == 0 || u.Source == 0 || u.Quality.Level == model.Bad || u.Quality == model.QualityStale || time.Duration(now-u.Source) <= valid {
		return false
	}
	u.Quality = model.QualityStale
	return true
}

// Expire publishes as stale what has not been renewed in time.
func (v *View) Expire(publish devices.Publisher, now model.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.revise(publish, func(_ string, u *devices.Update, valid time.Duration) bool { return expire(u, now, valid) })
}

// Outdate publishes all values as stale, after a gap in which messages may have been missed.
func (v *View) Outdate(publish devices.Publisher) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.revise(publish, func(_ string, u *devices.Update, _ time.Duration) bool {
		u.Quality = model.QualityStale.Worse(u.Quality)
		return u.Source != 0
	})
}

// Mark gives a bad quality to the values that messages with a key carry.
func (v *View) Mark(publish devices.Publisher, key string, quality model.Quality) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.mark(publish, key, quality)
}

func (v *View) mark(publish devices.Publisher, key string, quality model.Quality) {
	now := model.TimeOf(time.Now())
	v.revise(publish, func(of string, u *devices.Update, _ time.Duration) bool {
		if of != "" && of != key {
			return false
		}
		u.Quality, u.Source = quality, cmp.Or(u.Source, now)
		return true
	})
}

// revise calls change for every reading, and publishes those for which it returns true.
func (v *View) revise(publish devices.Publisher, change func(key string, u *devices.Update, valid time.Duration) bool) {
	var batch []devices.Update
	for i, p := range v.Points() {
		if change(p.Key, &v.last[i], cmp.Or(p.expire, v.staleAfter)) {
			batch = append(batch, v.last[i])
		}
	}
	if len(batch) > 0 {
		publish.Publish(batch)
	}
	for _, g := range v.groups {
		batch = batch[:0]
		for i := range g.last {
			if g.last[i].Source != 0 && change(g.key, &g.last[i], v.staleAfter) {
				batch = append(batch, g.last[i])
			}
		}
		if len(batch) == 0 {
			continue
		}
		if to, err := g.place(publish); err == nil { // otherwise the context is gone
			to.Publish(batch)
		}
	}
}

// Forget removes all discovered contexts. Later messages create them again.
func (v *View) Forget(publish devices.Publisher) {
	v.mu.Lock()
	defer v.mu.Unlock()
	publish.Keep(nil)
	v.groups = map[string]*group{}
}
