package runas

import (
	"context"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const kindRoute = "route"

func disabled(c *tree.Context) bool { return c.SettingNamed(settingEnabled).Equal(model.Bool(false)) }

// definition is an own context that a user of another node has saved.
type definition struct {
	tree.Context
	author access.Principal
}

func (r *Remote) definitions() (all []definition) {
	for _, c := range r.authored() {
		if a, err := Parse(c.SettingNamed(SettingPrincipal).Text()); err == nil && a.Principal.Link != "" {
			all = append(all, definition{c, a.Principal})
		}
	}
	return all
}

// authored returns the own contexts of the kinds that have an author.
func (r *Remote) authored() (all []tree.Context) {
	mounts := controller.MountPoints(r.cfg.Tree)
	r.cfg.Tree.Walk(model.Root, func(path model.Path) bool { return path.IsRoot() || !mounts[path] }, func(c *tree.Context) bool {
		if controller.Own(c) && Has(c.Schema) {
			all = append(all, *c)
		}
		return true
	})
	return all
}

// review lists the definitions that run with an export's rights instead of their author's, and
// those that have stopped with their author's rights.
func (r *Remote) review(_ context.Context, by access.Principal) (found []doctor.Finding) {
	const hint = "check what it does; then upgrade the nodes on the way, and save it again to become its author"
	decider := r.cfg.Decider()
	for _, d := range r.definitions() {
		usesRights := LinkOf(d.SettingNamed) != ""
		if usesRights && !decider.KnowsRules(d.author) && controller.Sees(decider, by, &d.Context) {
			found = append(found, doctor.Found("authors", doctor.Warning, hint,
				"%s was saved through an older release, and has the export's rights instead of those of %s", d.Path, d.author.Chain.Person))
		}
	}
	return append(found, r.orphans(decider, by)...)
}

// orphans lists the definitions that have stopped because their author is gone or may no longer see
// them.
func (r *Remote) orphans(decider *access.Decider, by access.Principal) (found []doctor.Finding) {
	for _, c := range r.authored() {
		idle := c.Schema.Kind == access.KindMaintenance || c.Schema.Kind == kindRoute || disabled(&c) // those two have checks of their own
		cannotStop := idle || NeedsNoRights(&r.cfg.Kinds.Declared(c.Schema.Kind).Traits, &c)
		a, err := AuthorOf(r.cfg.Kinds, &c)
		if err != nil || cannotStop || !controller.Sees(decider, by, &c) {
			continue
		}
		if !a.Present(r.cfg.Tree, decider, c.Path, c.Schema.Kind) {
			found = append(found, doctor.Found("authors", doctor.Warning, "save it again to become its author, or remove it",
				"%s has stopped: its author %s was removed or may no longer see it", c.Path, a.Principal.Chain.Person))
		}
	}
	return found
}
