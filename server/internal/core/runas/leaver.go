package runas

import (
	"fmt"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const kindRoute = "route"

// maxNamed limits the definitions, other than routes, that a warning names one by one.
const maxNamed = 20

// Warnings lists the definitions that would stop, here and at the nodes below, if the users were as
// in the view after.
func (r *Remote) Warnings(by access.Principal, after controller.View) (warnings []string) {
	leavers := map[string]bool{}
	for _, user := range controller.DirectlyBelow(r.cfg.Tree, controller.UsersPath) {
		later, stays := after.Lookup(user.Path)
		isActive := user.Schema.Kind == controller.KindUser && !disabled(&user)
		if isActive && (!stays || disabled(&later)) {
			leavers[user.Path.Base()] = true
		}
	}
	if len(leavers) == 0 {
		return nil
	}

	var others []string
	decider := r.cfg.Decider()
	r.cfg.Tree.Walk(model.Root, func(model.Path) bool { return true }, func(c *tree.Context) bool {
		switch name := r.localAuthorOf(c); {
		case !leavers[name], !controller.Sees(decider, by, c):
		case c.Schema.Kind == kindRoute:
			warnings = append(warnings, fmt.Sprintf("The route %s loses its author %s, and will notify only rotas and users. Set its channel again to take it over.", c.Path, name))
		default:
			others = append(others, fmt.Sprintf("The %s %s stops with its author %s. Save it again to take it over.", c.Schema.Kind, c.Path, name))
		}
		return true
	})
	if more := len(others) - maxNamed; more > 0 {
		others = append(others[:maxNamed], fmt.Sprintf("%d more definitions stop too. The health checks of their nodes will list them.", more))
	}
	return append(warnings, others...)
}

// localAuthorOf returns the name of an enabled definition's author, if that is a user of this node.
func (r *Remote) localAuthorOf(c *tree.Context) string {
	if !Has(c.Schema) || disabled(c) {
		return ""
	}
	a, err := Parse(c.SettingNamed(SettingPrincipal).Text())
	if err != nil {
		return ""
	}

	chain := a.Principal.Chain
	savedHere := controller.Own(c) && len(chain.Hops) == 0
	savedBelow := len(chain.Hops) > 0 && chain.Hops[0].ID == r.cfg.ID
	if savedHere || savedBelow {
		return chain.Person.Name
	}
	return ""
}

func disabled(c *tree.Context) bool { return c.SettingNamed("enabled").Equal(model.Bool(false)) }
