package access

import (
	"slices"

	"banyan/internal/fault"
	"banyan/model"
)

// This file evaluates rules for entities that are about other contexts, such as an alert about a
// device. Such an entity is hidden if its subject is, and a rule with Related extends its right on
// the subject to the entity.

// verdict is a right, and the number of the rule that gives it; 0 if no rule applies.
type verdict struct {
	right model.Right
	rule  int
}

// or returns the verdict with the higher right, and v if they are equal.
func (v verdict) or(other verdict) verdict {
	if other.right > v.right {
		return other
	}
	return v
}

func (v verdict) viewOnly() verdict { return verdict{min(v.right, model.RightView), v.rule} }

// ruleList is rules in evaluation order.
type ruleList []policyRule

// first returns the first rule for which holds is true, or a rule that gives nothing and has the
// number 0.
func (rules ruleList) first(holds func(*policyRule) bool) *policyRule {
	for i := range rules {
		if holds(&rules[i]) {
			return &rules[i]
		}
	}
	return &noRule
}

var noRule policyRule

// match returns the first rule that matches a path, or noRule.
func (rules ruleList) match(text string) *policyRule {
	return rules.first(func(r *policyRule) bool { return r.matches(text) })
}

func (r *policyRule) denies() bool { return r.number != 0 && r.right == model.RightNone }

// relatedVerdict returns the right that a rule matching an entity's subject gives on the entity.
func (r *policyRule) relatedVerdict(e *Entity) verdict {
	switch {
	case r.related:
		return verdict{e.rightFromSubject(r.right), r.number}
	case r.alerts && e.Subject.Kind == KindOpenAlert:
		return verdict{r.right, r.number}.viewOnly()
	}
	return verdict{}
}

// showsAlerts reports whether the rule extends to the alerts about what it matches.
func (r *policyRule) showsAlerts() bool { return r.related || r.alerts }

// limitsToView reports whether a rule makes a subject a view-only exception to a later rule, which
// matches its alert too. Without Related in either, the later rule decides, as in older releases.
func (r *policyRule) limitsToView(later *policyRule, subject model.Path) bool {
	exception := r.right == model.RightView && r.number < later.number && later.matches(textOf(subject))
	return exception && (r.related || later.related)
}

// MatchEntity is Match for an entity that may have a subject. A rule for the subject counts unless
// a rule for the entity's own path comes before it.
func (p *Policy) MatchEntity(e *Entity) (right model.Right, rule int) {
	if e.isSummary() {
		if v := p.rules.onWhole(e.summarized()); v.right == model.RightNone {
			return v.right, v.rule
		}
	}
	if e.Subject == nil || e.Subject.Kind == KindAlert {
		return p.Match(e.Path)
	}
	if rule, hidden := p.hiddenQuote(e.Subject); hidden {
		return model.RightNone, rule
	}

	text := textOf(e.Path)
	own := verdict{}
	ahead := p.rules
	if i := slices.IndexFunc(p.rules, func(r policyRule) bool { return r.matches(text) }); i >= 0 {
		own = verdict{p.rules[i].right, p.rules[i].number}
		ahead = p.rules[:i+1]
	}
	v := p.rules.decide(e, ahead, own)
	if e.Subject.FromDesk && v.right < model.RightOperate {
		return model.RightNone, v.rule
	}
	return v.right, v.rule
}

// decide evaluates a user's rules or an export's patterns for an entity that has a subject. own is
// the verdict for the entity's own path, and ahead are the rules that may raise it.
func (rules ruleList) decide(e *Entity, ahead ruleList, own verdict) verdict {
	s := e.Subject
	switch {
	case fault.Planted(fault.SubjectIgnored):
		return own
	case s.Kind == KindRule:
		return rules.onFinding(s, own)
	case s.whole:
		return rules.onWhole(s.Patterns)
	case s.every:
		return rules.onEveryAlert(e)
	case s.Kind == KindOpenAlert:
		if rule, hidden := rules.hiddenSource(s); hidden {
			return verdict{rule: rule}
		}
		return ahead.onAlert(e, own)
	case OfIncident(s.Kind):
		return ahead.onIncident(e, own)
	case s.Kind == KindChecks, s.Kind == KindIncidents:
		return own.or(ahead.onAnyBelow(e, s.Path))
	case s.creating:
		return own.or(ahead.onAnyBelow(e, s.Root))
	}

	// A maintenance window or an override names its targets, so it is hidden if any of them is.
	for _, pattern := range s.Patterns {
		r := rules.first(func(r *policyRule) bool { return r.includes(pattern) || !r.denies() && r.touches(pattern) })
		if r.right == model.RightNone {
			return verdict{rule: r.number}
		}
	}
	return own.or(ahead.onPatterns(e))
}

