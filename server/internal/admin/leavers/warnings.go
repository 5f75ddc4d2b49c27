package leavers

import (
	"cmp"
	"fmt"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// maxWarnings limits the definitions that are named one by one.
const maxWarnings = 20

// Warnings says what would become of definitions, here and at the nodes below, if the users and their
// tokens were as in the view after.
func (s *Service) Warnings(by access.Principal, after controller.View) (warnings []string) {
	users, tokens := s.ending(after)
	if len(users)+len(tokens) == 0 {
		return nil
	}

	decider := s.Router.Decider()
	all := s.definitions(decider, func(d *definition) bool {
		return (users[d.author.Tenure.Account] || tokens[d.author.Tenure.Token]) && d.effect(decider) != stops && controller.Sees(decider, by, &d.Context)
	})
	slices.SortStableFunc(all, func(a, b *definition) int { return cmp.Compare(a.effectOfLeaving(), b.effectOfLeaving()) })

	var hints []string
	for i, d := range all {
		if i < maxWarnings {
			warnings = append(warnings, fmt.Sprintf(forecasts[d.effectOfLeaving()], d.Schema.Kind, d.Path, d.user))
		}
		hint := "To hand them to a successor, now or later, run: banyan users hand-over " + d.user
		if !users[d.author.Tenure.Account] {
			hint += " --token " + d.author.Tenure.Token
		}
		if !slices.Contains(hints, hint) {
			hints = append(hints, hint)
		}
	}
	if more := len(all) - maxWarnings; more > 0 {
		warnings = append(warnings, fmt.Sprintf("There are %d more definitions, which `banyan users leavers` will list.", more))
	}
	return append(warnings, hints...)
}

var forecasts = map[effect]string{
	stops:        "The %s %s stops with its author %s.",
	losesActions: "The %s %s goes on with the last rights of %s, but runs no corrective actions.",
	goesOn:       "The %s %s goes on with the last rights of %s.",
}

// ending returns the users who would be disabled or removed, and the tokens that would be revoked.
func (s *Service) ending(after controller.View) (users map[model.ContextID]bool, tokens map[string]bool) {
	var before []tree.Context
	s.Tree.Walk(controller.UsersPath, nil, func(c *tree.Context) bool {
		before = append(before, *c)
		return true
	})

	users, tokens = map[model.ContextID]bool{}, map[string]bool{}
	for _, c := range before {
		switch later, stays := after.Lookup(c.Path); {
		case c.Schema.Kind == controller.KindUser && isEnabled(&c) && (!stays || !isEnabled(&later)):
			users[c.ID] = true
		case c.Schema.Kind == controller.KindToken && !stays && c.SettingNamed("expires").Time() > model.TimeOf(s.Reached()):
			tokens[c.Path.Base()] = true
		}
	}
	return users, tokens
}

func isEnabled(user *tree.Context) bool { return user.SettingNamed(auth.SettingEnabled).Bool() }
