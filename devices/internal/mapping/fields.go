package mapping

import (
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// Field is one value that discovery has found in a record.
type Field struct {
	Pointer string      // RFC 6901; empty for a payload that is not an object
	Value   model.Value // no value for null and for an empty object
	Text    string      // the value as it was written

	Undecodable bool // Text has U+FFFD for bytes that are not valid in the payload's encoding
}

var (
	pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")
	pointerToName  = strings.NewReplacer("/", ".", "~1", "/", "~0", "~")
)

// name joins the keys that lead to the field with dots.
func (f *Field) name() string {
	if f.Pointer == "" {
		return "value"
	}
	return pointerToName.Replace(f.Pointer[1:])
}

// Discover returns the members of a record that is an object, or else its one value.
func (f Format) Discover(c *Content) ([]Field, error) {
	switch {
	case c.TooLarge:
		return nil, errTooLarge
	case f.IsText():
		text, ok := c.text()
		if !ok {
			return nil, c.notText()
		}
		return []Field{{Value: model.String(text), Text: text}}, nil
	case c.parsed || strings.HasPrefix(c.Text(), "{"):
		parsed, err := c.json()
		object, _ := parsed.(map[string]any)
		if f.hasMetrics() {
			object, _ = object["fields"].(map[string]any)
		}
		fields := flatten(nil, "", object, 1)
		for i := range fields {
			fields[i].Undecodable = c.isDamaged(fields[i].Text)
		}
		return fields, err
	}

	text, ok := c.PlainText()
	switch {
	case !ok:
		return nil, c.notText()
	case text == "":
		return nil, errEmpty
	}
	return []Field{{Value: Scalar(text), Text: unquoted(text)}}, nil
}

// EncodingProblem returns an error if one of the fields could not be decoded.
func EncodingProblem(fields []Field) error {
	if slices.ContainsFunc(fields, func(f Field) bool { return f.Undecodable }) {
		return errEncoding
	}
	return nil
}

// IsEncodingProblem reports whether an error is about text that could not be decoded.
func IsEncodingProblem(err error) bool { return errors.Is(err, errEncoding) }

// Fields lists the members of a JSON object in order of their names, and reports whether the payload
// is one. Members of nested objects have dotted names, arrays are JSON text, and null is no value.
func Fields(c *Content) (members []model.Argument, ok bool) {
	parsed, _ := c.json()
	object, ok := parsed.(map[string]any)
	for _, f := range flatten(nil, "", object, 1) {
		members = append(members, model.Argument{Name: f.name(), Value: f.Value})
	}
	return members, ok
}

// flatten appends the members of an object. Arrays, and objects nested too deeply, stay JSON text.
func flatten(fields []Field, pointer string, object map[string]any, depth int) []Field {
	for _, key := range slices.Sorted(maps.Keys(object)) {
		f := Field{Pointer: pointer + "/" + pointerEscaper.Replace(key)}
		if inner, nested := object[key].(map[string]any); nested && depth < maxDepth {
			if len(inner) == 0 {
				fields = append(fields, f)
			}
			fields = flatten(fields, f.Pointer, inner, depth+1)
			continue
		}

		f.Text, _ = TextOf(object[key])
		switch v := object[key].(type) {
		case nil:
		case bool:
			f.Value = model.Bool(v)
		case json.Number:
			f.Value = numberOr(f.Text, f.Text)
		default:
			f.Value = model.String(f.Text)
		}
		fields = append(fields, f)
	}
	return fields
}

// identifier matches what would parse as a number, but is not how measurements are written.
var identifier = lazyregexp.New(`^(?:` + strings.Join([]string{
	`0\d+`,                     // leading zeros
	`\d+[eE]\d+`,               // hexadecimal digits; printf gives an exponent a sign
	`\+\d{7,}`,                 // a telephone number
	`0[xX][[:xdigit:]]{9,}`,    // a hardware address
	`[\d.]+(?:_[\d.]+)+`,       // groups of digits
	`0[xX][[:xdigit:]]+[pP].*`, // Go's hexadecimal floats
}, "|") + `)$`)

// IsIdentifier reports whether a text of unknown type must not be read as a number.
func IsIdentifier(text string) bool { return identifier.MatchString(text) }

// Scalar parses a text of unknown type as a boolean, null or a number, and otherwise returns a string.
func Scalar(text string) model.Value {
	switch strings.ToLower(text) {
	case "true":
		return model.Bool(true)
	case "false":
		return model.Bool(false)
	case "null", "-nan":
		return model.Value{}
	}

	text = unquoted(text)
	if IsIdentifier(text) {
		return model.String(text)
	}
	return numberOr(PlainNumber(text), text)
}

// numberOr returns a number, or else the text. An integer beyond int64 stays text, with all its digits.
func numberOr(number, text string) model.Value {
	if whole, err := strconv.ParseInt(number, 10, 64); err == nil {
		return model.Int64(whole)
	}

	f, err := strconv.ParseFloat(number, 64)
	switch {
	case err != nil, strings.Trim(number, "+-0123456789") == "":
		return model.String(text)
	case math.IsNaN(f), math.IsInf(f, 0):
		return model.Value{}
	}
	return model.Float64(f)
}
