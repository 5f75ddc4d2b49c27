package mqtt

import (
	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// batch holds one message's values for one context.
type batch struct {
	live     []devices.Update
	readings []devices.Reading
}

// read adds a point's reading to a batch. last is the point's live value, and reports counts its
// readings that can confirm a command.
func (p *point) read(b *batch, to devices.Publisher, c *mapping.Content, variable int, m *message, last *devices.Update, reports *uint32) outcome {
	value, quality, ok := p.Value(c)
	if m.cached {
		quality = quality.Worse(model.QualityNoReply)
	}
	u := devices.Update{Variable: variable, Source: m.at, Value: value, Quality: quality, Expires: p.keys.Expire > 0}
	when := mapping.When{At: m.at, Present: m.retained, Origin: m.origin}
	err := error(nil)
	if p.stamp != nil && c.IsJSON() {
		when, err = when.In(c, p.stamp, m.at)
	}
	r := devices.Reading{Update: u}
	mayBeOld := m.replayed || m.retained && p.keys.Expire > 0
	switch {
	case err != nil:
		mapping.ReportClock(to, err)
		if last.Source != 0 && last.Quality.Level == model.Good { // the device has sent a newer value, which could not be used
			last.Quality = model.QualityStale
			b.live = append(b.live, *last)
		}
		return m.refuse(err)
	case p.stamp != nil && !c.IsJSON() && last.Source != 0:
		// The time of arrival would make the timed readings that follow look superseded.
		last.Quality = quality
		b.live = append(b.live, *last)
		return m.unreadable(p.Problem(c))
	case when.Timed:
		r = when.Advance(to, last, u, p.keys.Expire, m.at)
	case !value.IsNone() && mayBeOld:
		// The broker resends a retained message to every new subscriber, even if it is months old.
		r.Quality = model.QualityStale.Worse(quality)
		if last.Source != 0 && last.Value.Equal(value) {
			r.Source = last.Source
		}
		fallthrough
	default:
		*last = r.Update
	}
	b.readings = append(b.readings, r)
	if r.Standing != devices.Superseded {
		b.live = append(b.live, *last)
		if m.confirms(last) {
			*reports++
		}
	}
	if !ok {
		return m.unreadable(p.Problem(c))
	}
	return accepted
}

func (p *point) expires(u *devices.Update, now model.Time) bool {
	canExpire := p.keys.Expire > 0 && u.Source != 0 && u.Quality.Level == model.Good
	return canExpire && now.Std().Sub(u.Source.Std()) > p.keys.Expire
}
