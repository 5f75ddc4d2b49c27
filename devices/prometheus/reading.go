package prometheus

import (
	"math"
	"time"

	"banyan/devices"
	"banyan/model"
)

// time is when a series was measured.
func (s *series) time(now model.Time) model.Time {
	if s.at == 0 {
		return now
	}
	return s.at
}

// dated gives a reading its source time, and marks it stale if that is not recent.
func dated(u devices.Update, at, now model.Time) devices.Update {
	u.Source = at
	age := time.Duration(now - at)
	if age > devices.MaxSampleAge || age < -devices.MaxSampleAhead {
		u.Quality = u.Quality.Worse(model.QualityStale)
		u.Source = min(at, now)
	}
	return u
}

// reading converts a number to an update. Exporters send NaN for an unknown value, such as a
// quantile without observations.
func reading(variable int, v float64) devices.Update {
	if math.IsNaN(v) {
		return devices.Update{Variable: variable, Quality: model.QualityNotRead}
	}
	return devices.Update{Variable: variable, Value: model.Float64(v)}
}

// counterReadings are the counters of one scrape.
type counterReadings map[string]counterReading

type counterReading struct {
	value, rate float64
	at          model.Time // 0 before the first sample
}

// rate notes a counter and returns its growth per second since before.
func (c counterReadings) rate(before counterReadings, name string, value float64, at model.Time) float64 {
	next := before[name].next(value, at)
	c[name] = next
	return next.rate
}

// next returns the reading that follows c. Its rate is NaN for the first sample and after a reset. A
// sample that is served again with the same timestamp keeps its rate.
func (c counterReading) next(value float64, at model.Time) counterReading {
	next := counterReading{value: value, rate: math.NaN(), at: at}
	switch {
	case c.at == 0 || value < c.value || at < c.at:
	case at == c.at:
		next = c
	default:
		next.rate = (value - c.value) / time.Duration(at-c.at).Seconds()
	}
	return next
}
