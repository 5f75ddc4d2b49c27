package mqtt

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// jsonField is one value of a payload.
type jsonField struct {
	pointer []byte      // RFC 6901, without the first slash
	whole   bool        // the payload is not an object
	value   model.Value // no value for null
	text    []byte      // the value as it was written

	undecodable bool // see mapping.Field
}

var pointerUnescaper = strings.NewReplacer("~1", "/", "~0", "~")

// appendFields appends what discovery has found.
func appendFields(fields []jsonField, found []mapping.Field) []jsonField {
	for _, f := range found {
		pointer, isMember := strings.CutPrefix(f.Pointer, "/")
		fields = append(fields, jsonField{pointer: []byte(pointer), whole: !isMember, value: asFloat(f.Value, f.Text), text: []byte(f.Text), undecodable: f.Undecodable})
	}
	return fields
}

// scalarOf parses a text as a number or a boolean if it can, and otherwise returns it as a string.
func scalarOf(text string) model.Value { return asFloat(mapping.Scalar(text), text) }

// asFloat converts an integer to a float64. An integer too large for that is returned as text.
func asFloat(value model.Value, text string) model.Value {
	if value.Type() != model.TypeInt64 {
		return value
	}

	number := float64(value.Int64())
	switch {
	case math.Abs(number) >= 1<<53:
		return model.String(text)
	case text == "-0": // as flatFields reads it
		number = math.Copysign(0, -1)
	}
	return model.Float64(number)
}

// as converts a field to the type of its variable.
func (f *jsonField) as(t model.Type) (model.Value, model.Quality) {
	v := f.value
	switch {
	case v.IsNone():
		return v, model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
	case f.undecodable && t == model.TypeString:
		return v, devices.QualityUndecodable
	case v.Type() == t:
	case t == model.TypeString:
		v = model.String(string(f.text))
	case v.Type() == model.TypeString:
		v = scalarOf(v.Text())
	}
	if v.Type() != t {
		return model.Value{}, qualityUnreadable
	}
	return v, model.QualityGood
}

// flatFields is the fast path for the most common payload, a compact object of short decimal
// numbers such as {"t":21.5,"rh":40}. It allocates nothing, and reports false for anything else.
func flatFields(payload []byte, fields []jsonField) ([]jsonField, bool) {
	isObject := len(payload) >= 2 && payload[0] == '{' && payload[len(payload)-1] == '}'
	if !isObject || len(payload) > 1024 {
		return nil, false
	}
	for member := range bytes.SplitSeq(payload[1:len(payload)-1], []byte(",")) {
		key, digits, ok := bytes.Cut(bytes.TrimPrefix(member, []byte(" ")), []byte(`":`))
		digits = bytes.TrimPrefix(digits, []byte(" "))
		quoted := ok && len(key) >= 2 && key[0] == '"'
		if !quoted || !isPlainKey(key[1:]) || !isShortDecimal(digits) {
			return nil, false
		}
		number, err := strconv.ParseFloat(string(digits), 64)
		if err != nil {
			return nil, false
		}
		fields = append(fields, jsonField{pointer: key[1:], value: model.Float64(number), text: digits})
	}
	return fields, true
}

func isPlainKey(key []byte) bool {
	return !slices.ContainsFunc(key, func(c byte) bool {
		needsEscape := c == '"' || c == '\\' || c == '/'
		return c < ' ' || c >= '~' || needsEscape
	})
}

func isShortDecimal(text []byte) bool {
	whole, fraction, pointed := bytes.Cut(bytes.TrimPrefix(text, []byte("-")), []byte("."))
	digits := func(b []byte) bool {
		notDigit := func(c byte) bool { return c < '0' || c > '9' }
		return len(b) > 0 && len(b) <= 15 && !slices.ContainsFunc(b, notDigit)
	}
	validWhole := digits(whole) && (whole[0] != '0' || len(whole) == 1)
	return validWhole && (!pointed || digits(fraction))
}
