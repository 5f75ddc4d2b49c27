package mapping

import (
	"fmt"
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
	taken := receipt{}
	records, err := v.wellFormed(key, payload)
	if err == nil {
		err = v.takeEach(publish, Message{Key: key, Delivery: delivery, taken: taken}, records)
	}
	if err != nil {
		return len(taken) > 0, model.Errorf(model.KindOf(err), "%s; %s", err, taken)
	}
	return true, nil
}

// summary returns the first problem among a request's objects. It prefers a problem that resending can solve.
func summary(problems []error) error {
	first, count := -1, 0
	for i, problem := range problems {
		if problem == nil {
			continue
		}
		count++
		if first < 0 || model.KindOf(problems[first]) == model.KindInvalid && model.KindOf(problem) != model.KindInvalid {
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

// wellFormed returns the records of a payload, or an error if any of it is malformed.
func (v *View) wellFormed(key string, payload []byte) ([]*Content, error) {
	isBinary := !v.hasPaths(key) && slices.ContainsFunc(v.Points(), func(p *Mapped) bool { return p.Type == model.TypeBytes })
	content := &Content{Payload: payload, Encoding: v.Encoding}
	if len(payload) == 0 || !isBinary && content.Text() == "" {
		return nil, errEmpty
	}

	records, err := v.split(key, content)
	isBare := len(records) == 1 && !records[0].parsed
	if err == nil && v.layout == nil && isBare {
		_, err = v.format.Discover(records[0])
	}
	return records, err
}

// receipt maps the names of the variables that a request has set to whether each is now bad.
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
