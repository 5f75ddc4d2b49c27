package signin

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/net/capool"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// folder is below /system, where nothing can be changed over a link.
var folder = auth.ProvidersPath

const (
	kindOIDC = "oidc"

	settingIssuer      = "issuer"
	settingClientID    = "client_id"
	settingSecret      = "client_secret"
	settingRedirect    = "redirect_url"
	settingGroups      = "groups"
	settingGroupsClaim = "groups_claim"
	settingNameClaim   = "name_claim"
	settingScopes      = "scopes"
	settingLifetime    = "session_lifetime"
	settingCA          = "ca"
	settingEnabled     = "enabled"
	settingOffline     = "offline_access"
)

var groupColumns = []model.Column{{Name: "group", Type: model.TypeString}, {Name: "role", Type: model.TypeString}}

func setting(name string, means model.Meaning, initial model.Value, description string) model.Setting {
	return model.Setting{Name: name, Means: means, Type: initial.Type(), Default: initial, Right: model.RightAdminister, Local: true, Description: description}
}

// traits are those of both kinds of providers.
var traits = model.Traits{
	Status: model.ByQuality, Sends: model.SendsNothing, Stops: "its users can no longer sign in",
	Tenants: model.Refused, Displays: model.ShowsAll, Undo: auth.NotUndone,
}

var schema = model.Schema{
	Kind: kindOIDC, Description: "An OpenID Connect provider through which users sign in. Its label is shown on the sign-in page.",
	Traits: traits,
	Form:   oidcForm,
	Settings: []model.Setting{
		setting(settingIssuer, model.Plain, model.String(""), "The provider's issuer URL, such as https://id.example.org/realms/staff."),
		setting(settingClientID, model.Plain, model.String(""), "The ID of the client that is registered for this node."),
		model.SecretOption(settingSecret, "The client's secret. A public client has none.").AtItsNode(),
		setting(settingRedirect, model.Plain, model.String(""), "The console's address. Register exactly this as the client's redirect URI."),
		setting(settingGroups, model.Plain, model.TableValue(&model.Table{Columns: groupColumns}),
			"Which group gets which role. Users get the roles of all their groups, in this order. Without one they cannot sign in."),
		setting(settingGroupsClaim, model.Plain, model.String("groups"), "The claim that lists the groups. Dots select a nested one, as in realm_access.roles."),
		setting(settingNameClaim, model.Plain, model.String("preferred_username"), "The claim that names a new user. Without it, email or sub is used."),
		setting(settingScopes, model.Plain, model.String("profile email"), "Scopes to request besides openid. Some providers send groups only with the scope groups."),
		lifetimeSetting,
		setting(settingCA, model.Plain, model.String(""), "PEM certificates to trust for the provider. If empty, the system's are used."),
		enabledSetting,
		setting(settingOffline, model.Safeguard, model.String(offlineConsent),
			"How the node asks for a refresh token, with which it notices who has left: consent, silent (without a consent prompt) or none."),
	},
	Variables: []model.Variable{{Name: variableProblem, Type: model.TypeString, Description: "Why the provider cannot be asked about its users; otherwise empty."}},
	Functions: []model.Function{{
		Name: "test", Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Fetches the provider's configuration, or says why that fails.",
		Results:     []model.Field{{Name: "authorization_endpoint", Type: model.TypeString, Description: "Where users are sent to sign in."}},
	}},
}

// Settings that both kinds of provider have.
var (
	lifetimeSetting = setting(settingLifetime, model.Plain, model.Duration(12*time.Hour), "How long a session lasts, 1m to 168h.")
	enabledSetting  = setting(settingEnabled, model.Plain, model.Bool(true), "False refuses sign-ins and ends the sessions of the provider's users.")
)

var everything = []access.Rule{{Pattern: model.MustPattern("/**"), Right: model.RightAdminister}}

