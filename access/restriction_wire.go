package access

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"banyan/model"
)

// MaxRestrictionBytes is the maximum size of an encoded restriction.
const MaxRestrictionBytes = 128 << 10

// Encode returns the form in which a restriction is sent and stored.
func (r *Restriction) Encode() ([]byte, error) {
	encoded, err := json.Marshal(r)
	return encoded, cmp.Or(err, checkRestrictionSize(encoded))
}

func checkRestrictionSize(encoded []byte) error {
	if len(encoded) <= MaxRestrictionBytes {
		return nil
	}
	return model.Errorf(model.KindInvalid, "the caller's rules and exports for this link take %d bytes, at most %d are allowed", len(encoded), MaxRestrictionBytes)
}

// ParseRestriction reads a peer's restriction, and moves its patterns into this node's tree. find
// returns the name and root of the export that the peer means. An unknown field is an error,
// because ignoring it could widen rights.
func ParseRestriction(encoded []byte, find func(export string) (name string, root model.Path, found bool)) (*Restriction, error) {
	if err := checkRestrictionSize(encoded); err != nil {
		return nil, err
	}

	var r Restriction
	decoder := json.NewDecoder(bytes.NewReader(encoded))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&r)

	sent := r.Ways
	r.Ways = nil
	for _, way := range sent {
		name, root, found := find(way.Export)
		if !found {
			continue
		}
		for i := range way.Filters {
			err = cmp.Or(err, way.Filters[i].compileAt(root))
		}
		r.Ways = append(r.Ways, Way{Export: name, Filters: way.Filters})
	}
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "the caller's restriction cannot be read: %.200q", err)
	}
	return &r, nil
}

// compileAt moves the filter's patterns below root, and compiles it.
func (f *Filter) compileAt(root model.Path) (err error) {
	*f = f.mapped(func(p model.Pattern) []model.Pattern {
		moved, failed := patternOf(append(slices.Collect(root.Segments()), segmentsOf(p)...))
		err = cmp.Or(err, failed)
		return []model.Pattern{moved}
	})

	switch {
	case err != nil:
	case f.Export != nil:
		f.Export.readFilterName()
		f.selection, err = NewSelection(*f.Export, Areas{})
	default:
		f.policy, err = NewPolicy(f.Rules)
	}
	return err
}

// relativeTo returns patterns that together match, relative to base, what p matches at or below base.
func relativeTo(p model.Pattern, base model.Path) (rests []model.Pattern) {
	segments := segmentsOf(p)
	for i := 0; i <= len(segments); i++ {
		head := segments[:i]
		if i < len(segments) && segments[i] == "**" { // it can match on both sides
			head = segments[:i+1]
		} else if i > 0 && segments[i-1] == "**" {
			continue // the previous split includes this one
		}
		if matchTail(head, textOf(base)) {
			rest, _ := patternOf(segments[i:]) // a suffix of a valid pattern is valid
			rests = append(rests, rest)
		}
	}
	return rests
}

func patternOf(segments []string) (model.Pattern, error) {
	return model.ParsePattern("/" + strings.Join(segments, "/"))
}
