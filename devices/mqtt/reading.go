package mqtt

import (
	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// reading is what a message says of a point; false where it cannot be understood. Before is what was told last.
func (p *point) reading(c *mapping.Content, variable int, m message, before devices.Update) (devices.Update, bool) {
	value, quality, ok := p.Value(c)
	u := devices.Update{Variable: variable, Source: m.at, Value: value, Quality: quality}
	if !value.IsNone() && m.retained && p.keys.Expire > 0 {
		// The broker repeats it to whoever connects, also when its sender has been silent for months.
		u.Quality = model.QualityStale.Worse(quality)
		if before.Source != 0 && before.Value.Equal(value) {
			u.Source = before.Source
		}
	}
	return u, ok
}

func (p *point) expires(u *devices.Update, now model.Time) bool {
	return p.keys.Expire > 0 && u.Source != 0 && u.Quality.Level == model.Good && now.Std().Sub(u.Source.Std()) > p.keys.Expire
}