// checkAuthor allows changes to full administrators only: whoever chooses the provider can become any of
// its users, with any role.
func (s *SSO) checkAuthor(p *controller.Proposal) error {
	if p.Schema.Kind == isolation.KindSignOn {
		return s.checkSignOn(p)
	}
	if p.Op == controller.OpCreate && p.Path.Parent() != folder {
		return model.Errorf(model.KindInvalid, "a provider is directly below %s", folder)
	}
	if p.By.Link != "" || p.Rights.CanGrant(p.By, everything) != nil {
		return model.Errorf(model.KindDenied, "changing an identity provider takes administer on /**")
	}
	return nil
}

// Check validates a provider, and ends the sessions that a change may take access from.
func (s *SSO) Check(ctx context.Context, p *controller.Proposal) error {
	if err := s.checkAuthor(p); err != nil {
		return err
	}
	if p.Op == controller.OpRemove || p.At != nil && revokes(p) {
		name := auth.ProviderName(p.At)
		later := context.WithoutCancel(ctx)
		p.Done = func() {
			if err := s.cfg.Auth.External.EndSessions(later, name); err != nil {
				s.log.Error("sessions of a provider's users were not all ended", "provider", name, "error", err)
			}
			if p.Op == controller.OpRemove && isOfTenant(p.At) {
				s.removeUsersOfRemoved(later)
			}
		}
	}
	if p.Op == controller.OpRemove {
		return nil
	}

	checkKind := checkOIDC
	if p.Schema.Kind == kindLDAP {
		checkKind = checkLDAP
	}
	if err := checkKind(p); err != nil {
		return err
	}
	return checkShared(p)
}

// accessSettings lists the settings of each kind that decide who may sign in, besides groups and enabled.
var accessSettings = map[string][]string{
	kindOIDC:             {settingIssuer, settingClientID, settingGroupsClaim},
	isolation.KindSignOn: {settingIssuer, settingClientID, settingGroupsClaim},
	kindLDAP:             {settingURL, settingBaseDN, settingUserFilter, settingGroupFilter, settingAllUIDs, settingTOTPExempt},
}

// revokes reports whether a change may take access away from someone who is signed in.
func revokes(p *controller.Proposal) bool {
	changed := func(name string) bool { return !p.After(name).Equal(p.At.SettingNamed(name)) }
	before, _ := mappingsOf(p.At.SettingNamed(settingGroups))
	after, _ := mappingsOf(p.After(settingGroups))
	return !p.After(settingEnabled).Bool() || slices.ContainsFunc(accessSettings[p.At.Schema.Kind], changed) ||
		slices.ContainsFunc(before, func(m mapping) bool { return !slices.Contains(after, m) })
}

func checkOIDC(p *controller.Proposal) error {
	for _, name := range []string{settingIssuer, settingRedirect} {
		text := p.After(name).Text()
		if name == settingRedirect && p.Schema.Kind == isolation.KindSignOn {
			var err error
			if text, err = checkTenantRedirect(p); err != nil {
				return err
			}
		}
		u, err := url.Parse(text)
		isBare := err == nil && u.User == nil && !strings.ContainsAny(text, "?# ")
		if !isBare || !isSecureURL(u) {
			return invalid.Setting(name, "", "expected an https:// URL without a query or fragment; http:// is for loopback addresses only")
		}
	}
	if !slices.Contains(offlineChoices, p.After(settingOffline).Text()) {
		return invalid.Setting(settingOffline, "", "expected consent, silent or none")
	}
	if strings.Contains(p.After(settingIssuer).Text(), "/.well-known/") {
		return invalid.Setting(settingIssuer, "", "leave out /.well-known/openid-configuration")
	}
	for _, name := range []string{settingClientID, settingGroupsClaim} {
		if p.After(name).Text() == "" {
			return invalid.Setting(name, "", "it must not be empty")
		}
	}
	for _, name := range []string{settingClientID, settingSecret} {
		if text := p.After(name).Text(); text != strings.TrimSpace(text) {
			return invalid.Setting(name, "", "it begins or ends with a space or a line break")
		}
	}
	return nil
}

