package wire

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"banyan/internal/text/charset"
	"banyan/internal/text/lineprotocol"
	"banyan/model"
)

// precisions has the units of timestamps, as versions 1 and 2 of InfluxDB name them.
var precisions = map[string]time.Duration{
	"": time.Nanosecond, "n": time.Nanosecond, "ns": time.Nanosecond, "u": time.Microsecond, "us": time.Microsecond,
	"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour,
}

// Influx is a request in InfluxDB's line protocol.
type Influx struct {
	Precision string
	Now       time.Time // for lines without a timestamp

	// Texts counts the fields that Decode has rejected because they are texts. InfluxDB accepts
	// those, so they are not an error of the sender.
	Texts int
	// Repeats counts the fields of Telegraf's inputs that have the same series and time as an earlier
	// field, but another value. InfluxDB accepts those too, and keeps one of the values.
	Repeats int

	descriptions                             int // among the texts
	firstText, firstDescription, firstRepeat string
	values                                   map[influxPoint]float64
}

// influxPoint is a field of a series at a time.
type influxPoint struct {
	series Key
	field  string
	at     int64
}

// Decode makes a series of each field, with the tags as its labels.
func (x *Influx) Decode(body []byte) (*Batch, error) {
	unit, known := precisions[x.Precision]
	if !known {
		return nil, model.Errorf(model.KindInvalid, "precision must be ns, us, ms, s, m or h, not %.20q", x.Precision)
	}

	b := &Batch{}
	for line := range lineprotocol.Lines(charset.WithoutMark(string(body))) {
		if line.Err != nil {
			b.Reject(1, fmt.Sprintf("unable to parse line %d: %v", line.Number, line.Err))
		} else {
			x.addLine(b, line, x.timeOf(line, unit))
		}
		if b.full() || b.Rejected+x.Texts+x.Repeats > maxSamples {
			return nil, ErrTooLarge
		}
	}

	const isText = "the field %.100q is a text, and only numbers are stored: exclude it, or make it a tag"
	const isRepeat = "two lines of %.100q have the same tags and time, so only the first is stored: " +
		`add a tag that tells them apart, such as tag_with = ["pid"] for procstat`
	b.tolerate(x.Repeats, fmt.Sprintf(isRepeat, x.firstRepeat))
	b.tolerate(x.Texts-x.descriptions, fmt.Sprintf(isText, x.firstText))
	b.tolerate(x.descriptions, fmt.Sprintf(isText, x.firstDescription))
	b.Harmless = x.descriptions
	return b, nil
}

// minTimestampNanos is a time in 1973, in nanoseconds. Without a precision, a smaller number has a coarser unit.
const minTimestampNanos = 1e17

// timeOf returns milliseconds, or 0 for a time that cannot be stored.
func (x *Influx) timeOf(line *lineprotocol.Line, unit time.Duration) int64 {
	if line.Timestamp == "" {
		return x.Now.UnixMilli()
	}
	count, _ := line.Timestamp.Int64()
	for x.Precision == "" && unit < time.Second && count < minTimestampNanos/int64(unit) {
		unit *= 1000
	}
	if count < 0 || count > math.MaxInt64/int64(unit) {
		return 0
	}
	return (time.Duration(count) * unit).Milliseconds()
}

func (x *Influx) addLine(b *Batch, line *lineprotocol.Line, at int64) {
	labels := make([]Label, 0, len(line.Tags))
	for _, name := range slices.Sorted(maps.Keys(line.Tags)) {
		labels = append(labels, Label{name, line.Tags[name]})
	}
	series, err := KeyOf(line.Measurement, slices.Clone(labels)) // once, and not for each field
	if err != nil {
		b.Reject(len(line.Fields), err.Error())
		return
	}

	mayRepeat := isTelegrafInput(line.Measurement)
	for _, field := range slices.Sorted(maps.Keys(line.Fields)) {
		name := influxName(line.Measurement, field)
		switch number, isNumber := influxNumber(line.Fields[field]); {
		case isNumber && mayRepeat && x.isRepeat(influxPoint{series, field, at}, number):
			x.Repeats++
			x.firstRepeat = cmp.Or(x.firstRepeat, line.Measurement)
		case isNumber:
			b.add(name, "", slices.Clone(labels), []Sample{{at, number}})
		case name == "system_uptime_format": // Telegraf's default input repeats system_uptime in words
		case isDescription(line, field):
			x.Texts++
			x.descriptions++
			x.firstDescription = cmp.Or(x.firstDescription, name)
		default:
			x.Texts++
			x.firstText = cmp.Or(x.firstText, name)
		}
	}
}

// isRepeat reports whether the request had another value for a point before.
func (x *Influx) isRepeat(p influxPoint, number float64) bool {
	if earlier, seen := x.values[p]; seen {
		return math.Float64bits(earlier) != math.Float64bits(number)
	}
	if x.values == nil {
		x.values = map[influxPoint]float64{}
	}
	x.values[p] = number
	return false
}

// influxName names a field as Telegraf's own Prometheus outputs do.
func influxName(measurement, field string) string {
	if measurement == "prometheus" {
		return field
	}
	return measurement + "_" + field
}

func influxNumber(field any) (number float64, is bool) {
	switch v := field.(type) {
	case json.Number:
		number, _ = v.Float64()
	case bool:
		if v {
			number = 1
		}
	case nil:
		number = math.NaN()
	default:
		return 0, false
	}
	return number, true
}
