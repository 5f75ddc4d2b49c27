package mapping

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// maxListed is how many names of variables an error lists.
const maxListed = 20

// TakeRequest is Take for a sender that gets an answer. The payload may hold several JSON objects.
// A malformed payload changes nothing. If only some of its values cannot be read or stored, the
// others are, and the error lists both.
func (v *View) TakeRequest(publish devices.Publisher, key string, payload []byte, delivery *devices.Delivery) (stored bool, err error) {
	parts, err := v.split(payload)
	taken, objects := receipt{}, make([]*Content, len(parts))
	for i, part := range parts {
		objects[i] = &Content{Payload: part}
	}
	if err = cmp.Or(err, v.takeEach(publish, Message{Key: key, Delivery: delivery, taken: taken}, objects)); err != nil {
		return len(taken) > 0, model.Errorf(model.KindOf(err), "%s; %s", err, taken)
	}
	return true, nil
}

// summary returns the first problem of a request's objects. One that sending them again can solve
// comes before others.
func summary(problems []error) error {
	first, count := -1, 0
	for i, problem := range problems {
		if problem == nil {
			continue
		}
		if count++; first < 0 || model.KindOf(problems[first]) == model.KindInvalid && model.KindOf(problem) != model.KindInvalid {
			first = i
		}
	}
	switch {
	case count == 0:
		return nil
	case len(problems) == 1:
		return problems[0]
	case count == 1:
		return fmt.Errorf("object %d of %d: %w", first+1, len(problems), problems[first])
	}
	return fmt.Errorf("object %d of %d: %w; %d objects have problems", first+1, len(problems), problems[first], count)
}

// split returns the messages in a payload, or an error if any of it is malformed.
func (v *View) split(payload []byte) ([][]byte, error) {
	if len(payload) > MaxBytes {
		return nil, model.Errorf(model.KindInvalid, "the message has %d bytes, at most %d are allowed", len(payload), MaxBytes)
	}
	text := Text(payload)
	isJSON := slices.ContainsFunc(v.Points(), func(p *Mapped) bool { return p.Path != nil })
	isBinary := slices.ContainsFunc(v.Points(), func(p *Mapped) bool { return p.Type == model.TypeBytes })
	switch {
	case len(payload) == 0 || text == "" && (isJSON || !isBinary):
		return nil, model.Errorf(model.KindInvalid, "the message is empty")
	case !isJSON && (v.layout != nil || text[0] != '{'): // the whole payload is one value
		return [][]byte{payload}, nil
	}
	parts, ok := jsonSequence(text)
	if !ok && strings.IndexAny(text, "{[") == 0 {
		parts, ok = jsonSequence(repairJSON(text))
	}
	switch {
	case !ok && len(parts) == 0:
		return nil, model.Errorf(model.KindInvalid, "the message is not valid JSON")
	case !ok:
		return nil, model.Errorf(model.KindInvalid, "what follows object %d of the message is not a valid JSON object", len(parts))
	case len(parts) == 1:
		return [][]byte{payload}, nil
	}
	return parts, nil
}

// jsonSequence returns the JSON values at the start of a text, and whether they are all of it. They
// are either all objects or all arrays.
func jsonSequence(text string) (parts [][]byte, ok bool) {
	for decoder := json.NewDecoder(strings.NewReader(text)); ; {
		var part json.RawMessage
		if err := decoder.Decode(&part); err != nil {
			return parts, errors.Is(err, io.EOF)
		}
		if len(parts) > 0 && (part[0] != text[0] || part[0] != '{' && part[0] != '[') {
			return parts, false
		}
		parts = append(parts, part)
	}
}

// receipt holds the variables that a request has set, and whether each is bad now.
type receipt map[string]bool

func (r receipt) note(name string, quality model.Quality) {
	if r != nil {
		r[name] = quality.Level == model.Bad
	}
}

func (r receipt) String() string {
	if len(r) == 0 {
		return "nothing was stored"
	}
	return "stored: " + r.list(false) + "; now bad: " + r.list(true)
}

func (r receipt) list(bad bool) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(name string) bool { return r[name] != bad })
	switch {
	case len(names) == 0:
		return "none"
	case len(names) > maxListed:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), len(names)-maxListed)
	}
	return strings.Join(names, ", ")
}
