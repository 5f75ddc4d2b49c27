package rules

import (
	"slices"

	"banyan/internal/condition"
	"banyan/model"
)

// matchesWhen reports whether an event matches When and Pattern, and extracts its By and Distinct
// values.
func (m *matcher) matchesWhen(s *condition.Subject, found *[]string) bool {
	return m.when.Holds(s) && m.partsOf(s, found, true)
}

// matchesThen is like matchesWhen, for Then or Unless. Such an event need not match Pattern.
func (m *matcher) matchesThen(s *condition.Subject, found *[]string) bool {
	return m.then.Holds(s) && m.partsOf(s, found, false)
}

// matchesEither reports whether an event matches either condition of the rule, and extracts its key.
func (m *matcher) matchesEither(s *condition.Subject, found *[]string) bool {
	return m.matchesWhen(s, found) || m.then != nil && m.matchesThen(s, found)
}

// partsOf extracts an event's grouping values. It returns false if one is missing. With forWhen,
// the event must also match Pattern and have a Distinct value, if the rule sets them.
func (m *matcher) partsOf(s *condition.Subject, found *[]string, forWhen bool) bool {
	*found = (*found)[:0]
	var groups []int
	if m.pattern != nil {
		if groups = m.pattern.FindStringSubmatchIndex(s.Message[:min(len(s.Message), condition.MostText)]); groups == nil && forWhen {
			return false
		}
	}
	parts := m.parts
	if !forWhen {
		parts = parts[:len(m.By)]
	}
	for i := range parts {
		p := &parts[i]
		if p.group == 0 {
			text, exists := s.Text(p.attribute)
			if !exists {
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
	cleaned := make([]string, len(parts))
	for i := range parts {
		cleaned[i] = validUTF8(parts[i])
	}
	return string(keyOf(cleaned, nil))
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
		return slices.EqualFunc(parts[:len(key)], key, func(part, of string) bool { return validUTF8(part) == of })
	}
	return func(s *condition.Subject) bool {
		at := eventTime(s)
		outside := at < finding.First || at > finding.Last
		if outside || s.Context == r.ID {
			return false
		}
		if !late && isLate(s) {
			return false
		}
		if m.matchesWhen(s, &parts) && same() {
			return true
		}
		isSequence := m.then != nil && m.Unless == ""
		return isSequence && m.matchesThen(s, &parts) && same()
	}, nil
}
