package coverage

import (
	"cmp"
	"slices"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// doubtAbove marks aspects as unknown if this node has consumers. They may watch, notify and copy history,
// and cannot be asked.
func (v *survey) doubtAbove() {
	hasConsumer := slices.ContainsFunc(controller.DirectlyBelow(v.Tree, controller.LinksPath), func(c tree.Context) bool {
		unused := slices.Contains([]string{"invited", "disabled", "revoked"}, v.Variable(c.Path, links.VariableState).Text())
		return c.Schema.Kind == controller.KindLink && links.RoleOf(&c) == pki.RoleProvider && !unused
	})
	if !hasConsumer {
		return
	}

	for _, e := range v.entries {
		for _, aspect := range []*evidence{&e.Watched, &e.Notified, &e.History} {
			aspect.doubt(note{Cause: causeAbove})
		}
	}
}

// mergeRepeats gives a site or device that is mounted at several paths, as through two regions, the
// facts of all of them. It returns all but the first of each.
func (v *survey) mergeRepeats() map[*entry]bool {
	type identity struct {
		node   model.NodeID
		device model.ContextID
	}
	identityOf := func(e *entry) identity { return identity{subjects.OwnerOf(&e.Context).Node, e.ID} }

	first := make(map[identity]*entry, len(v.entries))
	repeats := map[*entry]bool{}
	for _, e := range v.entries {
		if v.isAlsoOutside(e) {
			e.doubtAll(note{Cause: causeTwoWays})
			e.site.doubtAll(note{Cause: causeTwoWays})
		}
		if into := first[identityOf(e)]; into != nil {
			repeats[e] = true
			v.merge(&into.facts, &e.facts)
		} else {
			first[identityOf(e)] = e
		}
	}
	for e := range repeats {
		e.facts = first[identityOf(e)].facts
	}
	return repeats
}

// isAlsoOutside reports whether a device has a visible path that the survey does not include.
func (v *survey) isAlsoOutside(e *entry) bool {
	return !v.path.IsRoot() && !e.isSite() && slices.ContainsFunc(v.Tree.ByID(e.ID), func(path model.Path) bool {
		_, visible := v.visible(path)
		return visible && !v.path.Contains(path)
	})
}

func (v *survey) merge(into, other *facts) {
	for i, e := range into.aspects() {
		from := other.aspects()[i]
		e.Covered = e.Covered || from.Covered
		e.doubt(from.Doubt)
		e.problem(from.Problem)
	}
	into.Checks = max(into.Checks, other.Checks)
	into.Definitions = max(into.Definitions, other.Definitions)
	into.Silence = cmp.Or(into.Silence, other.Silence)
	into.Raises = into.Raises || other.Raises
	into.Silenced = into.Silenced || other.Silenced

	// The site's own routes are at both paths too.
	known := map[model.ContextID]model.Path{}
	for _, p := range into.Receivers {
		route, _ := v.Tree.Lookup(p.Route)
		known[route.ID] = p.Route
	}
	for _, p := range other.Receivers {
		route, _ := v.Tree.Lookup(p.Route)
		if at, listed := known[route.ID]; !listed || at == p.Route {
			into.addReceiver(p)
		}
	}
}
