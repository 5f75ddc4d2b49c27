package auth

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// users is the controller of users.
type users struct {
	controller.Passive
	policies *Policies
	sessions *sessions
	tokens   *Tokens
	external *External
}

// Check validates a user's path and settings, hashes a new password, and refuses to grant more
// rights than the caller has.
func (u *users) Check(ctx context.Context, p *controller.Proposal) error {
	name := p.Path.Base()
	if p.Op == controller.OpCreate && p.Path.Parent() != controller.UsersPath {
		return controller.Misplaced(controller.KindUser, controller.UsersPath)
	}
	isCaller := p.By.Link == "" && p.By.Chain.Person.Name == name
	if isCaller && (p.Op == controller.OpRemove || !p.After(SettingEnabled).Bool()) {
		return model.Errorf(model.KindUnsupported, "you cannot remove or disable your own user: ask another administrator")
	}

	if p.Op == controller.OpRemove {
		p.Done = func() { u.sessions.endOf(name) }
		return p.Rights.CanGrant(p.By, u.existingRules(p))
	}

	if err := CheckLimits(p); err != nil {
		return err
	}
	given := controller.ArgumentsOf(p.Settings)
	if _, err := contact.Parse(func(setting string) string { return given[setting].Text() }); err != nil {
		return err
	}

	rules, err := rulesOf(p.After(SettingRules))
	if err != nil {
		return err
	}
	for _, role := range controller.SplitList(p.After(SettingRoles).Text()) {
		known, there := u.policies.role(p.Tree, role)
		if !there {
			return model.Errorf(model.KindInvalid, "there is no role %q below %s", role, controller.RolesPath)
		}
		rules = append(rules, known...)
	}

	if err := p.Rights.CanGrant(p.By, rules); err != nil {
		return err
	}
	if err := checkTunnelUser(p); err != nil {
		return err
	}
	if err := u.policies.markFromLink(p); err != nil {
		return err
	}
	if _, decided := given[SettingEnabled]; decided && p.At != nil { // so the user's provider no longer enables them
		p.Also = append(p.Also, store.DeleteRecord{Space: disabledSpace, Key: p.At.ID.String()})
	}
	return u.prepareCredentials(ctx, p, name)
}

// existingRules returns the valid rules of an existing user. Only a caller with at least those
// rights may remove the user.
func (u *users) existingRules(p *controller.Proposal) []access.Rule {
	rules, err := rulesOf(p.At.SettingNamed(SettingRules))
	if err != nil {
		rules = nil // invalid rules grant nothing
	}
	for _, role := range controller.SplitList(p.At.SettingNamed(SettingRoles).Text()) {
		known, _ := u.policies.role(p.Tree, role)
		rules = append(rules, known...)
	}
	return rules
}

// prepareCredentials hashes a new password, and arranges to end the user's sessions if the password
// changes or the user is disabled.
func (u *users) prepareCredentials(ctx context.Context, p *controller.Proposal, name string) error {
	if !p.After(SettingEnabled).Bool() {
		p.Done = func() { u.sessions.endOf(name) }
	}
	at := slices.IndexFunc(p.Settings, func(a model.Argument) bool { return a.Name == SettingPassword })
	if at < 0 {
		return nil
	}
	p.Done = func() { u.sessions.endOf(name) }
	if p.Settings[at].Value.IsNone() {
		return nil
	}
	if err := u.external.refusePassword(ctx, p.At); err != nil {
		return err
	}
	if p.Trial {
		return checkPassword(p.Settings[at].Value.Text())
	}
	hash, err := u.sessions.passwords.Hash(ctx, p.Settings[at].Value.Text())
	if err == nil {
		p.Settings[at].Value = model.String(hash)
	}
	return err
}

