package inventory

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/proto/apiv1"
)

// Limits of a summary.
const (
	maxValues     = 3
	maxCandidates = 24  // variables that are tried as key values
	maxText       = 255 // bytes of a text that a device reports
)

// preferred are the variables that make the best key values, the best first.
var preferred = []string{
	"battery_charge", "battery_runtime", "cpu_percent", "memory_used_percent", "temperature",
	"rtt_avg", "loss", "latency", "connect_time",
}

// keyVariables returns the candidates for key values: the preferred variables, then other measurements.
// Measurements are recognized by their unit, which sets them apart from counters, rates and
// bookkeeping.
func keyVariables(s *model.Schema) []string {
	names := slices.DeleteFunc(slices.Clone(preferred), func(name string) bool { return s.VariableIndex(name) < 0 })
	for _, v := range s.Variables {
		hasMeasuredUnit := v.Unit != "" && v.Unit != "1/s"
		measured := v.Type == model.TypeFloat64 && hasMeasuredUnit && !v.Writable
		if measured && len(names) < maxCandidates && !slices.Contains(preferred, v.Name) {
			names = append(names, v.Name)
		}
	}
	return names
}

// Summary returns what a list shows of a device, without matches.
func (r *Reader) Summary(device model.Path) *apiv1.DeviceSummary {
	c, there := r.tree.Lookup(device)
	if !there {
		return &apiv1.DeviceSummary{}
	}
	out := &apiv1.DeviceSummary{Description: firstLine(cmp.Or(r.text(device, "description"), r.text(device, "platform")))}
	_, out.Address = r.address(&c)
	fields := r.fields(device, func(of role) bool { return of == roleModel || of == roleSerial || of == roleVersion })
	out.Model = r.deviceValue(device, fields, roleModel)
	out.SerialNumber = r.deviceValue(device, fields, roleSerial)
	out.SoftwareVersion = r.deviceValue(device, fields, roleVersion)
	if d := r.mqtt[device]; d != nil {
		out.Address = d.address(device)
		out.Values = r.mqttValues(d)
		return out
	}
	for _, name := range r.layoutOf(c.Schema).values {
		if value := r.keyValue(device, name); value != nil {
			if out.Values = append(out.Values, value); len(out.Values) == maxValues {
				break
			}
		}
	}
	return out
}

// deviceValue returns the device's own value in a role, or else that of its first chassis. The model
// of a fan or a transceiver is not that of the device.
func (r *Reader) deviceValue(device model.Path, fields []field, wanted role) (text string) {
	var from model.Path
	for _, f := range fields {
		if f.role != wanted || text != "" && f.Path.Compare(from) >= 0 {
			continue
		}
		if f.Path != device && r.text(f.Path, "class") != "chassis" {
			continue
		}
		if value := firstLine(r.text(f.Path, f.Name)); value != "" {
			text, from = value, f.Path
		}
	}
	return text
}

// keyValue returns nil unless the variable has a finite number.
func (r *Reader) keyValue(device model.Path, name string) *apiv1.KeyValue {
	reading, _ := r.tree.Read(model.Address{Path: device, Name: name})
	value, quality := reading.Sample.Value, reading.Sample.Quality
	out := &apiv1.KeyValue{Name: name, Unit: reading.Unit, Quality: quality.Level.String(), Reason: quality.Reason.String()}
	switch value.Type() {
	case model.TypeFloat64:
		out.Value = value.Float64()
	case model.TypeInt64:
		out.Value = float64(value.Int64())
	case model.TypeDuration:
		out.Value, out.Unit = value.Duration().Seconds(), "s"
	default:
		return nil
	}
	if math.IsNaN(out.GetValue()) || math.IsInf(out.GetValue(), 0) || quality.Reason == model.ReasonUnsupported {
		return nil
	}
	if name == "certificate_days_left" {
		out.Value -= r.daysCutShort(device)
	}
	return out
}

// daysCutShort returns by how many days the first expiry among the certificates that a device depends
// on precedes that of the server's own certificate. A list shows only one number, which must not
// overstate the time left.
func (r *Reader) daysCutShort(device model.Path) float64 {
	own, _ := r.tree.Read(model.Address{Path: device, Name: "certificate_not_after"})
	first, _ := r.tree.Read(model.Address{Path: device, Name: "certificate_first_expiry"})
	if own.Sample.Value.Type() != model.TypeTime || first.Sample.Value.Type() != model.TypeTime {
		return 0
	}
	return own.Sample.Value.Time().Std().Sub(first.Sample.Value.Time().Std()).Hours() / 24
}

func firstLine(text string) string {
	text, _, _ = strings.Cut(text, "\n")
	return strings.TrimSpace(clip.Prefix(text, maxText))
}