func checkShared(p *controller.Proposal) error {
	if d := p.After(settingLifetime).Duration(); d < time.Minute || d > auth.SessionLifetime {
		return invalid.Setting(settingLifetime, "", "a session lasts 1m to 168h, not %s", d)
	}
	if _, err := capool.Parse(settingCA, p.After(settingCA).Text()); err != nil {
		return err
	}
	mappings, err := mappingsOf(p.After(settingGroups))
	if _, given := p.Given(settingGroups); given { // a role that was removed later must not block other changes
		for i, m := range mappings {
			switch ofTenant := p.Schema.Kind == isolation.KindSignOn; {
			case ofTenant && !slices.Contains(auth.TenantRoles, m.role):
				return invalid.Setting(settingGroups, "", "row %d: the right is view, operate or administer, not %q", i+1, m.role)
			case !ofTenant && !hasRole(p.Tree, m.role):
				return invalid.Setting(settingGroups, "", "row %d: there is no role %q below %s", i+1, m.role, controller.RolesPath)
			}
		}
	}
	return err
}

// isSecureURL reports whether nobody on the network can read what is sent to a URL.
func isSecureURL(u *url.URL) bool {
	address, _ := netip.ParseAddr(u.Hostname())
	encrypted := u.Scheme == "https" && u.Hostname() != ""
	local := u.Scheme == "http" && (address.IsLoopback() || u.Hostname() == "localhost")
	return encrypted || local
}

type mapping struct{ group, role string }

func mappingsOf(v model.Value) (mappings []mapping, err error) {
	table := v.Table()
	if table == nil || len(table.Rows) == 0 {
		return nil, nil
	}
	column := func(name string) int {
		return slices.IndexFunc(table.Columns, func(c model.Column) bool { return c.Name == name && c.Type == model.TypeString })
	}
	group, role := column("group"), max(column("role"), column("right"))
	if group < 0 || role < 0 || len(table.Columns) != 2 {
		return nil, invalid.Setting(settingGroups, "", "expected a table with the text columns group and role, or for a tenant group and right")
	}
	for i, row := range table.Rows {
		m := mapping{strings.TrimSpace(row[group].Text()), strings.TrimSpace(row[role].Text())}
		if m.group == "" {
			return nil, invalid.Setting(settingGroups, "", "row %d has no group", i+1)
		}
		mappings = append(mappings, m)
	}
	return mappings, nil
}

func hasRole(view controller.View, name string) bool {
	path, err := controller.RolesPath.Child(name)
	if err != nil {
		return false
	}
	role, there := view.Lookup(path)
	return there && controller.Own(&role) && role.Schema.Kind == controller.KindRole
}

// rolesFor returns the existing roles that a provider maps some groups to, in the mapping's order.
func rolesFor(view controller.View, provider *tree.Context, groups []string) (roles []string) {
	mappings, _ := mappingsOf(provider.SettingNamed(settingGroups)) // checked when it was set
	if isOfTenant(provider) {
		return tenantRolesFor(mappings, groups)
	}
	for _, m := range mappings {
		if slices.Contains(groups, m.group) && hasRole(view, m.role) && !slices.Contains(roles, m.role) {
			roles = append(roles, m.role)
		}
	}
	return roles
}

// Call runs test, the only function.
func (s *SSO) Call(ctx context.Context, provider *tree.Context, _ string, arguments []model.Argument, _ access.Principal) ([]model.Argument, error) {
	if provider.Schema.Kind == kindLDAP {
		results, err := s.testDirectory(ctx, provider, controller.ArgumentsOf(arguments).Text("user", ""))
		if err == nil {
			controller.Signal(s.wake) // clears the alert now
		}
		if errors.Is(err, errNoUser) {
			return nil, model.Errorf(model.KindInvalid, "%w", err)
		}
		if err != nil {
			return nil, model.Errorf(model.KindUnavailable, "the directory cannot be read: %.1000s", err.Error())
		}
		return results, nil
	}

	c, err := s.discover(ctx, provider)
	if err != nil {
		return nil, model.Errorf(model.KindUnavailable, "the provider's configuration cannot be read: %.300s", err.Error())
	}
	return []model.Argument{{Name: "authorization_endpoint", Value: model.String(c.oauth.Endpoint.AuthURL)}}, nil
}
