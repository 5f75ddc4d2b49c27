package mapping

import (
	"cmp"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
)

// Take publishes the values that it can read in a message, and hands them to history. The error names the
// first thing that it cannot read or store. It has the kind "unavailable" if resending the message can help.
func (v *View) Take(publish devices.Publisher, m Message) error {
	err := v.take(publish, m)
	if IsEncodingProblem(err) {
		devices.ReportUndecodable(publish, m.Key)
	}
	return err
}

func (v *View) take(publish devices.Publisher, m Message) error {
	content := &Content{Payload: m.Payload, Encoding: cmp.Or(v.Encoding, m.Declared), Opaque: m.Opaque && !v.format.IsText()}
	records, unread := v.split(m.Key, content)
	if unread != nil && len(records) == 0 {
		// The time of arrival would make the timed readings that follow look superseded.
		if v.layout == nil || v.stamp != nil || len(m.Payload) > MaxBytes {
			v.Mark(publish, m.Key, Unreadable)
			return unread
		}
		records = []*Content{Unread(content, unread)}
	}

	err := v.takeEach(publish, m, records)
	if err != nil && model.KindOf(err) != model.KindInvalid {
		return err
	}
	return cmp.Or(unread, err)
}

// split is Format.Split for the messages with a key.
func (v *View) split(key string, c *Content) ([]*Content, error) {
	switch {
	case len(c.Payload) > MaxBytes:
		return nil, model.Errorf(model.KindInvalid, "the message has %d bytes, at most %d are allowed", len(c.Payload), MaxBytes)
	case v.layout == nil:
		return v.format.SplitDiscovered(c)
	case v.hasPaths(key):
		return v.format.SplitProfiled(c, v.stamp, model.TimeOf(time.Now()))
	}
	return []*Content{c}, nil
}

func (v *View) hasPaths(key string) bool {
	return slices.ContainsFunc(v.Points(), func(p *Mapped) bool { return p.Path != nil && p.isIn(key) })
}

// slot is a variable of a group or, without one, of the device.
type slot struct {
	group    *group
	variable int
}

// takeEach processes each record of a message as if it were a message of its own.
func (v *View) takeEach(publish devices.Publisher, m Message, records []*Content) error {
	if m.Complete && (len(records) != 1 || records[0].Series != nil) {
		m.seen = map[slot]bool{}
		defer v.withdrawUnseen(publish, &m)
	}

	problems := make([]error, len(records))
	now := model.TimeOf(time.Now())
	m.origin = OriginOf(records, v.stamp, now, m.Redelivered)
	for _, i := range Order(records, v.stamp, now) {
		m.content = records[i]
		problems[i] = v.takeRecord(publish, m)
	}
	return summary(problems)
}

// isWholeState reports whether a value that the current record omits does not exist.
func (m *Message) isWholeState() bool { return m.Complete && m.seen == nil }

// withdrawUnseen withdraws the values that no record of a complete message has.
func (v *View) withdrawUnseen(publish devices.Publisher, m *Message) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.markWhere(publish, m.Key, Unsupported, func(at slot) bool { return !m.seen[at] })
}

func (v *View) takeRecord(publish devices.Publisher, m Message) (err error) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if c := m.content; c.Series != nil && c.err != nil {
		v.markSeriesBad(publish, m.Key, c)
		return c.err
	}

	now := model.TimeOf(time.Now())
	if m.when, err = v.when(&m, now); err != nil {
		ReportClock(publish, err)
		if m.isWholeState() {
			v.mark(publish, m.Key, Unreadable) // nothing else would end the last values
		}
		return err
	}
	if v.layout == nil {
		return v.discover(publish, m, now)
	}
	return v.takePoints(publish, m, now)
}

// markSeriesBad marks as bad the values of the series to which an unreadable record belongs.
func (v *View) markSeriesBad(publish devices.Publisher, key string, c *Content) {
	if v.layout != nil {
		v.markWhere(publish, key, Unreadable, func(at slot) bool {
			return !v.layout.points[at.variable-v.last[0].Variable].Silent(c)
		})
	} else if g := v.groups[v.segmentOf(key, c.Series)]; g != nil {
		v.markWhere(publish, key, Unreadable, func(at slot) bool { return at.group == g })
	}
}

// when returns the time in the payload, or else that of the message.
func (v *View) when(m *Message, now model.Time) (When, error) {
	w := When{At: now, Present: m.Complete}
	switch {
	case v.stamp != nil && m.content.IsJSON() && !v.stamp.Absent(m.content):
		m.Stale = false
		w.Origin = m.origin
		return w.In(m.content, v.stamp, now)
	case m.Timed:
		return w.Own(m.At, now)
	}
	w.At = min(cmp.Or(m.At, now), now)
	return w, nil
}

func (v *View) takePoints(publish devices.Publisher, m Message, now model.Time) (err error) {
	b := batch{to: publish, m: &m, now: now}
	for i, p := range v.layout.points {
		if !p.isIn(m.Key) {
			continue
		}
		value := model.Value{}
		quality := Unsupported
		ok := true
		if !p.Silent(m.content) {
			value, quality, ok = p.Value(m.content)
		} else if !m.isWholeState() {
			continue
		}
		if !ok && err == nil {
			err = p.Problem(m.content)
		}
		b.add(p.Name, &v.last[i], value, quality, v.stretched(m.when.At, cmp.Or(p.expire, v.staleAfter)))
	}
	if len(b.names) == 0 {
		if m.content.Series != nil {
			return nil // a profile picks some of the series that an agent sends
		}
		return model.Errorf(model.KindInvalid, "the message has none of the profile's points")
	}
	return cmp.Or(b.deliver(), err)
}

// batch holds one message's readings for one context.
type batch struct {
	to    devices.Publisher
	group *group // nil for the points of a profile
	m     *Message
	now   model.Time

	live     []devices.Update
	readings []devices.Reading
	names    []string // of the readings
}

func (b *batch) add(name string, last *devices.Update, value model.Value, quality model.Quality, valid time.Duration) {
	if b.m.seen != nil {
		b.m.seen[slot{b.group, last.Variable}] = true
	}
	if b.m.Stale {
		quality = quality.Worse(model.QualityStale)
	}
	r := b.m.when.Advance(b.to, last, devices.Update{Variable: last.Variable, Value: value, Quality: quality}, valid, b.now)
	b.readings = append(b.readings, r)
	b.names = append(b.names, name)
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
