package auth

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// Relied returns commit conditions on everything that a decision to grant rights depends on: the
// revisions of the grantor, the recipients and their roles, and over a link those of the peer's
// grants. Without them, a user whose rights are being revoked could still pass them on, and setting
// a password could give access to rights added after the check.
//
// It also brings the authorizer up to date with the tree, so check access after calling it.
func (p *Policies) Relied(ctx context.Context, who access.Principal, to ...model.Path) []store.Condition {
	defer p.syncObservers()
	var on []store.Condition
	seen := map[model.ContextID]bool{}
	add := func(c *tree.Context) {
		if controller.Own(c) && !seen[c.ID] && len(on) < maxConditions {
			seen[c.ID] = true
			on = append(on, store.Condition{Target: controller.Target(c), Revision: c.Version})
		}
	}
	user := func(path model.Path) {
		c, there := p.Tree.Lookup(path)
		if !there || !controller.Own(&c) || c.Schema.Kind != controller.KindUser {
			return
		}
		add(&c)
		for _, name := range controller.SplitList(c.SettingNamed(SettingRoles).Text()) {
			if at, err := controller.RolesPath.Child(name); err == nil {
				if role, there := p.Tree.Lookup(at); there {
					add(&role)
				}
			}
		}
	}
	for _, path := range to {
		user(path)
	}
	if who.Link == "" {
		if path, err := controller.UsersPath.Child(who.Chain.Person.Name); err == nil {
			user(path)
		}
		if token := CallerOf(ctx).Token; token != nil {
			on = append(on, store.Condition{Target: store.ByID(token.ID)})
		}
		return on
	}
	if path, err := controller.LinksPath.Child(who.Link); err == nil {
		if c, there := p.Tree.Lookup(path); there {
			add(&c)
		}
	}
	for _, folder := range []model.Path{controller.ExportsPath, controller.UsersPath} {
		for _, c := range controller.DirectlyBelow(p.Tree, folder) {
			granted := c.Schema.Kind == controller.KindExport && slices.Contains(controller.ExportedTo(c.SettingNamed), who.Link)
			narrowed := c.Schema.Kind == controller.KindForeign && c.SettingNamed(SettingPerson).Text() == who.Chain.Person.String()
			if granted || narrowed {
				add(&c)
			}
		}
	}
	return on
}

// maxConditions is the maximum number of conditions that Relied returns.
const maxConditions = 200
