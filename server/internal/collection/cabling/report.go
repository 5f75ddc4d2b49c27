package cabling

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// selection chooses devices: those at or below a path, and of one node if that is named.
type selection struct{ path, site string }

// viewer returns a reader with a user's rights. It caches the latest decision, unless the user's
// rights depend on the names of variables.
func (t *Topology) viewer(who access.Principal) *viewer {
	v := &viewer{decider: t.Decider(), who: who}
	byName := v.decider.DecidesByName(who)

	var path model.Path // of the latest decision
	var kind string
	var allowed bool
	v.reader = reader{t.Tree, func(c *tree.Context, variable string) bool {
		if byName || c.Path != path || c.Schema.Kind != kind {
			path, kind = c.Path, c.Schema.Kind
			allowed = v.may(path, kind, variable)
		}
		return allowed
	}}
	return v
}

// report lists the cables with an end at a selected device, and the sites that were considered.
func (t *Topology) report(ctx context.Context, who access.Principal, selected selection) (cables, sites *model.Table, err error) {
	cables = &model.Table{Columns: slices.Concat(textColumns("site a a_port b b_port state protocols a_interface b_interface"),
		[]model.Column{{Name: "b_monitored", Type: model.TypeBool}}, textColumns("b_id"), trafficColumns("b_to_a", "a_to_b"))}
	v := t.viewer(who)
	sites, err = t.visit(ctx, v, selected, func(s *site, contexts []tree.Context, below model.Path) {
		cables.Rows = append(cables.Rows, t.cables(v, s, contexts, below)...)
	})
	return cables, sites, err
}

// visit calls each with the devices of every site or tenant that has a selected one, and lists the
// sites that were considered.
func (t *Topology) visit(ctx context.Context, v *viewer, selected selection, each func(s *site, contexts []tree.Context, below model.Path)) (*model.Table, error) {
	below, err := model.ParsePath(cmp.Or(selected.path, "/"))
	if err != nil {
		return nil, err
	}
	if err := t.Tree.AwaitLoaded(ctx); err != nil {
		return nil, err
	}

	sites := &model.Table{Columns: append(textColumns("site path state attachment detail"), model.Column{Name: "since", Type: model.TypeTime})}
	all := t.sites(v)
	for _, s := range all {
		if selected.site != "" && selected.site != s.name {
			continue
		}
		matched := false
		for _, scope := range slices.Sorted(maps.Keys(s.scopes)) {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			if slices.ContainsFunc(s.scopes[scope], func(c tree.Context) bool { return below.Contains(c.Path) }) {
				matched = true
				each(s, s.scopes[scope], below)
			}
		}
		if matched {
			sites.Rows = append(sites.Rows, s.row())
		}
	}
	for _, row := range t.unavailable(v, all, below) {
		// Such a site is known only by its mount point, which need not have its name.
		if selected.site == "" || selected.site == row[0].Text() || model.MustPath(row[1].Text()).Contains(below) {
			sites.Rows = append(sites.Rows, row)
		}
	}
	if len(sites.Rows) > 0 || below.IsRoot() {
		return sites, nil
	}
	if c, exists := t.Tree.Lookup(below); !exists || !controller.Sees(v.decider, v.who, &c) {
		return nil, access.NotFound("list", model.Address{Path: below})
	}
	return sites, nil
}
