package access

import (
	"slices"

	"banyan/internal/fault"
	"banyan/model"
)

// Restriction is what the nodes that forwarded a request allow its caller: the user's rules, the
// token's scope and each export on the way. The receiver applies it on top of its own grant, so a
// peer that sends a false one gains nothing. The zero value allows nothing.
type Restriction struct {
	// All means that the nodes before this one restrict nothing.
	All bool `json:"all,omitempty"`
	// Ways are alternatives, since a link can have several exports and mounts.
	Ways []Way `json:"ways,omitempty"`
	// Scoped means that the caller may have fewer rights than the user, as with a token's scope.
	Scoped bool `json:"scoped,omitempty"`
	// Partial means that a node of an older release was on the way, so the user's rules are missing.
	Partial bool `json:"partial,omitempty"`
}

// Way is one alternative of a restriction. On what the receiver's named export includes, it gives
// the lowest right of all its filters.
type Way struct {
	Export  string   `json:"export,omitempty"`
	Filters []Filter `json:"filters"`
}

// Filter is an ordered list of rules, or an export.
type Filter struct {
	Rules  []Rule  `json:"rules,omitempty"`
	Export *Export `json:"export,omitempty"`

	policy    *Policy // one of these is set, unless the filter is about to be sent
	selection *Selection
}

func (f *Filter) rightOn(e *Entity) model.Right {
	if f.selection != nil {
		return f.selection.rightOn(e)
	}
	right, _ := f.policy.MatchEntity(e)
	return right
}

func (f *Filter) guaranteed(pattern model.Pattern) model.Right {
	if f.selection != nil {
		return f.selection.guaranteed(pattern)
	}
	return f.policy.guaranteed(pattern)
}

var (
	unrestricted = &Restriction{All: true, Partial: true}
	noRights     = &Restriction{}
)

// restrictionOf returns the restriction of a principal that came over a link.
func (d *Decider) restrictionOf(who *Principal) *Restriction {
	switch {
	case fault.Planted(fault.RestrictionIgnored):
		return unrestricted
	case who.Restriction != nil:
		return who.Restriction
	case who.Author == "": // the peer is of an older release
		return unrestricted
	}
	if kept := d.keptRestriction(who); who.Watches && kept != nil {
		return kept
	}
	if stored := d.authors[AuthorKey{Link: who.Link, Author: who.Author}]; stored != nil {
		return stored
	}
	return noRights
}

// KnowsRules reports whether a principal's own rules apply at this node. They do not if the request
// passed a node of an older release.
func (d *Decider) KnowsRules(who Principal) bool {
	return who.Link == "" || !d.restrictionOf(&who).Partial
}

// rightOn returns the highest right that the restriction leaves on an entity.
func (r *Restriction) rightOn(grant *Grant, e *Entity) model.Right {
	return r.highest(grant, func(f Filter) model.Right { return f.rightOn(e) })
}

// guaranteed returns a lower bound on the right over all paths that the pattern matches.
func (r *Restriction) guaranteed(grant *Grant, pattern model.Pattern) model.Right {
	return r.highest(grant, func(f Filter) model.Right { return f.guaranteed(pattern) })
}

// highest returns the highest right among the alternatives, each of which gives the lowest rightOf
// its filters.
func (r *Restriction) highest(grant *Grant, rightOf func(Filter) model.Right) model.Right {
	if r.All {
		return model.RightAdminister
	}

	highest := model.RightNone
	for _, way := range r.Ways {
		export := grant.export(way.Export)
		if export == nil || rightOf(Filter{selection: export}) == model.RightNone {
			continue
		}
		right := model.RightAdminister
		for _, f := range way.Filters {
			right = min(right, rightOf(f))
		}
		highest = max(highest, right)
	}
	return highest
}

func (g *Grant) export(name string) *Selection {
	if i := slices.IndexFunc(g.Exports, func(s *Selection) bool { return s.name == name }); i >= 0 {
		return g.Exports[i]
	}
	return nil
}
