package auth

import (
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// HeldRule is an access rule, and the context that stores it.
type HeldRule struct {
	access.Rule
	Holder model.Path
}

// RulesInOrder returns the rules that are evaluated for a user, a foreign user or an unexpired token's
// scope, and nothing for other kinds. A user's list includes their roles. Invalid rules grant nothing,
// and are left out.
func RulesInOrder(view controller.View, path model.Path, now time.Time) (all []HeldRule) {
	add := func(holder *tree.Context, setting string) {
		rules, _ := rulesOf(holder.SettingNamed(setting))
		for _, rule := range rules {
			all = append(all, HeldRule{rule, holder.Path})
		}
	}

	c, there := view.Lookup(path)
	if !there {
		return nil
	}
	switch c.Schema.Kind {
	case controller.KindToken:
		expires := c.SettingNamed(settingExpires)
		if expires.IsNone() || expires.Time() > model.TimeOf(now) {
			add(&c, settingScope)
		}
	case controller.KindUser, controller.KindForeign:
		add(&c, SettingRules)
		for _, name := range controller.SplitList(c.SettingNamed(SettingRoles).Text()) {
			at, err := controller.RolesPath.Child(name)
			if role, there := view.Lookup(at); err == nil && there {
				add(&role, SettingRules)
			}
		}
	}
	return all
}
