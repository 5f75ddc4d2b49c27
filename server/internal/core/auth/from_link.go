package auth

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// A caller who sets a user's password or rights over a link could sign in as that user, and do what the link
// refuses. So the user or the role is marked, and keeps the link's restriction.
var fromLinkSetting = model.Option(access.SettingFromLink, model.Safeguard, model.Bool(false),
	"Set by the node when a password, rules or roles are set over a link. Such a user cannot change local-only settings. Only this node's administrators of /** can clear it.").AtItsNode()

// isFromLinkSetting keeps the mark out of settings files, which would otherwise clear it.
func isFromLinkSetting(_ *tree.Context, setting string) bool {
	return setting == access.SettingFromLink
}

func administersNode(rights *access.Decider, by access.Principal) bool {
	return by.Link == "" && rights.CanGrant(by, []access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}}) == nil
}

// markFromLink marks a user or a role whose access is set over a link or by a marked user, and refuses
// to clear the mark for anyone but a local administrator of the whole node.
func (p *Policies) markFromLink(edit *controller.Proposal) error {
	wasMarked := edit.At != nil && edit.At.SettingNamed(access.SettingFromLink).Bool()
	isMarked := edit.After(access.SettingFromLink).Bool()
	if wasMarked && !isMarked && !administersNode(edit.Rights, edit.By) {
		return model.Errorf(model.KindDenied, "only this node's administrators of /** can clear %s", access.SettingFromLink)
	}

	setsAccess := edit.At == nil || slices.ContainsFunc(edit.Settings, func(a model.Argument) bool {
		return a.Name == SettingPassword || a.Name == SettingRules || a.Name == SettingRoles
	})
	needsMark := setsAccess && !isMarked && edit.Rights.IsFromLink(edit.By)
	if needsMark && p.releases.CanStore(edit.Schema.Kind, access.SettingFromLink) {
		edit.Settings = slices.DeleteFunc(edit.Settings, func(a model.Argument) bool { return a.Name == access.SettingFromLink })
		edit.Settings = append(edit.Settings, model.Argument{Name: access.SettingFromLink, Value: model.Bool(true)})
	}
	return nil
}

// isMarkedFromLink reports whether a user or one of their roles has the mark.
func isMarkedFromLink(view controller.View, user *tree.Context) bool {
	isMarked := func(role string) bool {
		path, _ := controller.RolesPath.Child(role) // a bad one is the root, which has no mark
		c, there := view.Lookup(path)
		return there && c.SettingNamed(access.SettingFromLink).Bool()
	}
	return user.SettingNamed(access.SettingFromLink).Bool() || slices.ContainsFunc(controller.SplitList(user.SettingNamed(SettingRoles).Text()), isMarked)
}

// checkTokenFromLink refuses a token with which its creator would escape their own mark.
func (u *users) checkTokenFromLink(by access.Principal, user *tree.Context) error {
	decider := u.policies.Decider()
	if decider.IsFromLink(by) && !decider.IsFromLink(Principal(user.Path.Base(), u.policies.node)) {
		return model.Errorf(model.KindDenied, "your access was set over a link, so you can create tokens only for users with %s", access.SettingFromLink)
	}
	return nil
}
