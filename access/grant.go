package access

import (
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

// CanGrant refuses rules that give more than the grantor has. Without this check, anyone who may
// edit users could give themselves every right. It is conservative: a rule is allowed only if the
// grantor certainly has that right on its whole pattern, through rules that cover the pattern or
// through a single export. Such an export must hide nothing, not even secrets or users.
//
// Pass all the rules that each affected user will have after the change, including those of roles,
// because removing one rule can uncover another. Also call it before giving a user a new password
// or token, which hands out all of that user's rights. Whether the grantor may edit users at all is
// a separate Question. For mounted users, their owner makes this check with the caller's restriction.
func (d *Decider) CanGrant(who Principal, rules []Rule) error {
	if len(rules) > MaxRules {
		return model.Errorf(model.KindInvalid, "%d rules are to be granted, at most %d are allowed", len(rules), MaxRules)
	}
	for i, rule := range rules {
		grantsRelated := rule.Related && rule.Right > model.RightNone
		if grantsRelated && d.guaranteed(&who, rule.Pattern) >= rule.Right && !d.hasRelated(&who, rule) {
			return &model.Error{
				Kind: model.KindDenied, Node: d.node, Remedy: "give the rule without related",
				Detail: fmt.Sprintf("denied by %s: rule %d includes the alerts, checks and maintenance of %s, which %s is not guaranteed", d.node, i+1, rule.Pattern, who.Chain.who()),
			}
		}
		has := d.guaranteed(&who, rule.Pattern)
		if rule.Right == model.RightNone || has >= rule.Right {
			continue
		}
		refused := model.Errorf(model.KindDenied, "denied by %s: rule %d gives %s on %s, where %s is only guaranteed %s",
			d.node, i+1, rule.Right, rule.Pattern, who.Chain.who(), has)
		refused.Node = d.node
		return refused
	}
	return nil
}

// guaranteed returns a lower bound on the principal's right over all paths that the pattern matches.
func (d *Decider) guaranteed(who *Principal, pattern model.Pattern) model.Right {
	if policy := d.policyOf(who); policy != nil {
		return min(policy.guaranteed(pattern), who.Scope.guaranteed(pattern))
	}
	grant := d.grantOf(who)
	if grant == nil {
		return model.RightNone
	}
	lowest := model.RightNone
	for _, s := range grant.Exports {
		lowest = max(lowest, s.guaranteed(pattern))
	}
	lowest = min(lowest, who.Scope.guaranteed(pattern), d.restrictionOf(who).guaranteed(grant, pattern))
	if lowest >= model.RightOperate && !who.Chain.Person.valid() {
		lowest = model.RightView
	}
	if policy := d.foreignPolicy(who.Chain.Person); policy != nil && lowest >= model.RightOperate {
		lowest = max(min(lowest, policy.guaranteed(pattern)), model.RightView)
	}
	switch {
	case d.links.overlaps(pattern) || d.ownNode.overlaps(pattern):
		return min(lowest, model.RightView)
	case d.users.overlaps(pattern) && lowest < model.RightAdminister:
		return min(lowest, model.RightView)
	case !d.users.covers(pattern):
		return min(lowest, model.RightConfigure)
	}
	return lowest
}

// hasRelated reports whether a principal has everything that Related adds to a rule, either through
// a rule that is Related too, or through rights on the folders of the related contexts.
func (d *Decider) hasRelated(who *Principal, rule Rule) bool {
	added := impliedRules(rule)
	policy := d.policyOf(who)
	if policy == nil {
		return forAll(added, func(a Rule) bool { return d.guaranteed(who, a.Pattern) >= a.Right })
	}
	return policy.hasRelated(rule, added) && (who.Scope == nil || who.Scope.policy.hasRelated(rule, added))
}

func (p *Policy) hasRelated(rule Rule, added []Rule) bool {
	r := p.rules.first(func(r *policyRule) bool {
		if r.related && r.right >= rule.Right {
			return covers(r.pattern, rule.Pattern)
		}
		return overlaps(r.pattern, rule.Pattern) || slices.ContainsFunc(added, func(a Rule) bool { return r.right < a.Right && overlaps(r.pattern, a.Pattern) })
	})
	return r.related && r.right >= rule.Right || forAll(added, func(a Rule) bool { return p.guaranteed(a.Pattern) >= a.Right })
}

// impliedRules returns plain rules that give at least what Related adds to a rule. It covers every
// ancestor of the pattern, since any of them may be the root of a mounted node.
func impliedRules(rule Rule) (added []Rule) {
	segments := segmentsOf(rule.Pattern)
	for depth := range len(segments) + 1 {
		for folder, kind := range relatedFolders {
			if kind == KindAlert {
				kind = KindOpenAlert
			}
			pattern, err := model.ParsePattern("/" + strings.Join(slices.Concat(segments[:depth], []string{folder, "**"}), "/"))
			if err == nil { // otherwise nothing can be that deep
				added = append(added, Rule{Pattern: pattern, Right: (&Entity{Subject: &Subject{Kind: kind}}).rightFromSubject(rule.Right)})
			}
		}
	}
	return added
}
