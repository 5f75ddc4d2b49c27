package mapping

import (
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

// TakeRequest is Take for a sender that gets an answer. The payload may hold several JSON objects,
// which are taken in order. A malformed payload changes nothing. If only some of its values cannot
// be read, the others are published, and the error lists both.
func (v *View) TakeRequest(publish devices.Publisher, key string, payload []byte) (stored bool, err error) {
	parts, err := v.split(payload)
	taken := receipt{}
	for i, part := range parts {
		problem := v.Take(publish, Message{Key: key, Payload: part, taken: taken})
		if problem == nil || err != nil {
			continue
		}
		if err = problem; len(parts) > 1 {
			err = fmt.Errorf("object %d of %d: %w", i+1, len(parts), problem)
		}
	}
	if err != nil {
		return len(taken) > 0, model.Errorf(model.KindOf(err), "%s; %s", err, taken)
	}
	return true, nil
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
