package subjects

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
)

// A divisible alert says that the limits on several parts of a device are blind. Its record lists
// the parts in "named", and not in "sources", because an outdated node masks nothing: it ignores
// "divisible", and hides the whole alert from a user who may not see one of them.

// VisibleParts returns those of the parts of a divisible alert that the reader may see. It does not
// use the tree.
func (s Sight) VisibleParts(alert access.Entity, parts []model.Path) []model.Path {
	return slices.DeleteFunc(slices.Clone(parts), func(part model.Path) bool {
		subject := *alert.Subject
		subject.Named = []model.Path{part}
		one := alert
		one.Subject = &subject
		return !s.Sees(one)
	})
}

// PartsMessage is the message of a divisible alert for a reader who sees only some of its parts.
func PartsMessage(label string, subject model.Path, visible []model.Path) string {
	label = cmp.Or(label, subject.Base())
	var names []string
	for _, part := range visible {
		if below, inside := subject.Below(part); inside {
			names = append(names, cmp.Or(strings.TrimPrefix(below.String(), "/"), label))
		}
	}
	return label + ": a limit on " + cmp.Or(strings.Join(names, ", "), "one of its values") + " cannot raise an alert (further details are hidden)"
}

// maskParts leaves out what the record of a divisible alert says of hidden parts. It judges the
// record's own list, which can be newer or older than the subject in the index.
func (m *masking) maskParts() {
	var divisible bool
	var named []string
	if !m.record.get("divisible", &divisible) || !m.record.get("named", &named) {
		return
	}
	subject := m.alert.Subject
	visible := m.VisibleParts(m.alert, allBelow(subject.Root, named))
	if len(visible) == len(named) {
		return
	}

	var label string
	var limits []json.RawMessage
	m.record.get("label", &label)
	m.record.get("blinded", &limits)
	isHidden := func(path string) bool { return !slices.Contains(visible, below(subject.Root, path)) }
	m.record.set("message", PartsMessage(label, subject.Path, visible))
	m.record.set("named", slices.DeleteFunc(named, isHidden))
	m.record.set("blinded", slices.DeleteFunc(limits, func(raw json.RawMessage) bool {
		var limit struct{ Path string }
		return json.Unmarshal(raw, &limit) != nil || isHidden(limit.Path)
	}))
}
