package auth

import (
	"context"
	"errors"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// TenantPrefix and a tenant's name make the name of that tenant's identity provider. No context has a
// colon in its name, so no provider of the node has such a name.
const TenantPrefix = "tenant:"

// TenantRoles are what a tenant's identity provider gives in place of roles. Each includes those before it.
var TenantRoles = []string{model.RightView.String(), model.RightOperate.String(), model.RightAdminister.String()}

// Tenants knows the users of tenants. Package tenants implements it.
type Tenants interface {
	// Belongs reports whether a user is a tenant's.
	Belongs(user, tenant *tree.Context) bool
	// Rules returns the rules of a tenant's user.
	Rules(tenant *tree.Context, right model.Right) model.Value
	// AdmitUser runs create if the tenant can have another user.
	AdmitUser(ctx context.Context, tenant *tree.Context, create func() error) error
}

var errNotAdmitted = errors.New("the tenant has not admitted a new user")

var errBeyondTenant = &model.Error{
	Kind: model.KindDenied, Detail: "your service provider has changed this account's rights, so your identity provider cannot sign it in",
	Remedy: "ask your service provider to undo that, or for a user with a password",
}

// ProviderName returns the name by which users choose an identity provider.
func ProviderName(provider *tree.Context) string {
	if tenant, ofTenant := isolation.PlaceOf(provider.Path); ofTenant {
		return TenantPrefix + tenant.Base()
	}
	return provider.Path.Base()
}

// bindingTo returns the binding of a provider's user. That of a tenant's has the provider's ID, so that a
// later tenant of the same name inherits no user.
func bindingTo(provider *tree.Context, issuer, subject string) binding {
	b := binding{Provider: ProviderName(provider), Issuer: issuer, Subject: subject}
	if strings.HasPrefix(b.Provider, TenantPrefix) {
		b.SignOn = provider.ID.String()
	}
	return b
}

// rolesOf returns the roles of a provider's user. beyond reports that the user of a tenant's provider has
// anything but one of the tenant's rights. Whoever controls that provider must not become such a user.
func (e *External) rolesOf(provider, user *tree.Context) (roles []string, beyond bool) {
	roles = controller.SplitList(user.SettingNamed(SettingRoles).Text())
	tenant, ofTenant := isolation.Above(e.env.Tree, provider.Path)
	if !ofTenant {
		return roles, false
	}
	if len(roles) > 0 || mayTunnel(user) {
		return nil, true
	}
	for i := range TenantRoles {
		if roles = slices.Clone(TenantRoles[:i+1]); user.SettingNamed(SettingRules).Equal(e.tenantRules(&tenant, roles)) {
			return roles, false
		}
	}
	return nil, true
}

func (e *External) tenantRules(tenant *tree.Context, roles []string) model.Value {
	right, _ := model.ParseRight(roles[len(roles)-1]) // one of TenantRoles
	return e.Tenants.Rules(tenant, right)
}

// rolesSettings returns the settings that give a provider's user some roles. A tenant's user without any
// keeps the rules by which it belongs to the tenant, and is disabled.
func (e *External) rolesSettings(provider *tree.Context, roles []string) []store.Setting {
	if !strings.HasPrefix(ProviderName(provider), TenantPrefix) {
		return []store.Setting{{Name: SettingRoles, Value: model.String(strings.Join(roles, ","))}}
	}
	tenant, exists := isolation.Above(e.env.Tree, provider.Path)
	if !exists || len(roles) == 0 {
		return nil
	}
	return []store.Setting{{Name: SettingRules, Value: e.tenantRules(&tenant, roles)}}
}

// RemoveUsersOfRemovedSignOns removes the users whose tenant no longer has the identity provider that
// created them.
func (e *External) RemoveUsersOfRemovedSignOns(ctx context.Context) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, user := range controller.DirectlyBelow(e.env.Tree, controller.UsersPath) {
		m, _ := e.members.get(user.ID)
		path, valid := isolation.SignOnOf(strings.TrimPrefix(m.Provider, TenantPrefix))
		if m.SignOn == "" || !valid {
			continue
		}
		if provider, exists := e.env.Tree.Lookup(path); exists && provider.ID.String() == m.SignOn {
			continue
		}

		e.sessions.endOf(user.Path.Base())
		row := providerRow(&tree.Context{Path: path}, controller.OpRemove.String(), user.Path, "", "its identity provider was removed")
		changes := append(audit.AuditChanges(row), store.Remove{Target: controller.Target(&user), Below: true})
		if _, err := e.env.Commits.Do(ctx, store.Commit{Changes: changes}); err != nil {
			return err
		}
	}
	return nil
}

// tenantOfUser returns the path of the tenant that a user belongs to, or "".
func (s *sessions) tenantOfUser(name string) string {
	prefix, _, dotted := strings.Cut(name, ".")
	place, err := isolation.Root.Child(prefix)
	if !dotted || err != nil {
		return ""
	}
	tenant, exists := isolation.At(s.tree, place)
	user, enabled := EnabledUser(s.tree, name)
	if !exists || !enabled || !s.external.Tenants.Belongs(&user, &tenant) {
		return ""
	}
	return place.String()
}
