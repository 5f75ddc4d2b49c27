package refsite

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
	"unique"
)

// Object is one OID with its value.
type Object struct {
	name string // encoded
	value
}

// value is a constant, or a number that depends on the time.
type value struct {
	tag     byte
	encoded string
	compute func(now time.Time) uint64
}

func (v value) append(to []byte, now time.Time) []byte {
	if v.compute != nil {
		return appendNumber(to, v.tag, v.compute(now))
	}
	return append(to, v.encoded...)
}

func number(tag byte, n uint64) value {
	return value{tag: tag, encoded: string(appendNumber(nil, tag, n))}
}

func octets(tag byte, content string) value {
	return value{tag: tag, encoded: string(appendElement(nil, tag, content))}
}

func gauge(n uint64) value                                  { return number(tagGauge32, n) }
func moving(tag byte, compute func(time.Time) uint64) value { return value{tag: tag, compute: compute} }

// identifier is an OID as a value. Like all OIDs of generated devices, it must be valid.
func identifier(dotted string) value { return octets(tagOID, mustOID(dotted)) }

func mustOID(dotted string) string {
	name, err := parseOID(dotted)
	if err != nil {
		panic(err)
	}
	return unique.Make(name).Value() // the switches of a site share their OIDs
}

// mib collects the objects of a generated device.
type mib []Object

// cells are the values of a row by column. An int is an INTEGER, a string an OCTET STRING and a
// netip.Addr an IpAddress; anything else is a value.
type cells map[int]any

// row adds a row to a table. With the index 0, it adds the scalars of a group.
func (m *mib) row(entry string, index any, columns cells) {
	for column, cell := range columns {
		o := Object{name: mustOID(fmt.Sprintf("%s.%d.%v", entry, column, index))}
		switch c := cell.(type) {
		case int:
			o.value = number(tagInteger, uint64(c))
		case string:
			o.value = octets(tagOctets, c)
		case netip.Addr:
			o.value = octets(tagAddress, string(c.AsSlice()))
		default:
			o.value = c.(value)
		}
		*m = append(*m, o)
	}
}

// sorted returns the objects in the order of their OIDs. Of two with the same OID, the first counts.
func sorted(objects []Object) []Object {
	objects = slices.Clone(objects)
	slices.SortStableFunc(objects, func(a, b Object) int { return compareOIDs(a.name, b.name) })
	return slices.CompactFunc(objects, func(a, b Object) bool { return a.name == b.name })
}

// ReadRecording reads a recording in snmpsim's format, with lines like "1.3.6.1.2.1.1.5.0|4|sw1".
// Public recordings often have a few unusable lines, so these are left out and their numbers
// returned. That includes lines for snmpsim's variation modules.
func ReadRecording(from io.Reader) (objects []Object, skipped []int, err error) {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, 1<<20)
	for n := 1; lines.Scan(); n++ {
		line := lines.Text()
		if strings.TrimSpace(line) == "" || line[0] == '#' {
			continue
		}
		if o, ok := parseLine(line); ok {
			objects = append(objects, o)
		} else {
			skipped = append(skipped, n)
		}
	}
	return objects, skipped, lines.Err()
}

func parseLine(line string) (o Object, ok bool) {
	fields := strings.SplitN(line, "|", 3)
	name, err := parseOID(fields[0])
	if len(fields) != 3 || err != nil {
		return o, false
	}
	kind, inHex := strings.CutSuffix(fields[1], "x")
	text := fields[2]
	if inHex {
		raw, err := hex.DecodeString(text)
		if err != nil {
			return o, false
		}
		text = string(raw)
	}
	tag, err := strconv.ParseUint(kind, 10, 8)
	if err != nil {
		return o, false
	}
	v, ok := parseValue(byte(tag), text)
	return Object{name, v}, ok
}

func parseValue(tag byte, text string) (value, bool) {
	switch tag {
	case tagInteger:
		n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
		return number(tag, uint64(n)), err == nil
	case tagCounter32, tagGauge32, tagTicks, tagCounter64:
		n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
		return number(tag, n), err == nil
	case tagOctets, tagOpaque:
		return octets(tag, text), true
	case tagNull:
		return octets(tag, ""), true
	case tagOID:
		name, err := parseOID(text)
		return octets(tag, name), err == nil
	case tagAddress:
		if a, err := netip.ParseAddr(text); err == nil {
			text = string(a.AsSlice())
		}
		return octets(tag, text), len(text) == 4
	}
	return value{}, false
}