// onAlert decides for an alert or one of its transitions.
func (rules ruleList) onAlert(e *Entity, own verdict) verdict {
	s := e.Subject
	// The alert is hidden if any context that it names is, or, if it is divisible, all are.
	hiddenNames := 0
	for _, path := range s.Named {
		if r := rules.matchNamed(path); r.denies() || max(r.right, own.right) == model.RightNone {
			hiddenNames++
			if !s.Divisible || hiddenNames == len(s.Named) {
				return verdict{rule: r.number}
			}
		}
	}

	subject := rules.match(textOf(s.Path))
	best := own.or(subject.relatedVerdict(e))
	for _, watched := range s.Patterns { // the alert is about a definition, whose failure concerns the devices it watches
		best = best.or(rules.onPart(watched))
	}
	if subject.denies() {
		best = verdict{rule: subject.number}
	} else if subject.limitsToView(rules.match(textOf(e.Path)), s.Path) {
		best = verdict{min(best.right, model.RightView), subject.number}
	}

	// A link-down alert is also about the sites that it reports as unreachable.
	hidden := 0
	for _, site := range s.Sites {
		text := textOf(site)
		r := rules.match(text)
		if r.denies() {
			hidden++
		}
		best = best.or(r.relatedVerdict(e))
		if len(s.Sites) == 1 && r.limitsToView(rules.match(textOf(e.Path)), site) {
			best = verdict{min(best.right, model.RightView), r.number}
		}

		best = best.or(rules.onAnyBelow(e, site).viewOnly())

		// A user who views a site sees that it is unreachable, unless a rule for the alert says otherwise.
		for _, folder := range []string{"", "/alerts", "/devices"} {
			if r := rules.match(text + folder); r.related || own.rule == 0 && !r.exported {
				best = best.or(verdict{min(r.right, model.RightView), r.number})
			}
		}
	}
	if hidden > 0 && hidden == len(s.Sites) && best == own {
		return verdict{rule: rules.match(textOf(s.Sites[0])).number}
	}
	return best
}

// hiddenSource returns whether one of a subject's sources is hidden, and by which rule. None is from a
// reader who gets every alert of the node.
func (rules ruleList) hiddenSource(s *Subject) (rule int, hidden bool) {
	for _, path := range s.Sources {
		if r := rules.matchNamed(path); r.right == model.RightNone {
			alerts, _ := s.Root.Child("alerts") // the alert itself is deeper
			return r.number, rules.onEveryAlert(&Entity{Path: alerts, Subject: s}).right == model.RightNone
		}
	}
	return 0, false
}

// onFinding decides for a finding of a correlation rule. It is hidden if anything that it names is.
func (rules ruleList) onFinding(s *Subject, own verdict) verdict {
	if s.every {
		r := rules.first(func(r *policyRule) bool {
			return r.includesBelow(s.Root) || r.denies() && r.pattern.MayMatchBelow(s.Root)
		})
		return verdict{min(r.right, own.right), r.number}
	}
	for _, path := range s.Named {
		if r := rules.matchNamed(path); r.right == model.RightNone {
			return verdict{rule: r.number}
		}
	}
	return own
}

// onEveryAlert gives view if no alert of the definition at e.Path can be hidden.
func (rules ruleList) onEveryAlert(e *Entity) verdict {
	r := rules.first(func(r *policyRule) bool {
		return r.includesBelow(e.Path) || r.denies() && r.pattern.MayMatchBelow(e.Subject.Root)
	})
	return verdict{min(r.right, model.RightView), r.number}
}

// onAnyBelow returns the highest right on the entity that Related rules give through any context at
// or below path.
func (rules ruleList) onAnyBelow(e *Entity, path model.Path) (best verdict) {
	for i := range rules {
		r := &rules[i]
		if r.showsAlerts() && r.pattern.MayMatchBelow(path) {
			best = best.or(r.relatedVerdict(e))
		}
		if r.includesBelow(path) {
			break
		}
	}
	return best
}

// onPart gives view if a rule with Related matches part of what a pattern covers.
func (rules ruleList) onPart(pattern model.Pattern) verdict {
	r := rules.first(func(r *policyRule) bool {
		if r.denies() {
			return r.includes(pattern)
		}
		return r.related && r.touches(pattern)
	})
	return verdict{r.right, r.number}.viewOnly()
}

// onPatterns returns the lowest of the rights that follow from each of the subject's patterns.
func (rules ruleList) onPatterns(e *Entity) (lowest verdict) {
	for i, pattern := range e.Subject.Patterns {
		v := rules.first(func(r *policyRule) bool { return r.includes(pattern) }).relatedVerdict(e).or(rules.onPart(pattern))
		if i == 0 || v.right < lowest.right {
			lowest = v
		}
	}
	return lowest
}
