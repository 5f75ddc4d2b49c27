package fleet

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// planTakeovers plans to save again, under the assignment's author, the definitions that match the
// assignment but whose own author has lost the right to them. Otherwise they would keep that user's
// last rights, or stay stopped, at every site.
func (f *Fleet) planTakeovers(a *assignment, contexts map[model.Path]tree.Context, p *plan) {
	var batch []router.Edit
	for _, path := range slices.SortedFunc(maps.Keys(contexts), model.Path.Compare) {
		c := contexts[path]
		entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind}
		if !f.orphaned(&c) || slices.ContainsFunc(p.changes, func(ch change) bool { return ch.entity.Path == c.Path }) {
			continue
		}

		if edit := router.Resave(f.cfg.Kinds, &c); len(edit.Settings) > 0 {
			batch = append(batch, edit)
			p.changes = append(p.changes, change{entity: entity, text: fmt.Sprintf("@@ change %s @@\n+author: %s\n", path, a.author.Principal.Chain)})
		}
	}

	if batch != nil {
		p.hasTakeovers, p.onlyTakeovers = true, len(p.batches) == 0
		p.batches = append(p.batches, batch)
	}
}

// orphaned reports whether a user of this node has saved a definition, and may no longer configure it.
func (f *Fleet) orphaned(c *tree.Context) bool {
	name, _, ours := strings.Cut(c.SettingNamed(runas.SettingAuthor).Text(), "@"+f.cfg.Name+",")
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind}
	return ours && !f.cfg.Router.Decide(auth.Principal(name, f.cfg.Name), entity, model.RightConfigure, true).Allowed
}
