package auth

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// SettingTunnels is the setting that allows a user, or a token, to open tunnels.
const SettingTunnels = "allow_tunnels"

// CheckTunnels refuses a local user who has not been granted tunnels.
func CheckTunnels(in *tree.Tree, name string) error {
	if user, enabled := EnabledUser(in, name); enabled && mayTunnel(&user) {
		return nil
	}
	return &model.Error{
		Kind: model.KindDenied, Detail: name + " has not been granted tunnels, which no right implies",
		Remedy: "an administrator of /** can grant them: banyan set /users/" + name + ":" + SettingTunnels + " true",
	}
}

// CheckToken refuses tunnels unless the caller has a session, or a token that allows tunnels.
func CheckToken(in *tree.Tree, c Caller) error {
	if c.Session != nil {
		return nil
	}
	if c.Token != nil {
		if token, there := in.Lookup(c.Token.Path); there && mayTunnel(&token) {
			return nil
		}
	}
	return &model.Error{Kind: model.KindDenied, Detail: "the token was not made for tunnels", Remedy: "sign in, or make one with `banyan tokens add --tunnels`"}
}

func mayTunnel(c *tree.Context) bool { return c.SettingNamed(SettingTunnels).Bool() }

// guardTunnels refuses a change that would give, widen or take over a user's permission to open
// tunnels, unless the caller is a local administrator of the whole node.
func guardTunnels(rights *access.Decider, by access.Principal, user model.Path) error {
	if administersNode(rights, by) {
		return nil
	}
	return model.Errorf(model.KindDenied, "with %s, the rights and credentials of %s are changed only by this node's administrators of /**", SettingTunnels, user.Base())
}

// checkTunnelUser applies guardTunnels to a change of a user.
func checkTunnelUser(p *controller.Proposal) error {
	if !p.After(SettingTunnels).Bool() {
		return nil
	}
	guarded := []string{SettingTunnels, SettingRules, SettingRoles, SettingPassword}
	if p.After(SettingEnabled).Bool() { // any administrator of the user may still disable them
		guarded = append(guarded, SettingEnabled)
	}
	if slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return slices.Contains(guarded, a.Name) }) {
		return guardTunnels(p.Rights, p.By, p.Path)
	}
	return nil
}

// checkTunnelToken checks that the caller may create a token that allows tunnels. Users may create
// one for themselves, but not by using a token that does not allow tunnels.
func (u *users) checkTunnelToken(caller Caller, by access.Principal, user *tree.Context) error {
	if err := CheckTunnels(u.policies.Tree, user.Path.Base()); err != nil {
		return err
	}
	if by.Link == "" && by.Chain.Person.Name == user.Path.Base() && CheckToken(u.policies.Tree, caller) == nil {
		return nil
	}
	return guardTunnels(u.policies.Decider(), by, user.Path)
}
