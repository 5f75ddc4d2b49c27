package access

import (
	"slices"

	"banyan/model"
)

// Kinds of an incident, of an entry of its timeline, and of the context that holds a node's incidents.
// An export treats them like KindAlert.
const (
	KindIncident      = "incident"
	KindIncidentEntry = "incident-entry"
	KindIncidents     = "incidents"
)

// OfIncident reports whether a kind is that of an incident or of one of its entries.
func OfIncident(kind string) bool { return kind == KindIncident || kind == KindIncidentEntry }

// onIncident evaluates the rules for an incident or a timeline entry whose quotes are all visible.
// own is the verdict for its own path.
func (rules ruleList) onIncident(e *Entity, own verdict) verdict {
	s := e.Subject
	if s.Unreadable {
		return verdict{}
	}
	if s.Path.IsRoot() {
		return own
	}

	best := own
	for _, path := range append(slices.Clip(s.Sites), s.Path) {
		r := rules.match(textOf(path))
		if r.limitsToView(rules.match(textOf(e.Path)), path) {
			return verdict{model.RightView, r.number}
		}
		best = best.or(r.relatedVerdict(e))
	}
	return best
}

// hiddenQuote returns whether a policy hides something that a subject quotes, and by which rule.
func (p *Policy) hiddenQuote(s *Subject) (rule int, hidden bool) {
	for i := range s.Quotes {
		if right, rule := p.MatchEntity(&s.Quotes[i]); right == model.RightNone {
			return rule, true
		}
	}
	return 0, false
}

// omitsQuote reports whether the selection lacks something that an entity quotes.
func (s *Selection) omitsQuote(e *Entity) bool {
	return e.Subject != nil && slices.ContainsFunc(e.Subject.Quotes, func(quoted Entity) bool { return s.rightOn(&quoted) == model.RightNone })
}
