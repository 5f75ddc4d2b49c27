package auth

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// RoleOwnRotas is the name of the implicit role that lets users view the rotas that name them. No
// stored role can have this name.
const RoleOwnRotas = "(own rotas)"

const kindRota = "rota"

var rotasPath = model.MustPath("/rotas")

// rotaRules returns, by user, a rule to view each rota of this node that names the user.
func rotaRules(in controller.View) map[string][]access.Rule {
	rules := map[string][]access.Rule{}
	in.Walk(rotasPath, nil, func(c *tree.Context) bool {
		if c.Schema.Kind != kindRota || !controller.Own(c) {
			return true
		}
		for _, name := range usersOfRota(c) {
			rules[name] = append(rules[name], access.Rule{Pattern: model.MustPattern(c.Path.String()), Right: model.RightView})
		}
		return true
	})
	return rules
}

func usersOfRota(c *tree.Context) []string {
	names := controller.SplitList(c.SettingNamed("users").Text())
	for setting, column := range map[string]string{"layers": "users", "overrides": "user"} {
		v := c.SettingNamed(setting)
		if v.Type() != model.TypeTable {
			continue
		}
		i := slices.IndexFunc(v.Table().Columns, func(c model.Column) bool { return c.Name == column })
		for _, row := range v.Table().Rows {
			if i >= 0 {
				names = append(names, controller.SplitList(row[i].Text())...)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// takesRelated reports whether a rule also covers related contexts. Rules below a tenant do not
// count.
func takesRelated(r access.Rule) bool {
	return r.Related && r.Right >= model.RightView && !strings.Contains(r.Pattern.String(), isolation.Root.String()+"/")
}

// PolicyOfUser returns the policy of a local user. A user with a related rule may view the rotas that
// name them. Those rules come last, so that any other rule about a rota wins.
func (p *Policies) PolicyOfUser(in controller.View, c *tree.Context) (*access.Policy, error) {
	return policyOf(c, p.Roles(in), rotaRules(in)[c.Path.Base()])
}
