package ingest

import (
	"encoding/base64"
	"strconv"

	"banyan/model"
)

// value is an OTLP AnyValue: a scalar, a list or a map. The zero value is none. It is not a
// model.Value, because invalid UTF-8 must not be repaired before it is known whether the text is
// the message.
type value struct {
	kind  model.Type // bool, int64, float64, string or bytes; none for a list, a map or no value
	bits  uint64
	text  string // a slice of the request
	inner *inner
}

// inner is the content of a list or a map.
type inner struct {
	list    bool // the members have no names
	members []member
}

type member struct {
	name  string
	value value
}

// scalar converts the value for an event's field.
func (v *value) scalar() model.Value {
	switch v.kind {
	case model.TypeString:
		return model.String(v.text)
	case model.TypeBytes:
		return model.Bytes([]byte(v.text))
	}
	return model.Scalar(v.kind, v.bits)
}

// addTo adds the value to an event's fields. A map is flattened with dotted names, and a list is
// stored as JSON.
func (v *value) addTo(f *fields, name string) {
	switch {
	case v.inner == nil:
		f.add(name, v.scalar())
	case v.inner.list:
		f.add(name, model.String(string(v.appendJSON(nil))))
	default:
		for i := range v.inner.members {
			m := &v.inner.members[i]
			if below := f.nestedName(name, m.name); f.err == nil {
				m.value.addTo(f, below)
			}
		}
	}
}

// appendJSON appends the value as ordinary JSON, not in OTLP's encoding. Numbers keep all their
// digits.
func (v *value) appendJSON(to []byte) []byte {
	switch {
	case v.inner == nil:
		return v.appendScalar(to)
	case v.inner.list:
		to = append(to, '[')
	default:
		to = append(to, '{')
	}
	for i := range v.inner.members {
		if i > 0 {
			to = append(to, ',')
		}
		if !v.inner.list {
			to = append(appendText(to, v.inner.members[i].name), ':')
		}
		to = v.inner.members[i].value.appendJSON(to)
	}
	if v.inner.list {
		return append(to, ']')
	}
	return append(to, '}')
}

func (v *value) appendScalar(to []byte) []byte {
	switch v.kind {
	case model.TypeInt64:
		return strconv.AppendInt(to, int64(v.bits), 10)
	case model.TypeString:
		return appendText(to, v.text)
	case model.TypeBytes:
		to = append(to, '"')
		to = base64.StdEncoding.AppendEncode(to, []byte(v.text))
		return append(to, '"')
	}
	return v.scalar().AppendJSON(to)
}

func textValue(text string) value { return value{kind: model.TypeString, text: text} }

// maxValues limits the values of one log record or resource, nested ones included. An event has at
// most 256 fields; the rest is for lists.
const maxValues = 1 << 16

// maxNesting limits the nesting of values.
const maxNesting = 48

// valueBudget counts the values of one record, and rejects the record if there are too many.
type valueBudget struct {
	values int
	err    error
}

func (n *valueBudget) reset() { *n = valueBudget{} }

// allows reports whether another value may be added at a nesting depth.
func (n *valueBudget) allows(depth int) bool {
	n.values++
	switch {
	case n.err != nil:
	case n.values > maxValues:
		n.err = model.Errorf(model.KindInvalid, "it has more than %d values", maxValues)
	case depth > maxNesting:
		n.err = model.Errorf(model.KindInvalid, "its values are nested deeper than %d levels", maxNesting)
	}
	return n.err == nil
}
