package access

import (
	"slices"

	"banyan/model"
)

// Scope restricts a user's rights for one means of access, such as an API token. It is a list of
// rules, and an action must be allowed by both the scope and the user's policy. It never adds
// rights.
type Scope struct {
	Name   string // shown in refusals, such as "token backup"
	rules  []Rule
	policy *Policy

	addresses AddressIndex // set by WithoutAddresses
}

// NewScope returns a scope. A scope without rules allows nothing.
func NewScope(name string, rules []Rule) (*Scope, error) {
	policy, err := NewPolicy(rules)
	if err != nil {
		return nil, err
	}
	return &Scope{Name: name, rules: slices.Clone(rules), policy: policy}, nil
}

// Rules returns a copy of the scope's rules, or nil for a nil scope.
func (s *Scope) Rules() []Rule {
	if s == nil {
		return nil
	}
	return slices.Clone(s.rules)
}

// Match returns the maximum right that the scope allows at path, and the number of the matching
// rule. A nil scope allows everything.
func (s *Scope) Match(path model.Path) (right model.Right, rule int) {
	if s == nil {
		return model.RightAdminister, 0
	}
	return s.policy.Match(path)
}

// MatchEntity is Match for an entity that may have a subject.
func (s *Scope) MatchEntity(e *Entity) (right model.Right, rule int) {
	if s == nil {
		return model.RightAdminister, 0
	}
	if s.addresses != nil && s.hidesAsAddress(e) {
		return model.RightNone, 0
	}
	if e.isSummary() && e.Kind == kindNode {
		if rule, hidden := s.totalsOutOfScope(e); hidden {
			return model.RightNone, rule
		}
		return s.policy.Match(e.Path)
	}
	return s.policy.MatchEntity(e)
}

func (s *Scope) mayMatchBelow(path model.Path) bool {
	return s == nil || s.policy.MayMatchBelow(path, model.RightView)
}

func (s *Scope) guaranteed(pattern model.Pattern) model.Right {
	if s == nil {
		return model.RightAdminister
	}
	return s.policy.guaranteed(pattern)
}

// Within returns a scope that allows nothing that s or the bounds refuse. The patterns of the
// bounds must not overlap. A rule of s that lies partly inside a bound counts as a refusal.
func (s *Scope) Within(name string, bounds []Rule) *Scope {
	rules := bounds
	if s != nil {
		rules = nil
		for _, bound := range bounds {
			rules = append(rules, s.within(bound)...)
		}
	}
	narrowed, err := NewScope(name, rules)
	if err != nil { // too many rules
		return &Scope{Name: name, policy: &Policy{}}
	}
	if s != nil {
		narrowed.addresses = s.addresses
	}
	return narrowed
}

func (s *Scope) within(bound Rule) (rules []Rule) {
	for _, r := range s.rules {
		switch right := min(r.Right, bound.Right); {
		case covers(r.Pattern, bound.Pattern):
			return append(rules, Rule{Pattern: bound.Pattern, Right: right})
		case covers(bound.Pattern, r.Pattern):
			rules = append(rules, Rule{Pattern: r.Pattern, Right: right})
		case overlaps(r.Pattern, bound.Pattern):
			rules = append(rules, Rule{Pattern: r.Pattern, Right: model.RightNone})
		}
	}
	return rules
}
