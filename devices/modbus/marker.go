package modbus

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
)

// qualityNoValue is the quality of a point whose registers hold one of its "no value" markers.
var qualityNoValue = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}

// isMarker reports whether big-endian registers hold one of the point's "no value" markers.
func (p *point) isMarker(registers []byte) bool {
	return slices.ContainsFunc(p.markers, func(marker []byte) bool { return bytes.Equal(marker, registers) })
}

// marker converts a "no value" marker to registers. Hexadecimal is a bit pattern, whatever the format;
// decimal is a number in the format, before scaling.
func (f format) marker(text string) ([]byte, bool) {
	if f.registers == 0 {
		return nil, false
	}
	digits, hex := strings.CutPrefix(strings.ToLower(text), "0x")
	base := 10
	if hex {
		base = 16
	}
	if bits, err := strconv.ParseUint(digits, base, 16*f.registers); err == nil && (hex || f.typ != model.TypeFloat64) {
		return binary.BigEndian.AppendUint64(nil, bits)[8-2*f.registers:], true
	}
	if f.typ == model.TypeInt64 {
		whole, err := strconv.ParseInt(text, 10, 16*f.registers)
		return binary.BigEndian.AppendUint64(nil, uint64(whole))[8-2*f.registers:], err == nil
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || f.typ != model.TypeFloat64 {
		return nil, false
	}
	registers, err := f.encode(number)
	return registers, err == nil
}
