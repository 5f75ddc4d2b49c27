package mapping

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// backlogAge is the age from which the objects of a message are a backlog.
const backlogAge = time.Minute

// jsonValues returns the JSON values at the start of a payload, and an error if they are not all of it.
func jsonValues(c *Content) (values []*Content, err error) {
	if c.IsJSON() {
		return []*Content{c}, nil
	}
	text, isText := c.text()
	bracketed := !c.Opaque && strings.IndexAny(text, "{[") == 0
	switch {
	case !bracketed && !isText:
		return nil, c.notText()
	case !bracketed:
		return nil, errNotJSON
	}

	parts, complete := jsonSequence(text)
	if !complete {
		parts, complete = jsonSequence(repairJSON(text))
	}
	for _, part := range parts {
		values = append(values, &Content{Payload: part})
	}

	switch {
	case len(values) == 0:
		err = errNotJSON
	case !complete:
		err = model.Errorf(model.KindInvalid, "what follows object %d of the message is not a valid JSON object", len(values))
	}
	return values, err
}

// jsonSequence returns the JSON values at the start of a text, and whether they are all of it. They
// are either all objects or all arrays.
func jsonSequence(text string) (parts [][]byte, ok bool) {
	for decoder := json.NewDecoder(strings.NewReader(text)); ; {
		var part json.RawMessage
		if err := decoder.Decode(&part); err != nil {
			return parts, errors.Is(err, io.EOF)
		}
		sameContainer := part[0] == text[0] && (part[0] == '{' || part[0] == '[')
		if len(parts) > 0 && !sameContainer {
			return parts, false
		}
		parts = append(parts, part)
	}
}

// backlogIn splits an array of timestamped objects into records; gateways send their buffered readings
// that way. It does so if the objects have the field stamp and the array itself does not. Anything else is
// a single record.
func backlogIn(c *Content, stamp *Point) (records []*Content) {
	whole := []*Content{c}
	parsed, _ := c.json()
	elements, isArray := parsed.([]any)
	if !isArray || stamp == nil || !stamp.Absent(c) {
		return whole
	}

	for _, element := range elements {
		if _, isObject := element.(map[string]any); !isObject {
			return whole
		}
		records = append(records, recordOf(element))
	}
	isTimed := slices.ContainsFunc(records, func(record *Content) bool { return !stamp.Absent(record) })
	if !isTimed {
		return whole
	}
	return records
}

// Order returns the indexes of a message's objects in the order to process them: recent ones as they came,
// and then the backlog, newest first. Old readings thus go to history without becoming the live value.
func Order(objects []*Content, stamp *Point, now model.Time) []int {
	if len(objects) == 1 {
		return []int{0}
	}
	indexes := make([]int, len(objects))
	rank := make([]model.Time, len(objects))
	for i, object := range objects {
		indexes[i], rank[i] = i, now
		if w, err := (When{At: now}).In(object, stamp, now); err == nil && time.Duration(now-w.At) > backlogAge {
			rank[i] = w.At
		}
	}
	slices.SortStableFunc(indexes, func(a, b int) int { return cmp.Compare(rank[b], rank[a]) })
	return indexes
}

// OriginOf describes a message for history. It returns nil if its records have no times.
func OriginOf(records []*Content, stamp *Point, now model.Time, redelivered bool) *devices.Origin {
	if stamp == nil {
		return nil
	}
	o := &devices.Origin{Redelivered: redelivered, Single: len(records) == 1}
	for i := 0; i < len(records) && !o.Single; i++ {
		if w, err := (When{}).In(records[i], stamp, now); err == nil && w.Timed {
			o.Expect(w.At)
		}
	}
	return o
}
