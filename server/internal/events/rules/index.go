package rules

import (
	"slices"
	"strings"

	"banyan/internal/condition"
	"banyan/model"
)

// index finds the rules that might match an event. Most rules require one value of one attribute,
// such as a name or source. So even among thousands, only those that require the event's value, and
// those that require none, are tried.
type index struct {
	parts  []partIndex                               // by built-in attribute
	fields map[string]partIndex                      // by field name
	others [model.SeverityCritical + 1][]*activeRule // rules without a term, by the severities that they accept
}

// partIndex maps the values of one attribute to the rules that require them.
type partIndex struct {
	name string
	by   map[condition.TermValue][]*activeRule
}

func indexOf(rules []*activeRule) index {
	x := index{fields: map[string]partIndex{}}
	for _, r := range rules {
		x.add(r.when, r)
		if r.then != nil {
			x.add(r.then, r)
		}
	}
	return x
}

func (x *index) add(c *condition.Condition, r *activeRule) {
	term := c.Term()
	if term == nil {
		for severity := range x.others {
			if c.MayHold(model.Severity(severity)) {
				x.others[severity] = append(x.others[severity], r)
			}
		}
		return
	}
	by := x.forPart(term.Part)
	for i, value := range term.Values {
		if !seen(term.Values[:i], value) {
			by[value] = append(by[value], r)
		}
	}
}

func seen(values []condition.TermValue, value condition.TermValue) bool {
	return slices.Contains(values, value)
}

// forPart returns the index of an attribute, creating it if needed.
func (x *index) forPart(part string) map[condition.TermValue][]*activeRule {
	if field, ok := strings.CutPrefix(part, "fields."); ok {
		p, exists := x.fields[field]
		if !exists {
			p = partIndex{part, map[condition.TermValue][]*activeRule{}}
			x.fields[field] = p
		}
		return p.by
	}
	for _, p := range x.parts {
		if p.name == part {
			return p.by
		}
	}
	p := partIndex{part, map[condition.TermValue][]*activeRule{}}
	x.parts = append(x.parts, p)
	return p.by
}

// each calls try for every rule that might match an event, possibly twice for the same rule.
func (x *index) each(s *condition.Subject, try func(*activeRule)) {
	for i := range x.parts {
		for _, r := range x.parts[i].by[s.Part(x.parts[i].name)] {
			try(r)
		}
	}
	if len(x.fields) > 0 {
		for i := range s.Fields {
			if p, exists := x.fields[s.Fields[i].Name]; exists {
				for _, r := range p.by[s.Part(p.name)] {
					try(r)
				}
			}
		}
	}
	for _, r := range x.others[min(s.Severity, model.SeverityCritical)] {
		try(r)
	}
}
