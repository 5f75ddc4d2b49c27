package wire

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/internal/lineprotocol"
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

	// Texts counts the fields that Decode has rejected because they are texts. InfluxDB takes those, so
	// they are no error of the sender.
	Texts int

	firstText string
}

// Decode makes a series of each field, with the tags as its labels.
func (x *Influx) Decode(body []byte) (*Batch, error) {
	unit, known := precisions[x.Precision]
	if !known {
		return nil, model.Errorf(model.KindInvalid, "precision must be ns, us, ms, s, m or h, not %.20q", x.Precision)
	}

	b := &Batch{}
	for line := range lineprotocol.Lines(strings.TrimPrefix(string(body), "\uFEFF")) {
		if line.Err != nil {
			b.Reject(1, fmt.Sprintf("unable to parse line %d: %v", line.Number, line.Err))
		} else {
			x.addLine(b, line, x.timeOf(line, unit))
		}
		if b.full() || b.Rejected+x.Texts > maxSamples {
			return nil, ErrTooLarge
		}
	}
	b.Reject(x.Texts, fmt.Sprintf("the field %.100q is a text, and only numbers are stored: exclude it, or make it a tag", x.firstText))
	return b, nil
}

// earliest is a time in 1973, in nanoseconds. Without a precision, a smaller number has a coarser unit.
const earliest = 1e17

// timeOf returns milliseconds, or 0 for a time that cannot be stored.
func (x *Influx) timeOf(line *lineprotocol.Line, unit time.Duration) int64 {
	if line.Timestamp == "" {
		return x.Now.UnixMilli()
	}
	count, _ := line.Timestamp.Int64()
	for x.Precision == "" && unit < time.Second && count < earliest/int64(unit) {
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
	if _, err := KeyOf(line.Measurement, slices.Clone(labels)); err != nil { // once, and not for each field
		b.Reject(len(line.Fields), err.Error())
		return
	}

	for _, field := range slices.Sorted(maps.Keys(line.Fields)) {
		name := influxName(line.Measurement, field)
		switch number, isNumber := influxNumber(line.Fields[field]); {
		case isNumber:
			b.add(name, "", slices.Clone(labels), []Sample{{at, number}})
		case name == "system_uptime_format": // Telegraf's default input repeats system_uptime in words
		default:
			x.Texts++
			x.firstText = cmp.Or(x.firstText, name)
		}
	}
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
