package snmp

import (
	"strings"
	"sync/atomic"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// texts converts between a device's encoding and UTF-8. It is safe for concurrent use.
type texts struct {
	encoding    charset.Encoding
	undecodable atomic.Pointer[string] // the last variable whose text was not valid in the encoding, until it is reported
}

// converter turns a reading into a point's value.
type converter func(*point, reading) (model.Value, model.Quality)

// convert is point.convert after decoding. A text that cannot be decoded is uncertain.
func (t *texts) convert(p *point, r reading) (model.Value, model.Quality) {
	r, ok := t.decode(p, r)
	v, q := p.convert(r)
	if ok {
		return v, q
	}

	isBinary := strings.ContainsFunc(strings.TrimRight(r.text, "\x00"), isUnprintable) // no encoding would help
	if !isBinary {
		t.undecodable.Store(&p.declared.Name)
	}
	return v, q.Worse(devices.QualityUndecodable)
}

// convertForCondition is convert for the conditions that select rows. They judge what can be read of a
// text, so that no row disappears over its encoding.
func (t *texts) convertForCondition(p *point, r reading) (model.Value, model.Quality) {
	r, _ = t.decode(p, r)
	return p.convert(r)
}

// decode converts octets to UTF-8 if their point shows them as text, or reads a quantity such as "21 °C".
func (t *texts) decode(p *point, r reading) (_ reading, ok bool) {
	isQuantity := p.declared.Type == model.TypeInt64 || p.declared.Type == model.TypeFloat64
	isText := p.declared.Type == model.TypeString && p.as == asText
	if r.form != octets || !isText && !isQuantity {
		return r, true
	}
	r.text, ok = charset.Decode(r.text, t.encoding)
	return r, ok
}

// encode converts a text to the device's encoding, for writing.
func (t *texts) encode(p *point, v model.Value) (model.Value, error) {
	writesText := v.Type() == model.TypeString && p.as == asText && p.set != "hex"
	if t.encoding == charset.UTF8 || !writesText {
		return v, nil
	}
	raw, err := t.encoding.Encode(v.Text())
	if err != nil {
		return v, model.Errorf(model.KindInvalid, "the text has characters that the device's encoding lacks")
	}
	return model.Bytes([]byte(raw)), nil
}
