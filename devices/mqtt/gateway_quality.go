package mqtt

import (
	"time"

	"banyan/devices"
	"banyan/model"
)

// mark lowers the quality of all fields.
func (d *discovered) mark(q model.Quality) {
	copy(d.last[1:], marked(d.last[1:], q))
	d.cached = nil
	d.inquiry.rounds = 0
	if d.bound > 0 || d.lastMessageAt != 0 { // before its first message, the context is a folder
		d.to.Publish(d.known())
	}
}

// isCurrent reports whether a variable has a good value from this run.
func (d *discovered) isCurrent(variable int) bool {
	return d.last[variable].Source != 0 && d.last[variable].Quality == model.QualityGood
}

// markAll is mark for a topic and its series.
func (d *discovered) markAll(m *message, q model.Quality) {
	d.mark(q)
	if !m.will { // a will does not concern the series of other clients
		d.series.mark(q)
	}
}

func (d *discovered) ended(how Ending, at model.Time) {
	if how != Disconnected {
		var quality model.Quality
		quality, d.last[unitOnline] = afterEnding(how, at)
		d.mark(quality)
	}
}

func (d *discovered) tick(now time.Time, sendNow func(outgoing)) {
	if s, is := d.firmware.(shelly); is {
		s.inquire(d, now, sendNow)
	}
	if d.expire == 0 {
		return
	}
	d.batch = d.batch[:0]
	for i := 1; i < len(d.last); i++ {
		if u := &d.last[i]; u.Source != 0 && u.Quality.Level == model.Good && now.Sub(u.Source.Std()) > d.expire {
			u.Quality = model.QualityStale
			d.batch = append(d.batch, *u)
		}
	}
	if len(d.batch) > 0 {
		d.to.Publish(d.batch)
	}
}

func (d *discovered) forget(devices.Publisher) error { return nil }

// returnWithin allows for a gateway that passes on a device's values shortly before it reports the device
// as online again. Values that arrived within this time count as good.
const returnWithin = time.Second

func (d *discovered) setOnline(online bool, at model.Time) {
	d.last[unitOnline] = devices.Update{Value: model.Bool(online), Source: at}
	changed := []devices.Update{d.last[unitOnline]}
	if online && time.Duration(at-d.lastMessageAt) <= returnWithin {
		for _, u := range d.cached {
			u.Source = d.lastMessageAt
			d.last[u.Variable] = u
			changed = append(changed, u)
		}
	}
	d.cached = nil
	if d.bound == len(d.variables) {
		d.to.Publish(changed)
	}
}
