package mapping

import (
	"cmp"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// MaxBytes is the size of the largest payload that a View takes.
const MaxBytes = 256 << 10

// Message is one payload of a device.
type Message struct {
	Key      string // where it arrived: a routing key or a resource
	Payload  []byte
	Declared charset.Encoding // what the protocol says about it; it applies if the view's Encoding is UTF-8
	Opaque   bool             // see Content
	At       model.Time       // when it was measured; 0 for now
	Timed    bool             // At is when the sender sent it, so another value with that time is not a correction
	Stale    bool             // the message was queued for an unknown time
	Complete bool             // it is the device's present state: a value that it omits does not exist
	// Redelivered is as in devices.Origin.
	Redelivered bool
	// Delivery is what the sender's acknowledgement waits for; nil if there is none.
	Delivery *devices.Delivery

	when    When
	origin  *devices.Origin
	content *Content      // the record that is being taken
	seen    map[slot]bool // what its records have set; nil unless it is complete and not a single record
	taken   receipt       // nil unless the sender is told what was stored
}

// View publishes the values in messages: as the points of a profile or, without one, as variables
// that it discovers. A value never replaces a newer one. A View is safe for concurrent use.
type View struct {
	// Stretch extends a reading's validity for a sender that reports only during working hours. It may be
	// nil, and must be set before the first message.
	Stretch func(source model.Time, valid time.Duration) time.Duration
	// Encoding is that of the payloads. It must be set before the first message.
	Encoding charset.Encoding

	shape      *model.Schema
	layout     *layout // nil without a profile
	format     Format
	stamp      *Point // the field with a record's time, or nil
	staleAfter time.Duration

	mu     sync.Mutex       // guards the rest, and keeps publications in order
	last   []devices.Update // the last update of each point
	groups map[string]*group
}

// NewView makes the view of a device whose driver has the schema base. Values become stale after
// staleAfter, or never if it is 0.
func NewView(in Profiles, base *model.Schema, profile string, staleAfter time.Duration) (*View, error) {
	v := &View{shape: devices.WithParts(base), staleAfter: staleAfter}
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
	v.format = v.layout.format
	v.stamp = v.layout.time
	v.shape = p.Schema(base)
	v.last = make([]devices.Update, len(v.layout.points))
	for i := range v.last {
		v.last[i].Variable = len(base.Variables) + i
	}
	return v, nil
}

// OpenView is NewView for the profile, the FormatSetting and the encoding of a device.
func OpenView(in Profiles, base *model.Schema, s devices.Settings, staleAfter time.Duration) (*View, error) {
	format, err := ParseFormat(s[FormatSetting.Name].Text())
	if err != nil {
		return nil, devices.BadSetting(FormatSetting.Name, "%v", err)
	}

	profile := s[devices.SettingProfile].Text()
	if profile != "" && !format.IsAuto() {
		return nil, devices.BadSetting(FormatSetting.Name, "with a profile, use the profile's option format")
	}
	v, err := NewView(in, base, profile, staleAfter)
	if err != nil {
		return nil, err
	}
	if profile == "" {
		v.format, v.stamp = format, format.Stamp(nil)
	}
	v.Encoding, err = devices.EncodingOf(s)
	return v, err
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

// Validity returns how long the reading of a point or of a discovered variable stays good; 0 is for ever.
func (v *View) Validity(variable string, source model.Time) time.Duration {
	for _, p := range v.Points() {
		if p.Name == variable {
			return v.stretched(source, cmp.Or(p.expire, v.staleAfter))
		}
	}
	return v.stretched(source, v.staleAfter)
}

func (v *View) stretched(source model.Time, valid time.Duration) time.Duration {
	if v.Stretch == nil || valid == 0 {
		return valid
	}
	return v.Stretch(source, valid)
}

// isOverdue reports whether a reading that is neither bad nor stale is older than valid.
func isOverdue(u *devices.Update, now model.Time, valid time.Duration) bool {
	counts := u.Source != 0 && u.Quality.Level != model.Bad && u.Quality != model.QualityStale
	return counts && valid != 0 && time.Duration(now-u.Source) > valid
}

// expire marks a reading stale if it is older than valid, and reports whether that changed it.
func expire(u *devices.Update, now model.Time, valid time.Duration) bool {
	if !isOverdue(u, now, valid) {
		return false
	}
	u.Quality = model.QualityStale
	return true
}

// Expire publishes as stale what has not been renewed in time.
func (v *View) Expire(publish devices.Publisher, now model.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.revise(publish, func(_ string, _ *group, u *devices.Update, valid time.Duration) bool {
		return isOverdue(u, now, valid) && expire(u, now, v.stretched(u.Source, valid)) // stretching is the costlier test
	})
}

// Outdate publishes all values as stale, after a gap in which messages may have been missed.
func (v *View) Outdate(publish devices.Publisher) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.revise(publish, func(_ string, _ *group, u *devices.Update, _ time.Duration) bool {
		u.Quality = model.QualityStale.Worse(u.Quality)
		return u.Source != 0
	})
}

// Mark gives a quality to the values that messages with a key carry, unless theirs is worse.
func (v *View) Mark(publish devices.Publisher, key string, quality model.Quality) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.mark(publish, key, quality)
}

func (v *View) mark(publish devices.Publisher, key string, quality model.Quality) {
	v.markWhere(publish, key, quality, func(slot) bool { return true })
}

func (v *View) markWhere(publish devices.Publisher, key string, quality model.Quality, affected func(slot) bool) {
	now := model.TimeOf(time.Now())
	v.revise(publish, func(of string, g *group, u *devices.Update, _ time.Duration) bool {
		carried := of == "" || of == key
		if !carried || u.Quality.Level > quality.Level || !affected(slot{g, u.Variable}) {
			return false
		}
		u.Quality, u.Source = quality, cmp.Or(u.Source, now)
		return true
	})
}

// revise calls change for every reading, and publishes those for which it returns true.
func (v *View) revise(publish devices.Publisher, change func(key string, g *group, u *devices.Update, valid time.Duration) bool) {
	var batch []devices.Update
	for i, p := range v.Points() {
		if change(p.Key, nil, &v.last[i], cmp.Or(p.expire, v.staleAfter)) {
			batch = append(batch, v.last[i])
		}
	}
	if len(batch) > 0 {
		publish.Publish(batch)
	}
	for _, g := range v.groups {
		batch = batch[:0]
		for i := range g.last {
			if g.last[i].Source != 0 && change(g.key, g, &g.last[i], v.staleAfter) {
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