// Call creates a token or a device login.
func (u *users) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	if function != FunctionCreateToken && function != functionCreateLogin {
		return nil, model.Errorf(model.KindUnsupported, "a user has no function %s", function)
	}
	terms, err := readTerms(controller.ArgumentsOf(arguments))
	if err != nil {
		return nil, err
	}
	create := u.tokens.create
	if function == functionCreateLogin {
		create = u.tokens.createLogin
		if err := u.readLogin(ctx, by, controller.ArgumentsOf(arguments), &terms); err != nil {
			return nil, err
		}
	}

	// Collect the conditions before checking access, so that the commit detects any change in
	// between.
	relied := u.policies.Relied(ctx, by, at.Path)
	now, there := u.policies.Tree.Lookup(at.Path)
	if !there || now.ID != at.ID {
		return nil, access.NotFound("call", model.Address{Path: at.Path, Name: function})
	}
	if err := u.checkTokenRights(by, &now, terms); err != nil {
		return nil, err
	}
	if err := u.checkTokenFromLink(by, &now); err != nil {
		return nil, err
	}
	if terms.tunnels {
		if err := u.checkTunnelToken(CallerOf(ctx), by, &now); err != nil {
			return nil, err
		}
	}
	return create(ctx, &now, terms, relied)
}

// checkTokenRights refuses a token with more rights than its creator. A token is limited by both its user's
// rules and its scope, so it is enough if either stays within the creator's rights.
func (u *users) checkTokenRights(by access.Principal, at *tree.Context, terms tokenTerms) error {
	policy, err := PolicyRules(u.policies, at)
	if err != nil {
		return err
	}
	decider := u.policies.Decider()
	err = decider.CanGrant(by, policy)
	if err != nil && terms.scoped && decider.CanGrant(by, terms.scope) == nil {
		return nil
	}
	return err
}

// PolicyRules returns all rules of a user, including those of roles.
func PolicyRules(p *Policies, at *tree.Context) ([]access.Rule, error) {
	rules, err := rulesOf(at.SettingNamed(SettingRules))
	if err != nil {
		return nil, err
	}
	roles := p.Roles(p.Tree)
	for _, role := range controller.SplitList(at.SettingNamed(SettingRoles).Text()) {
		rules = append(rules, roles[role]...)
	}
	return rules, nil
}

// roles is the controller of roles.
type roles struct {
	controller.Passive
	policies *Policies
}

// Check refuses a change that would leave any user of the role with more rights than the caller
// has.
func (r *roles) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpCreate && p.Path.Parent() != controller.RolesPath {
		return controller.Misplaced(controller.KindRole, controller.RolesPath)
	}
	name := p.Path.Base()
	var changed []access.Rule
	if p.Op != controller.OpRemove {
		var err error
		if changed, err = rulesOf(p.After(SettingRules)); err != nil {
			return err
		}
		if err := p.Rights.CanGrant(p.By, changed); err != nil {
			return err
		}
		if err := r.policies.markFromLink(p); err != nil {
			return err
		}
	}
	known := r.policies.Roles(p.Tree)
	known[name] = changed
	for _, user := range controller.DirectlyBelow(p.Tree, controller.UsersPath) {
		has := controller.SplitList(user.SettingNamed(SettingRoles).Text())
		if user.Schema.Kind != controller.KindUser || !slices.Contains(has, name) {
			continue
		}
		rules, err := rulesOf(user.SettingNamed(SettingRules))
		if err != nil {
			return err
		}
		for _, role := range has {
			rules = append(rules, known[role]...)
		}
		err = p.Rights.CanGrant(p.By, rules)
		if err == nil && mayTunnel(&user) {
			err = guardTunnels(p.Rights, p.By, user.Path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// foreignUsers is the controller of the rules for users of other nodes.
type foreignUsers struct {
	controller.Passive
	policies *Policies
}

// Check validates the settings. It needs no CanGrant check: these rules only restrict, and even
// removing them gives no more than the link's grant.
func (f *foreignUsers) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpCreate && p.Path.Parent() != controller.UsersPath {
		return controller.Misplaced(controller.KindForeign, controller.UsersPath)
	}
	if p.Op == controller.OpRemove {
		return nil
	}
	if _, err := access.ParsePerson(p.After(SettingPerson).Text()); err != nil {
		return err
	}
	rules, err := rulesOf(p.After(SettingRules))
	if err != nil {
		return err
	}
	_, err = access.NewPolicy(rules)
	return err
}
