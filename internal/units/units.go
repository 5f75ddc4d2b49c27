// Package units converts between units of the same quantity, such as Wh and kWh. It does not
// format values, and does not derive the unit of a product or a quotient.
package units

import (
	"strings"
	"sync"
)

// unit is a linear scale: a value v is v*scale + offset in the base unit of its quantity.
type unit struct {
	quantity      string
	scale, offset float64
}

// table maps names to units. It has no unit that means different things in different places, such as
// gal, ton, KB or C. It uses strings.Fields, because a loop over FieldsSeq, inlined at each call, takes
// seconds to compile.
var table = sync.OnceValue(func() map[string]unit {
	all := map[string]unit{}
	add := func(quantity string, scale float64, spellings string) {
		for name := range strings.FieldsSeq(spellings) {
			all[name] = unit{quantity: quantity, scale: scale}
		}
	}
	prefixes := map[string]float64{
		"µ": 1e-6, "μ": 1e-6, "u": 1e-6, "m": 1e-3, "h": 100, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12,
		"Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40,
	}
	prefixed := func(quantity string, scale float64, spellings, allowed string) {
		add(quantity, scale, spellings)
		for name := range strings.FieldsSeq(spellings) {
			for prefix := range strings.FieldsSeq(allowed) {
				add(quantity, scale*prefixes[prefix], prefix+name)
			}
		}
	}
	const electric, data = "µ μ u m k M G T", "k M G T Ki Mi Gi Ti"
	for _, name := range []string{"W", "VA", "VAh", "V", "A", "Ah", "Hz"} {
		prefixed(name, 1, name, electric)
	}
	prefixed("var", 1, "var VAr VAR", electric)
	prefixed("varh", 1, "varh VArh VARh", electric)
	prefixed("J", 1, "J Ws", electric)
	prefixed("J", 3600, "Wh W·h", electric)
	add("J", 3.6e6, "kwh KWh KWH")
	add("W", 1e3, "kw KW")
	prefixed("l", 1, "l L", "m h k M")
	add("l", 0.1, "dl dL")
	add("l", 1, "dm³ dm3")
	add("l", 1000, "m³ m3 m^3")
	add("l", 28.316846592, "ft³ ft3")
	add("l/h", 1, "l/h L/h")
	add("l/h", 60, "l/min L/min")
	add("l/h", 3600, "l/s L/s")
	add("l/h", 1000, "m³/h m3/h")
	add("l/h", 3.6e6, "m³/s m3/s")
	prefixed("g", 1, "g", "m k")
	add("g", 1e6, "t")
	add("g", 453.59237, "lb")
	prefixed("m", 1, "m", "m k")
	add("m", 0.01, "cm")
	prefixed("Pa", 1, "Pa", "h k M")
	prefixed("Pa", 1e5, "bar", "m")
	add("Pa", 6894.757293168, "psi")
	prefixed("s", 1, "s", "µ μ u m")
	add("s", 1e-9, "ns")
	add("s", 1, "sec seconds")
	add("s", 60, "min minutes")
	add("s", 3600, "h hours")
	add("s", 86400, "d days")
	prefixed("bit", 1, "bit", data)
	prefixed("bit", 8, "B By", data)
	add("bit", 8, "bytes")
	prefixed("bit/s", 1, "bit/s bps", data)
	prefixed("bit/s", 8, "B/s By/s", data)
	add("%", 1, "% percent")
	add("K", 1, "K kelvin")
	for name := range strings.FieldsSeq("°C ℃ degC Cel celsius") {
		all[name] = unit{"K", 1, 273.15}
	}
	for name := range strings.FieldsSeq("°F ℉ degF fahrenheit") {
		all[name] = unit{"K", 5.0 / 9, 459.67 * 5 / 9}
	}
	return all
})

// Convert returns a value in another unit, and whether the units are compatible. A unit that is not
// in the table, or empty, is compatible with itself only.
func Convert(value float64, from, to string) (converted float64, ok bool) {
	if from == to {
		return value, true
	}
	a, b := table()[from], table()[to]
	switch {
	case a.quantity == "" || a.quantity != b.quantity:
		return 0, false
	case a == b:
		return value, true
	}
	return (value*a.scale + (a.offset - b.offset)) / b.scale, true
}

// Known reports whether a text is a unit that can be converted.
func Known(unit string) bool { return table()[unit].quantity != "" }

// Compatible reports whether values can be converted between two units.
func Compatible(a, b string) bool {
	_, ok := Convert(0, a, b)
	return ok
}

// Proportional reports whether two units are compatible and have the same zero. Only then can sums
// and differences be converted like single values, which is not so for °C and °F.
func Proportional(a, b string) bool {
	zero, ok := Convert(0, a, b)
	return ok && zero == 0
}

// Common maps each of some units to the largest of them that is proportional to it.
func Common(names ...string) map[string]string {
	common := map[string]string{}
	for _, name := range names {
		common[name] = name
	}
	for name := range common {
		for other := range common {
			best := common[name]
			size, _ := Convert(1, other, best)
			better := size > 1 || size == 1 && other < best
			if Proportional(other, best) && better {
				common[name] = other
			}
		}
	}
	return common
}
