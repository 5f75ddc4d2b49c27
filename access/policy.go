package access

import (
	"slices"

	"banyan/internal/fault"
	"banyan/model"
)

// Rule gives a right on the paths that a pattern matches. A rule with RightNone denies access,
// overriding later rules.
type Rule struct {
	Pattern model.Pattern `json:"pattern"`
	Right   model.Right   `json:"right"`
	// Related extends the rule to the alerts, checks, overrides and maintenance windows that are about
	// what it matches.
	Related bool `json:"related,omitempty"`
}

// RelatedSuffix follows the right in the text of a rule with Related, as in operate+related.
const RelatedSuffix = "+related"

// Text returns the rule as "PATTERN RIGHT".
func (r Rule) Text() string {
	text := r.Pattern.String() + " " + r.Right.String()
	if r.Related {
		text += RelatedSuffix
	}
	return text
}

// Role is a named list of rules that users can share.
type Role struct {
	Name  string
	Rules []Rule
}

// MaxRules is the maximum number of rules of one user, including those of their roles.
const MaxRules = 1024

// Policy is one user's ordered list of rules: their own, then those of each role in the order
// assigned. The first rule that matches a path decides. If none matches, the user has no right.
// Rules are numbered from 1 across the whole list.
type Policy struct {
	rules  ruleList
	roles  []roleSpan
	source []Rule // as given, for restrictions
}

type policyRule struct {
	matcher
	right    model.Right
	number   int
	related  bool
	alerts   bool // it gives view on the alerts about what it matches, also without related
	exported bool // it is a pattern of an export
}

// roleSpan records the number of a role's last rule. The user's own rules have an empty name.
type roleSpan struct {
	name string
	last int
}

// NewPolicy builds a policy from a user's own rules and roles.
func NewPolicy(own []Rule, roles ...Role) (*Policy, error) {
	p := &Policy{}
	for _, role := range append([]Role{{Rules: own}}, roles...) {
		for _, rule := range role.Rules {
			if rule.Right > model.RightAdminister {
				return nil, model.Errorf(model.KindInvalid, "rule %d: %s is not a right", len(p.rules)+1, rule.Right)
			}
			p.rules = append(p.rules, policyRule{matcher: compile(rule.Pattern), right: rule.Right, number: len(p.rules) + 1, related: rule.Related})
		}
		p.source = append(p.source, role.Rules...)
		p.roles = append(p.roles, roleSpan{role.Name, len(p.rules)})
	}
	if len(p.rules) > MaxRules {
		return nil, model.Errorf(model.KindInvalid, "a user has %d rules, including those of roles; at most %d are allowed", len(p.rules), MaxRules)
	}
	if fault.Planted(fault.RuleOrderReversed) {
		slices.Reverse(p.rules)
	}
	return p, nil
}

// Match returns the right and the number of the first matching rule, or RightNone and 0 if none
// matches.
func (p *Policy) Match(path model.Path) (right model.Right, rule int) {
	text := textOf(path)
	for i := range p.rules {
		if r := &p.rules[i]; r.matches(text) {
			if rule, hidden := p.hidesSubject(text, i); hidden {
				return model.RightNone, rule
			}
			return r.right, r.number
		}
	}
	return model.RightNone, 0
}

// Origin maps a rule number to its role and its 1-based position in that role. The role is empty
// for the user's own rules. The position is 0 if the number is out of range.
func (p *Policy) Origin(number int) (role string, rule int) {
	first := 0
	for _, span := range p.roles {
		if number > first && number <= span.last {
			return span.name, number - first
		}
		first = span.last
	}
	return "", 0
}

// MayMatchBelow reports whether the policy might give at least need anywhere at or below path. If
// not, a tree walk can skip the subtree.
func (p *Policy) MayMatchBelow(path model.Path, need model.Right) bool {
	return slices.ContainsFunc(p.rules, func(r policyRule) bool {
		return r.right >= need && r.mayMatchBelow(path)
	})
}

func (r *policyRule) mayMatchBelow(path model.Path) bool {
	return r.pattern.MayMatchBelow(path) || r.showsAlerts() && r.reachesRelated(path)
}

// guaranteed returns a lower bound on the policy's right over all paths that the pattern matches.
func (p *Policy) guaranteed(pattern model.Pattern) model.Right {
	lowest := model.RightAdminister
	for i := range p.rules {
		r := &p.rules[i]
		if !overlaps(r.pattern, pattern) {
			continue
		}
		lowest = min(lowest, r.right)
		if covers(r.pattern, pattern) {
			return lowest
		}
	}
	return model.RightNone
}
