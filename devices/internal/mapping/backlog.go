package mapping

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// backlogAge is the age from which the objects of a message are a backlog.
const backlogAge = time.Minute

// nextObject spares most messages a second pass of the JSON parser.
var nextObject = regexp.MustCompile(`}\s*{`)

// Objects returns the objects of a payload that is a JSON array or a sequence of them, as a gateway
// sends what it has buffered. It returns nil unless they have the field stamp, rather than the array.
func Objects(c *Content, stamp *Point) (objects []*Content) {
	if stamp == nil || c.TooLarge {
		return nil
	}
	text := Text(c.Payload)
	isArray := strings.HasPrefix(text, "[") && stamp.Silent(c)
	if !isArray && (!strings.HasPrefix(text, "{") || !nextObject.MatchString(text)) {
		return nil
	}
	parts, ok := jsonSequence(text)
	if !ok {
		parts, ok = jsonSequence(repairJSON(text))
	}
	var elements []json.RawMessage
	if ok && len(parts) == 1 && json.Unmarshal(parts[0], &elements) == nil {
		parts = nil
		for _, element := range elements {
			parts = append(parts, element)
		}
	} else if !ok || len(parts) < 2 {
		return nil
	}
	for _, part := range parts {
		if part[0] != '{' {
			return nil
		}
		objects = append(objects, &Content{Payload: part})
	}
	if !slices.ContainsFunc(objects, func(object *Content) bool { return !stamp.Silent(object) }) {
		return nil
	}
	return objects
}

// Order returns the indexes of a message's objects: recent ones as they came, and then the backlog,
// newest first. So the old readings go to history without passing through the live value.
func Order(objects []*Content, stamp *Point, now model.Time) []int {
	indexes, rank := make([]int, len(objects)), make([]model.Time, len(objects))
	for i, object := range objects {
		indexes[i], rank[i] = i, now
		if w, err := (When{At: now}).In(object, stamp, now); err == nil && time.Duration(now-w.At) > backlogAge {
			rank[i] = w.At
		}
	}
	slices.SortStableFunc(indexes, func(a, b int) int { return cmp.Compare(rank[b], rank[a]) })
	return indexes
}

// stamp is the field with a message's time, or nil.
func (v *View) stamp() *Point {
	if v.layout == nil {
		return nil
	}
	return v.layout.time
}

// takeEach takes the objects of a message as messages of their own.
func (v *View) takeEach(publish devices.Publisher, m Message, objects []*Content) error {
	problems := make([]error, len(objects))
	for _, i := range Order(objects, v.stamp(), model.TimeOf(time.Now())) {
		m.Payload, m.content = objects[i].Payload, objects[i]
		problems[i] = v.Take(publish, m)
	}
	return summary(problems)
}
