package perfdata

import (
	"math"
	"strconv"
	"strings"
)

// The units between which plugins switch as a value grows. NSClient++, which does so by default, counts
// bytes in powers of 1024.
var (
	microseconds = map[string]float64{"us": 1, "ms": 1e3, "s": 1e6}
	byteSizes    = map[string]float64{"B": 1, "KB": 1 << 10, "MB": 1 << 20, "GB": 1 << 30, "TB": 1 << 40, "PB": 1 << 50}
)

// In returns the metric in another unit, or unchanged if it cannot be converted. Bytes are converted
// only if they have a maximum, as those of NSClient++ do: other plugins may count in powers of 1000.
func (m Metric) In(unit string) Metric {
	sizes := microseconds
	if sizes[unit] == 0 && !math.IsNaN(m.Max) {
		sizes = byteSizes
	}
	from, to := sizes[m.Unit], sizes[unit]
	if from == 0 || to == 0 || from == to {
		return m
	}
	convert := func(v float64) float64 { return v * from / to }
	m.Unit = unit
	m.Value = convert(m.Value)
	m.Min = convert(m.Min)
	m.Max = convert(m.Max)
	m.Warning = m.Warning.converted(convert)
	m.Critical = m.Critical.converted(convert)
	return m
}

func (r Range) converted(convert func(float64) float64) Range {
	if r.Text == "" {
		return r
	}
	r.low, r.high = convert(r.low), convert(r.high)
	r.Text = strconv.FormatFloat(r.low, 'f', -1, 64) + ":" + strconv.FormatFloat(r.high, 'f', -1, 64)
	r.Text = strings.NewReplacer("-Inf", "~", "+Inf", "").Replace(r.Text)
	if r.inside {
		r.Text = "@" + r.Text
	}
	return r
}
