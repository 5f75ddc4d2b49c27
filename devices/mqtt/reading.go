package mqtt

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// content is a payload, parsed as JSON once at most.
type content struct {
	message
	parsed bool
	value  any
	err    error
}

func (c *content) json() (any, error) {
	switch {
	case c.tooLarge():
		return nil, errors.New("the payload is too large")
	case !c.parsed:
		c.value, c.err = parseJSON(textOf(c.payload))
		c.parsed = true
	}
	return c.value, c.err
}

// silent reports whether a payload says nothing of a point: devices leave out of their JSON what has not changed, or send messages of several sorts.
func (p *point) silent(c *content) bool {
	if p.path == nil {
		return false
	}
	parsed, err := c.json()
	return err == nil && len(p.path.Select(parsed)) == 0
}

// reading is what a message says of a point; false where it cannot be understood. Before is what was told last.
func (p *point) reading(c *content, variable int, m message, before devices.Update) (devices.Update, bool) {
	u := devices.Update{Variable: variable, Source: m.at, Quality: model.Quality{Level: model.Bad, Reason: model.ReasonFailed}}
	text, found := p.find(c)
	if !found || m.tooLarge() || max(len(text), len(c.payload)) > model.MaxValueBytes {
		return u, false
	}
	if p.isMarker(text) {
		u.Quality = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
		return u, true
	}
	value, quality, err := p.parse(text, c.payload)
	if err != nil {
		return u, false
	}
	u.Value, u.Quality = value, quality
	if m.retained && p.keys.Expire > 0 {
		// The broker repeats it to whoever connects, also when its sender has been silent for months.
		u.Quality = model.QualityStale.Worse(quality)
		if before.Source != 0 && before.Value.Equal(value) {
			u.Source = before.Source
		}
	}
	return u, true
}

// find is the text of a point: the payload, or what the path selects in it.
func (p *point) find(c *content) (string, bool) {
	if p.path == nil {
		return textOf(c.payload), true
	}
	parsed, err := c.json()
	if err != nil {
		return "", false
	}
	nodes := p.path.Select(parsed)
	if len(nodes) == 0 {
		return "", false
	}
	switch v := nodes[0].(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	case nil:
		return "", false
	}
	encoded, err := json.Marshal(nodes[0])
	return string(encoded), err == nil
}

var truths = map[string]bool{
	"true": true, "on": true, "1": true, "yes": true, "open": true, "online": true,
	"false": false, "off": false, "0": false, "no": false, "closed": false, "offline": false,
}

// parse makes a value of a text.
func (p *point) parse(text string, payload []byte) (model.Value, model.Quality, error) {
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
		return parseTime(text, p.zone)
	}
	text = p.number(text)
	if whole, err := strconv.ParseInt(text, 10, 64); err == nil {
		return p.ConvertInt(whole)
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsInf(number, 0) {
		return model.Value{}, model.QualityGood, model.Errorf(model.KindInvalid, "%.80q is no number", text)
	}
	return p.Convert(number)
}

// number rewrites a text for strconv. It may be one of the point's named values, a switch position, or
// followed by the point's unit.
func (p *point) number(text string) string {
	text = unquoted(text)
	if p.Unit != "" && p.Scale == 1 && p.Offset == 0 {
		text = strings.TrimSuffix(text, p.Unit)
	}
	plain := plainNumber(text)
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

// isMarker reports whether a text is one of the point's "no value" markers, as text or as a number.
func (p *point) isMarker(text string) bool {
	return slices.ContainsFunc(p.keys.NoValue, func(marker string) bool {
		a, errA := strconv.ParseFloat(plainNumber(marker), 64)
		b, errB := strconv.ParseFloat(p.number(text), 64)
		return marker == unquoted(text) || errA == nil && errB == nil && a == b
	})
}

func (p *point) expires(u *devices.Update, now model.Time) bool {
	return p.keys.Expire > 0 && u.Source != 0 && u.Quality.Level == model.Good && now.Std().Sub(u.Source.Std()) > p.keys.Expire
}
