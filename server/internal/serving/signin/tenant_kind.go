package signin

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/tree"
)

// tenantParameter names the tenant in the query of its redirect URL. Anyone who administers a tenant
// chooses an issuer. With a redirect URL that providers share, that issuer could send a user on to
// another provider, and be handed the code: the mix-up attack of RFC 9700, section 4.4.
const tenantParameter = "tenant"

// tenantSchema is that of the kind oidc, with rights in place of roles.
var tenantSchema = func() model.Schema {
	s := model.Schema{
		Kind: isolation.KindSignOn, Description: "A tenant's own OpenID Connect provider, at /tenants/NAME/sign-on. It creates and signs in users of that tenant.",
		Traits: traits, Form: slices.Clone(oidcForm), Settings: slices.Clone(schema.Settings), Variables: schema.Variables, Functions: schema.Functions,
	}
	s.Traits.Tenants = model.Allowed
	s.Traits.Stops = "the users that it has created are removed"
	s.Form[s.Form.Index(settingRedirect)].Example = "https://banyan.example.org/?tenant=acme"
	for i := range s.Settings {
		d := &s.Settings[i]
		d.Local = false // below a tenant, that would mean that it refers to the host
		switch d.Name {
		case settingRedirect:
			d.Description = "The console's address, followed by ?tenant=NAME. Users sign in there. Register exactly this as the client's redirect URI."
		case settingGroups:
			d.Default = model.TableValue(&model.Table{Columns: []model.Column{groupColumns[0], {Name: "right", Type: model.TypeString}}})
			d.Description = "A table that gives each group one of the rights view, operate and administer. Users get the highest. Without one they cannot sign in."
		}
	}
	return s
}()

func isOfTenant(provider *tree.Context) bool { return provider.Schema.Kind == isolation.KindSignOn }

// tenantOf returns the name of a provider's tenant, or "".
func tenantOf(provider *tree.Context) string {
	if !isOfTenant(provider) {
		return ""
	}
	return provider.Path.Parent().Base()
}

// signOnOf returns a tenant's provider.
func (s *SSO) signOnOf(tenant string) (tree.Context, bool) {
	path, valid := isolation.SignOnOf(tenant)
	c, exists := s.cfg.Tree.Lookup(path)
	return c, valid && exists && controller.Own(&c) && isOfTenant(&c)
}

// checkSignOn allows changes only to those who administer all of the tenant, at the node that has its users.
func (s *SSO) checkSignOn(p *controller.Proposal) error {
	tenant, inside := isolation.Above(p.Tree, p.Path)
	if place, _ := isolation.SignOnOf(tenant.Path.Base()); !inside || p.Path != place {
		return model.Errorf(model.KindInvalid, "a tenant's identity provider is at /tenants/NAME/sign-on")
	}
	if p.By.Link != "" {
		return &model.Error{Kind: model.KindDenied, Detail: "a tenant's identity provider cannot be changed over a link", Remedy: "use " + p.Path.String() + " at the node where its users sign in"}
	}
	if !p.Along && !isolation.Administers(p.Rights, p.By, &tenant) {
		return model.Errorf(model.KindDenied, "changing a tenant's identity provider takes administer on all of the tenant")
	}
	if p.Op == controller.OpCreate && !s.cfg.Releases.AllRun(releases.Format7) {
		return model.Errorf(model.KindUnavailable, "a tenant can have an identity provider once all members of the cluster are upgraded")
	}
	return nil
}

// checkTenantRedirect returns a redirect URL without the parameter that a tenant's must have.
func checkTenantRedirect(p *controller.Proposal) (string, error) {
	query := "?" + tenantParameter + "=" + url.QueryEscape(p.Path.Parent().Base())
	console, found := strings.CutSuffix(p.After(settingRedirect).Text(), query)
	if !found {
		return "", invalid.Setting(settingRedirect, "", "expected the console's address, followed by %s", query)
	}
	return console, nil
}

// tenantRolesFor returns the highest right of some groups, after those that it includes.
func tenantRolesFor(mappings []mapping, groups []string) []string {
	count := 0
	for _, m := range mappings {
		if slices.Contains(groups, m.group) {
			count = max(count, slices.Index(auth.TenantRoles, m.role)+1)
		}
	}
	return slices.Clone(auth.TenantRoles[:count])
}

// tenantProviders lists the providers of tenants. It first completes the removal of any, which a crash
// may have interrupted.
func (s *SSO) tenantProviders(ctx context.Context) (providers []tree.Context) {
	tenants := controller.DirectlyBelow(s.cfg.Tree, isolation.Root)
	if len(tenants) > 0 {
		s.removeUsersOfRemoved(ctx)
	}
	for i := range tenants {
		if provider, exists := s.signOnOf(tenants[i].Path.Base()); exists {
			providers = append(providers, provider)
		}
	}
	return providers
}

func (s *SSO) removeUsersOfRemoved(ctx context.Context) {
	if err := s.cfg.Auth.External.RemoveUsersOfRemovedSignOns(ctx); err != nil && ctx.Err() == nil {
		s.log.Error("the users of a tenant's removed identity provider were not all removed; trying again later", "error", err)
	}
}
