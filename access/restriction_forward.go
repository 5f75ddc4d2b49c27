package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// Mount is where one export of a provider is mounted.
type Mount struct {
	Path   model.Path
	Export string
}

// Restrict returns a principal's rights for the provider that has these mounts. Its patterns are
// relative to the mount points, and those that match nothing there are left out.
func (d *Decider) Restrict(who Principal, mounts []Mount) *Restriction {
	out := &Restriction{Scoped: who.Scope != nil}
	if who.Link != "" {
		received := d.restrictionOf(&who)
		out.Scoped = out.Scoped || received.Scoped
		out.Partial = received.Partial
	} else if d.guaranteed(&who, model.Everything) == model.RightAdminister {
		out.All = true
		return out
	}

	for _, filters := range d.alternativesOf(&who) {
		for _, mount := range mounts {
			way := Way{Export: mount.Export}
			for _, f := range filters {
				way.Filters = append(way.Filters, f.mapped(func(p model.Pattern) []model.Pattern { return relativeTo(p, mount.Path) }))
			}
			if !slices.ContainsFunc(way.Filters, Filter.allowsNothing) {
				out.Ways = append(out.Ways, way)
			}
		}
	}
	return out
}

// Covers reports whether a principal certainly has a right on all that a pattern matches. Below
// administer, it accepts an export that leaves out only secrets, users and minor events.
func (d *Decider) Covers(who Principal, pattern model.Pattern, need model.Right) bool {
	fallsShort := func(f Filter) bool {
		if f.selection == nil || need == model.RightAdminister {
			return f.guaranteed(pattern) < need
		}
		return f.selection.right < need || !f.selection.showsAll(pattern)
	}
	return slices.ContainsFunc(d.alternativesOf(&who), func(filters []Filter) bool { return !slices.ContainsFunc(filters, fallsShort) })
}

// CoversBelow is Covers for a path and everything below it.
func (d *Decider) CoversBelow(who Principal, path model.Path, need model.Right) bool {
	pattern, err := model.ParsePattern(strings.TrimSuffix(path.String(), "/") + "/**")
	return err == nil && d.Covers(who, pattern, need)
}

// showsAll reports whether the selection hides no kind and no entry where a pattern matches.
func (s *Selection) showsAll(pattern model.Pattern) bool {
	return !slices.ContainsFunc(s.parts, func(p *part) bool {
		hides := len(p.kinds)+len(p.except)+len(p.hidden) > 0 || p.without[model.EntryUnknown]
		return hides || !slices.ContainsFunc(p.matchers, func(m matcher) bool { return covers(m.pattern, pattern) })
	})
}

// alternativesOf returns everything that limits a principal at this node, as alternative lists of
// filters. An action is allowed if all filters of any one list allow it.
func (d *Decider) alternativesOf(who *Principal) (ways [][]Filter) {
	var common []Filter
	if who.Scope != nil {
		common = append(common, who.Scope.policy.filter())
	}
	if policy := d.policyOf(who); policy != nil {
		return [][]Filter{append(common, policy.filter())}
	}

	grant := d.grantOf(who)
	if grant == nil {
		return nil
	}
	if !who.Chain.Person.valid() {
		common = append(common, (&Policy{}).orView().filter())
	} else if policy := d.foreignPolicy(who.Chain.Person); policy != nil {
		common = append(common, policy.orView().filter())
	}

	received := d.restrictionOf(who)
	for _, granting := range grant.Exports {
		own := slices.Concat(common, granting.filters(granting.right))
		if received.All {
			ways = append(ways, own)
		}
		for _, way := range received.Ways {
			switch showing := grant.export(way.Export); {
			case showing == granting:
				ways = append(ways, slices.Concat(way.Filters, own))
			case showing != nil && showing.right < granting.right: // rights come from all exports of a link
				ways = append(ways, slices.Concat(way.Filters, own, showing.filters(granting.right)))
			}
		}
	}
	return ways
}

func (p *Policy) filter() Filter { return Filter{Rules: p.source, policy: p} }

// orView returns a foreign user's policy as it takes effect: it cannot remove the right to view.
func (p *Policy) orView() *Policy {
	rules := slices.Clone(p.source[:min(len(p.source), MaxRules-1)])
	for i := range rules {
		rules[i].Right = max(rules[i].Right, model.RightView)
	}
	policy, _ := NewPolicy(append(rules, Rule{Pattern: model.Everything, Right: model.RightView})) // they were valid before
	return policy
}

// filters returns the selection in the form that is forwarded in a restriction.
func (s *Selection) filters(right model.Right) (filters []Filter) {
	for _, p := range s.parts {
		export := p.source
		export.Name, export.Right = filterName(&export), right // the real name is not revealed to the next node
		export.Hide = nil
		for _, h := range p.source.Hide {
			export.Hide = append(export.Hide, Hidden{h.Kind, digestOf(h.Name)})
		}
		filters = append(filters, Filter{Export: &export, selection: &Selection{right: right, parts: []*part{p}}})
	}
	return filters
}

const digestPrefix = "sha256_"

// digestOf replaces a hidden name in a restriction, because that name may belong to another site.
func digestOf(name string) string { return digestPrefix + hash(name)[:32] }

func (p *part) hides(kind, name string) bool {
	listed := func(name string) bool { return p.hidden[Hidden{"", name}] || p.hidden[Hidden{kind, name}] }
	return listed(name) || p.digests && listed(digestOf(name))
}

func (f Filter) allowsNothing() bool {
	if f.Export != nil {
		return len(f.Export.Paths) == 0
	}
	return !slices.ContainsFunc(f.Rules, func(r Rule) bool { return r.Right > model.RightNone })
}

// mapped returns an uncompiled copy in which each pattern is replaced, in order.
func (f Filter) mapped(replace func(model.Pattern) []model.Pattern) (out Filter) {
	for _, rule := range f.Rules {
		for _, rule.Pattern = range replace(rule.Pattern) {
			out.Rules = append(out.Rules, rule)
		}
	}
	if f.Export != nil {
		export := *f.Export
		export.Paths = nil
		for _, pattern := range f.Export.Paths {
			export.Paths = append(export.Paths, replace(pattern)...)
		}
		out.Export = &export
	}
	return out
}
