package mqtt

import (
	"math"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// write builds the command that sets a metric.
func (s *sparkplug) write(at []string, variable string, _ int, value model.Value) (setCommand, error) {
	var u *unit
	topic := s.topic("NCMD", "")
	if len(at) > 0 && at[0] == nodeSegment {
		u, at = s.node, at[1:]
	} else if len(at) > 1 && at[0] == devicesFolder {
		for _, d := range s.devices {
			if d.segment == at[1] {
				u, topic = d, s.topic("DCMD", d.name)
			}
		}
		at = at[2:]
	}
	if u == nil {
		return setCommand{}, model.Errorf(model.KindNotFound, "there is nothing to be written")
	}
	b, err := u.target(at, variable)
	if err != nil {
		return setCommand{}, err
	}

	now := uint64(time.Now().UnixMilli())
	m, err := u.command(b, value, s.synced && u.awaited.IsZero())
	if err != nil {
		return setCommand{}, err
	}
	m.timestamp = now
	p := payload{timestamp: now, metrics: []metric{m}}

	o := setCommand{outgoing: outgoing{topic: topic, payload: p.encode()}, outOfRange: b.limits.check(value)}
	o.latest = func() (devices.Update, uint32) { return u.latest(b.name) }
	encoded, _ := b.encode(value)   // it has just succeeded
	o.wanted, _ = b.value(&encoded) // rounded as the metric's type requires
	isControl := strings.HasPrefix(b.name, "Node Control/") || strings.HasPrefix(b.name, "Device Control/")
	if isControl && b.datatype == typeBoolean {
		o.unverifiable = "the metric starts an action, and does not show it"
	}
	return o, nil
}

// latest returns the value of a metric, which a new birth may have moved, and the number of its last report.
func (u *unit) latest(name string) (devices.Update, uint32) {
	b := u.metrics[name]
	if b == nil || b.page == nil || b.variable >= len(b.page.last) {
		return devices.Update{Quality: model.QualityNotRead}, 0
	}
	return b.page.last[b.variable], b.report
}

// target returns the metric of a variable on the page at these segments below the unit, if it can be set now.
func (u *unit) target(at []string, variable string) (*birthMetric, error) {
	var b *birthMetric
	for number, p := range u.pages {
		isFirstPage := number == 0 && len(at) == 0
		isLaterPage := number > 0 && len(at) == 1 && at[0] == pageSegment(number)
		if isFirstPage || isLaterPage {
			index := p.schema.VariableIndex(variable)
			for _, candidate := range u.metrics {
				if candidate.page == p && candidate.variable == index {
					b = candidate
				}
			}
		}
	}
	switch {
	case b == nil:
		return nil, model.Errorf(model.KindNotFound, "there is no metric %.80q", variable)
	case !u.online && b.name != metricRebirth:
		return nil, model.Errorf(model.KindUnavailable, "%.80s is offline, so a command would be lost", u.name)
	}
	return b, nil
}

// command is the metric that sets a value. It is addressed by alias only while aliases are known to be current.
func (u *unit) command(b *birthMetric, value model.Value, synced bool) (metric, error) {
	m, err := b.encode(value)
	for ; b.parent != u.root; b = b.parent {
		m.name = b.local
		t := b.parent.template
		t.metrics = []metric{m}
		m = metric{datatype: typeTemplate, kind: kindTemplate, text: string(t.encode())}
	}
	m.name = b.local
	ownsAlias := synced && b.hasAlias && u.root.byAlias[b.alias] == b
	if ownsAlias && b.name != metricRebirth {
		m.name = ""
		m.alias = b.alias
		m.hasAlias = true
	}
	return m, err
}

// encode puts a value into the field that the birth used, since implementations disagree: a UInt32 is an
// int_value in the specification and a long_value in Ignition.
func (b *birthMetric) encode(value model.Value) (metric, error) {
	m := metric{datatype: b.datatype}
	if value.Type() != valueType(b.datatype) {
		return m, model.Errorf(model.KindInvalid, "the metric is a %s, not a %s", valueType(b.datatype), value.Type())
	}
	switch value.Type() {
	case model.TypeBool:
		m.kind = kindBool
		if b.kind == kindInt || b.kind == kindLong {
			m.kind = b.kind
		}
		if value.Bool() {
			m.bits = 1
		}
	case model.TypeInt64:
		low, high := limitsOf(b.datatype)
		if i := value.Int64(); i < low || i > high {
			return m, model.Errorf(model.KindInvalid, "%d is outside of %d to %d", i, low, high)
		}
		m.kind, m.bits = kindInt, uint64(uint32(value.Int64()))
		if b.datatype == typeInt64 || b.datatype == typeUInt64 || b.kind == kindLong {
			m.kind, m.bits = kindLong, uint64(value.Int64())
		}
	case model.TypeFloat64:
		m.kind = kindDouble
		m.bits = math.Float64bits(value.Float64())
		if b.kind == kindFloat || b.datatype == typeFloat && b.kind != kindDouble {
			m.kind = kindFloat
			m.bits = uint64(math.Float32bits(float32(value.Float64())))
		}
		if sent := m.number(); math.IsInf(sent, 0) || math.IsNaN(sent) {
			return m, model.Errorf(model.KindInvalid, "%v does not fit the metric's type", value)
		}
	case model.TypeString:
		m.kind, m.text = kindString, value.Text()
	case model.TypeTime:
		m.kind = kindLong
		m.bits = uint64(max(0, int64(value.Time())) / 1_000_000)
	case model.TypeBytes:
		m.kind, m.text = kindBytes, string(value.Bytes())
	default:
		return m, model.Errorf(model.KindUnsupported, "a %s cannot be written", value.Type())
	}
	return m, nil
}

// limitsOf returns the minimum and maximum of an integer data type.
func limitsOf(datatype uint32) (low, high int64) {
	switch {
	case datatype < typeInt64:
		bits := 8 << (datatype - typeInt8)
		return -1 << (bits - 1), 1<<(bits-1) - 1
	case datatype == typeInt64:
		return math.MinInt64, math.MaxInt64
	case datatype < typeUInt64:
		return 0, 1<<(8<<(datatype-typeUInt8)) - 1
	}
	return 0, math.MaxInt64
}
