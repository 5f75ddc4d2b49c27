package rules

import (
	"slices"

	"banyan/condition"
	"banyan/model"
)

// counts reports whether an event matches When and Pattern, and extracts its By and Distinct
// values.
func (m *matcher) counts(s *condition.Subject, found *[]string) bool {
	return m.when.Holds(s) && m.partsOf(s, found, true)
}

// follows is like counts, for Then or Unless. Such an event need not match Pattern.
func (m *matcher) follows(s *condition.Subject, found *[]string) bool {
	return m.then.Holds(s) && m.partsOf(s, found, false)
}

// concerns reports whether an event matches either condition of the rule, and extracts its key.
func (m *matcher) concerns(s *condition.Subject, found *[]string) bool {
	return m.counts(s, found) || m.then != nil && m.follows(s, found)
}

// partsOf extracts an event's grouping values. It returns false if one is missing.
func (m *matcher) partsOf(s *condition.Subject, found *[]string, must bool) bool {
	*found = (*found)[:0]
	var groups []int
	if m.pattern != nil {
		if groups = m.pattern.FindStringSubmatchIndex(s.Message[:min(len(s.Message), condition.MostText)]); groups == nil && must {
			return false
		}
	}
	parts := m.parts
	if !must {
		parts = parts[:len(m.By)]
	}
	for i := range parts {
		p := &parts[i]
		if p.group == 0 {
			text, there := s.Text(p.of)
			if !there {
				return false
			}
			*found = append(*found, text)
			continue
		}
		if groups == nil || groups[2*p.group] < 0 {
			return false
		}
		*found = append(*found, s.Message[groups[2*p.group]:groups[2*p.group+1]])
	}
	return true
}

// keyOf encodes values as an unambiguous key.
func keyOf(parts []string, into []byte) []byte {
	into = into[:0]
	for _, p := range parts {
		into = append(into, p...)
		into = append(into, 0xff) // never occurs in UTF-8
	}
	return into
}

// nameOf returns the key for values as they appear in a finding's fields.
func nameOf(parts []string) string {
	told := make([]string, len(parts))
	for i := range parts {
		told[i] = valid(parts[i])
	}
	return string(keyOf(told, nil))
}

// Behind returns a filter that matches the events from which a finding came.
func (r Rule) Behind(finding *model.Event) (func(*condition.Subject) bool, error) {
	m, err := r.compile()
	if err != nil {
		return nil, err
	}
	key := make([]string, len(r.By))
	for i := range key {
		at := slices.IndexFunc(finding.Fields, func(f model.Argument) bool { return f.Name == m.parts[i].name })
		if at < 0 {
			return nil, &model.Error{
				Kind: model.KindConflict, Detail: "the rule grouped events differently when it made this finding: " + m.parts[i].name + " is missing",
				Remedy: "use `banyan events search` to find the events of that time",
			}
		}
		key[i] = finding.Fields[at].Value.Text()
	}
	late := has(finding, FieldLate)
	var parts []string
	same := func() bool {
		return slices.EqualFunc(parts[:len(key)], key, func(part, of string) bool { return valid(part) == of })
	}
	return func(s *condition.Subject) bool {
		at := happened(s)
		outside := at < finding.First || at > finding.Last
		if outside || s.Context == r.ID {
			return false
		}
		if !late && isLate(s) {
			return false
		}
		if m.counts(s, &parts) && same() {
			return true
		}
		isSequence := m.then != nil && m.Unless == ""
		return isSequence && m.follows(s, &parts) && same()
	}, nil
}
