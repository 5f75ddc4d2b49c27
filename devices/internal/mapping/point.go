// Package mapping turns the messages of devices into values, for the drivers that receive text or
// JSON. It does not know how a message arrived.
package mapping

import (
	"encoding/json"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"

	"github.com/theory/jsonpath"
)

// Qualities of a point that could not be read, and of one that the device does not have.
var (
	Unreadable  = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
	Unsupported = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
)

// Placeholders in the template of a payload that sets a point.
const (
	TextPlace = "${value}"
	JSONPlace = "${json}"
)

// Point is a point of a profile and its place in a payload.
type Point struct {
	*profiles.Point
	Path     *jsonpath.Path // nil if the whole payload is the value
	NoValue  []string       // texts or numbers that mean "no value"
	Zone     *time.Location // time zone for timestamps without an offset; nil rejects them
	Complete Completeness

	series *Series // selects the records that have the point; nil for all
}

// Value returns the point's value in a payload. It has none if the payload says so, or if it cannot
// be understood, in which case ok is false. ok is also false for a text that is decoded only in part.
func (p *Point) Value(c *Content) (value model.Value, quality model.Quality, ok bool) {
	text, found := p.find(c)
	if p.hasLeftBatch(c) || !found && p.presenceIn(c) == withdrawn {
		return model.Value{}, Unsupported, true
	}
	tooLarge := c.TooLarge || max(len(text), len(c.Payload)) > model.MaxValueBytes
	if !found || tooLarge || p.isAmbiguous(c) {
		return model.Value{}, Unreadable, false
	}
	if p.IsMarker(text) {
		return model.Value{}, Unsupported, true
	}
	value, quality, err := p.parse(text, c.Payload)
	switch {
	case err != nil:
		return model.Value{}, Unreadable, false
	case p.Type == model.TypeString && c.isDamaged(text):
		return value, devices.QualityUndecodable, false
	}
	return value, quality, true
}

// Problem says why Value does not understand a record.
func (p *Point) Problem(c *Content) error {
	if p.isAmbiguous(c) {
		return model.Errorf(model.KindInvalid, "several series match the point %s: add tags to its series", p.Name)
	}
	if text, _ := p.find(c); c.isDamaged(text) && c.IsUndecodable() {
		return errEncoding
	}
	if parsed, err := c.json(); err == nil && p.Path != nil && disagree(p.Path.Select(parsed)) {
		return model.Errorf(model.KindInvalid, "the path of the point %s matches several different values: narrow its filter", p.Name)
	}
	return model.Errorf(model.KindInvalid, "the message has no valid %s for the point %s", p.Type, p.Name)
}

// Render fills a template with a value.
func (p *Point) Render(template string, value model.Value) (string, error) {
	text, encoded, err := p.texts(value)
	return strings.NewReplacer(JSONPlace, encoded, TextPlace, text).Replace(template), err
}

// CheckTemplate reports the mistakes in the key payload of a profile's point.
func (p *Point) CheckTemplate(template string) {
	sample := strings.NewReplacer(JSONPlace, "0", TextPlace, "0").Replace(template)
	switch {
	case sample == template:
		p.Source.Fault("payload", "put ${value} or ${json} where the value belongs", "the payload does not hold the value")
	case strings.HasPrefix(strings.TrimSpace(template), "{") && !json.Valid([]byte(sample)):
		p.Source.Fault("payload", "write {\"name\": ${json}}", "the payload is not JSON")
	}
}

// find is the text of a point: the payload, or what the path selects in it.
func (p *Point) find(c *Content) (string, bool) {
	if p.Path == nil {
		text, ok := c.text()
		return text, ok || p.Type == model.TypeBytes
	}
	parsed, err := c.json()
	if err != nil {
		return "", false
	}
	nodes := p.Path.Select(parsed)
	if len(nodes) == 0 || disagree(nodes) {
		return "", false
	}
	return TextOf(nodes[0])
}

// disagree reports whether a path has matched different values, so that none of them is the point's.
func disagree(nodes []any) bool {
	return len(nodes) > 1 && slices.ContainsFunc(nodes[1:], func(node any) bool { return !reflect.DeepEqual(node, nodes[0]) })
}

// TextOf returns the text of a decoded JSON value. null has none.
func TextOf(node any) (string, bool) {
	switch v := node.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	case nil:
		return "", false
	}
	encoded, err := json.Marshal(node)
	return string(encoded), err == nil
}

var truths = map[string]bool{
	"true": true, "on": true, "1": true, "yes": true, "open": true, "online": true,
	"false": false, "off": false, "0": false, "no": false, "closed": false, "offline": false,
}

// parse makes a value of a text.
func (p *Point) parse(text string, payload []byte) (model.Value, model.Quality, error) {
	switch p.Type {
	case model.TypeBytes:
		return model.Bytes(payload), model.QualityGood, nil
	case model.TypeBool:
		if truth, known := truths[strings.ToLower(unquoted(text))]; known {
			return model.Bool(truth), model.QualityGood, nil
		}
	case model.TypeString:
		if p.Values == nil {
			return model.String(text), model.QualityGood, nil
		}
	case model.TypeTime:
		return parseTime(text, p.Zone)
	}
	text = p.number(text)
	if whole, err := strconv.ParseInt(text, 10, 64); err == nil {
		return p.ConvertInt(whole)
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsInf(number, 0) {
		return model.Value{}, model.QualityGood, model.Errorf(model.KindInvalid, "%.80q is not a number", text)
	}
	return p.Convert(number)
}

// number rewrites a text for strconv. It may be one of the point's named values, a switch position, or
// followed by the point's unit.
func (p *Point) number(text string) string {
	text = unquoted(text)
	if p.Unit != "" && p.Scale == 1 && p.Offset == 0 {
		text = strings.TrimSuffix(text, p.Unit)
	}
	plain := PlainNumber(text)
	if _, err := strconv.ParseFloat(plain, 64); err == nil {
		return plain
	}
	if p.Values != nil {
		if raw, err := p.RawInt(model.String(text)); err == nil {
			return strconv.FormatInt(raw, 10)
		}
		return text
	}
	return map[string]string{"true": "1", "on": "1", "false": "0", "off": "0"}[strings.ToLower(text)]
}

// IsMarker reports whether a text is one of the point's "no value" markers, as text or as a number.
func (p *Point) IsMarker(text string) bool {
	return slices.ContainsFunc(p.NoValue, func(marker string) bool {
		a, errA := strconv.ParseFloat(PlainNumber(marker), 64)
		b, errB := strconv.ParseFloat(p.number(text), 64)
		sameNumber := errA == nil && errB == nil && a == b
		return marker == unquoted(text) || sameNumber
	})
}

// texts are a value as text and as JSON, in the numbers of the device.
func (p *Point) texts(value model.Value) (text, encoded string, err error) {
	switch {
	case value.Type() == model.TypeBool:
		text = strconv.FormatBool(value.Bool())
		return text, text, nil
	case value.Type() == model.TypeString && p.Values == nil:
		quoted, err := json.Marshal(value.Text())
		return value.Text(), string(quoted), err
	case value.Type() == model.TypeString, value.Type() == model.TypeInt64 && p.Scale == 1 && p.Offset == 0:
		raw, err := p.RawInt(value)
		text = strconv.FormatInt(raw, 10)
		return text, text, err
	}
	raw, err := p.Raw(value)
	if err != nil {
		return "", "", err
	}
	text = strconv.FormatFloat(raw, 'f', -1, 64)
	return text, text, nil
}
