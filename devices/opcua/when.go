package opcua

import (
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

// when returns the timestamp to use for a value. sent is when the server sent it, by the server's clock.
// timed reports whether the result is the value's own time, rather than about the time of arrival.
//
// PLC clocks are often wrong, and a value's source may have a different clock than the server. So unless
// source timestamps are trusted, a timestamp is used only to compute how long before the message the
// value was sampled. The source timestamp is used only while it agrees with the server's clock.
func (m *monitor) when(it *item, v *ua.DataValue, sent, now time.Time) (_ model.Time, timed bool) {
	source := v.SourceTimestamp
	near := func(d time.Duration) bool { return d >= 0 && d <= 2*m.interval }
	if m.sourceTime && source.Year() >= 2000 && source.Sub(now) <= mapping.MaxSkew {
		return min(model.TimeOf(source), model.TimeOf(now)), !source.After(now)
	}
	initial, age := it.last.Source == 0, sent.Sub(source)
	nearServerTime := near(v.ServerTimestamp.Sub(source).Abs())
	stillAdvancing := it.clockAgrees && source.After(it.source)
	it.clockAgrees = near(age) || !initial && (nearServerTime || stillAdvancing)
	it.source = source
	switch {
	case it.clockAgrees && age >= 0 && source.Year() >= 2000:
	case !initial && v.ServerTimestamp.Year() >= 2000:
		age = max(sent.Sub(v.ServerTimestamp), 0) // it has waited in the server's queue
	default:
		age = 0
	}
	return max(model.TimeOf(now.Add(-age)), it.last.Source+1), age > 2*m.interval
}

// lateAfter is the age from which a value goes only to history, if the same message has a newer one.
const lateAfter = time.Minute

// momentary is the hold for a live value that says nothing about the time before it: the first value of
// a subscription, or one without its own timestamp. With a longer hold, history would treat the value as
// the start of a backlog, and close any gap before it that is shorter than the hold. A live value is
// valid until the next one anyway.
const momentary = time.Millisecond

// publishChanges publishes data changes, and adds them to a delivery.
func (m *monitor) publishChanges(changes []*ua.MonitoredItemNotification, sent, now time.Time, delivery *devices.Delivery) {
	readings := map[devices.Publisher][]devices.Reading{}
	latest := map[*item]int{}
	origin := &devices.Origin{}
	for _, change := range changes {
		it := m.monitored[change.ClientHandle]
		if it == nil || change.Value == nil {
			continue
		}
		r := devices.Reading{Update: devices.Update{Variable: it.variable}}
		r.Source, r.Timed = m.when(it, change.Value, sent, now)
		var why fault
		if r.Value, r.Quality, why = it.reading(change.Value); r.Value.IsNone() {
			r.Value = it.last.Value
		}
		if m.sourceTime && r.Quality == model.QualityGood { // a failure often repeats the last timestamp
			r.Origin = origin
		}
		list := readings[it.to]
		if r.Source < it.last.Source && it.last.Source <= model.TimeOf(now) {
			if r.Timed && r.Quality.Level == model.Good {
				r.Standing = devices.Superseded
				readings[it.to] = append(list, r)
				continue
			}
			r.Source, r.Timed = model.TimeOf(now), false // a failure must become the live value, whatever its timestamp
		}
		if i, queued := latest[it]; queued && list[i].Timed && now.Sub(list[i].Source.Std()) > lateAfter {
			list[i].Standing = devices.Superseded
			list[i].Hold = 0
		}
		if initial := it.last.Source == 0; initial || !r.Timed {
			r.Hold = momentary
		}
		m.changed = m.changed || why != it.fault
		it.fault = why
		it.last = r.Update
		latest[it] = len(list)
		readings[it.to] = append(list, r)
	}
	for to, list := range readings {
		live := make([]devices.Update, 0, len(list))
		for _, r := range list {
			if r.Standing != devices.Superseded {
				live = append(live, r.Update)
			}
		}
		m.countUnstored(delivery.Publish(to, live, list))
	}
}
