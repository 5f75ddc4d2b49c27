package mqtt

import (
	"math"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// write builds the command that sets a point.
func (v *profiled) write(at []string, variable string, index int, value model.Value) (setCommand, error) {
	if len(at) == 0 {
		i := index - v.first
		if i < 0 || i >= len(v.layout.points) || !v.layout.points[i].Writable {
			return setCommand{}, model.Errorf(model.KindUnsupported, "this cannot be written")
		}
		return v.layout.points[i].write(value, "", func() (devices.Update, uint32) { return v.last[i], v.reports[i] })
	}
	for _, r := range v.rows {
		table := &v.layout.tables[r.table]
		if len(at) != 2 || at[0] != table.name || at[1] != r.segment {
			continue
		}
		for c, p := range table.columns {
			if p.Name == variable && p.Writable {
				return p.write(value, r.name, func() (devices.Update, uint32) { return r.last[c], r.reports[c] })
			}
		}
	}
	return setCommand{}, model.Errorf(model.KindNotFound, "there is nothing to be written")
}

func (p *point) write(value model.Value, row string, latest func() (devices.Update, uint32)) (setCommand, error) {
	text, err := p.Render(p.keys.Write, value)
	if err != nil {
		return setCommand{}, err
	}
	levels := strings.Split(p.keys.Set, "/")
	names := strings.Split(row, "/")
	for i, level := range levels {
		if p.topic.placeholderCount > 0 && len(placeholders(level)) > 0 && len(names) > 0 {
			levels[i], names = names[0], names[1:]
		}
	}
	topic := strings.Join(levels, "/")

	o := setCommand{outgoing: outgoing{topic, []byte(text), byte(p.keys.QoS), p.keys.Retain}, wanted: value, within: p.ConfirmWithin, latest: latest}
	_, o.echoes = p.topic.match(topic)
	if step := math.Abs(p.Scale); step < 1 { // such a device counts in whole steps
		o.tolerance = step / 2
	}
	if p.IsPulse(value) {
		o.unverifiable = "the point is a pulse, and does not keep the value"
	}
	return o, nil
}

// handleAvailability tracks the availability topics of the profile. The device is offline while any of
// them says so.
func (v *profiled) handleAvailability(m *message) {
	if !slices.Contains(v.availability, m.topic) {
		return
	}
	reported := presenceOf(m.payload, true)
	if reported == presenceUnknown && len(m.payload) > 0 {
		return
	}

	v.offlineBy = slices.DeleteFunc(v.offlineBy, func(topic string) bool { return topic == m.topic })
	if reported == presenceOffline {
		v.offlineBy = append(v.offlineBy, m.topic)
		v.mark(model.QualityNoReply)
	}
	v.offline.Store(len(v.offlineBy) > 0)
}

// mark lowers the quality of all values.
func (v *profiled) mark(q model.Quality) {
	v.last = marked(v.last, q)
	v.to.Publish(slices.DeleteFunc(slices.Clone(v.last), func(u devices.Update) bool { return u.Source == 0 }))
	for _, r := range v.rows {
		r.last = marked(r.last, q)
		if r.to != nil {
			r.publish(r.last)
		}
	}
}
