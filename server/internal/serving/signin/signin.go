// Package signin signs users in through OpenID Connect providers, with the authorization code flow and
// PKCE, and through LDAP directories. It verifies who someone is and maps their groups to roles;
// package auth owns the lockout, and the users and sessions that result.
//
// The node stores nothing for a sign-in that is under way. The client that began it holds its state,
// nonce and PKCE verifier in encrypted form. So unauthenticated clients cannot fill the node's
// memory, a sign-in survives a change of leader, and a code is useless to any other client.
package signin

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"

	"connectrpc.com/connect"
	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/hashicorp/go-hclog"
	"golang.org/x/oauth2"
)

const (
	flowLifetime = 10 * time.Minute
	flowPurpose  = "sso-flow" // no setting has this name, so no stored secret opens as a flow
	// terminalPrefix in the state tells the console to display the response instead of using it.
	terminalPrefix = "cli."
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Auth   *auth.Auth
	Audit  *audit.Log
	Sealer *pki.Sealer
	// Members returns where the members of the node's cluster listen, as HOST:PORT.
	Members func() []string
}

// SSO is the controller of providers, and the service that signs users in through them.
type SSO struct {
	controller.Passive
	cfg     Config
	log     hclog.Logger
	clients sync.Map      // *client by the provider's path
	wake    chan struct{} // capacity 1; triggers an immediate check of the directories
}

var _ apiv1connect.SsoServiceHandler = (*SSO)(nil)

// New makes the module, and registers its LDAP directories with package auth.
func New(cfg Config) *SSO {
	s := &SSO{cfg: cfg, log: cfg.Log.Named("sso"), wake: make(chan struct{}, 1)}
	cfg.Auth.External.UseDirectories(s)
	return s
}

// Module registers the kinds and the service with a node.
func (s *SSO) Module() controller.Module {
	public := access.Requirement{Who: access.Public}
	kind := controller.Kind{Controller: s, Folder: folder, Whole: true}
	return controller.Module{
		Name: "sso",
		Kinds: []controller.Declaration{
			{Schema: schema, Kind: kind}, {Schema: ldapSchema, Kind: kind}, {Schema: tenantSchema, Kind: controller.Kind{Controller: s, Whole: true}},
		},
		Observe: s.observe,
		Tasks: []controller.Task{
			{Name: "directories", Run: s.monitor},
			{Name: "providers", Run: func(ctx context.Context) error { return s.monitorProviders(ctx, s.ownProviders) }},
			// A tenant's slow provider must not delay the review of the node's own.
			{Name: "providers of tenants", Run: func(ctx context.Context) error { return s.monitorProviders(ctx, s.tenantProviders) }},
		},
		Services: []controller.Service{{
			Name: apiv1connect.SsoServiceName,
			Methods: access.Methods{
				apiv1connect.SsoServiceListSsoProvidersProcedure: public, apiv1connect.SsoServiceBeginSsoProcedure: public,
				apiv1connect.SsoServiceFinishSsoProcedure: public,
			},
			Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
				return apiv1connect.NewSsoServiceHandler(s, options...)
			},
		}},
	}
}

// flow is a sign-in that is under way.
type flow struct {
	State, Nonce, Verifier string
	Issuer                 string
	Expires                time.Time
	Offline                bool // a refresh token was asked for
}

func (s *SSO) enabled(kind string) (providers []tree.Context) {
	for _, c := range controller.DirectlyBelow(s.cfg.Tree, folder) {
		if c.Schema.Kind == kind && c.SettingNamed(settingEnabled).Bool() {
			providers = append(providers, c)
		}
	}
	return providers
}

// named returns the provider or the directory with a name that auth.ProviderName gives.
func (s *SSO) named(name string) (tree.Context, bool) {
	if tenant, ofTenant := strings.CutPrefix(name, auth.TenantPrefix); ofTenant {
		return s.signOnOf(tenant)
	}
	path, err := folder.Child(name)
	c, exists := s.cfg.Tree.Lookup(path)
	return c, err == nil && exists && (c.Schema.Kind == kindOIDC || c.Schema.Kind == kindLDAP)
}

func (s *SSO) provider(name string) (*tree.Context, error) {
	if c, exists := s.named(name); exists && c.Schema.Kind != kindLDAP && c.SettingNamed(settingEnabled).Bool() {
		return &c, nil
	}
	return nil, model.Errorf(model.KindNotFound, "this node has no identity provider %.64q", name)
}

// ListSsoProviders returns what the sign-in page offers. It names no tenant.
func (s *SSO) ListSsoProviders(context.Context, *apiv1.ListSsoProvidersRequest) (*apiv1.ListSsoProvidersResponse, error) {
	out := &apiv1.ListSsoProvidersResponse{}
	for _, c := range s.enabled(kindOIDC) {
		out.Providers = append(out.Providers, &apiv1.SsoProvider{
			Name: c.Path.Base(), Label: cmp.Or(c.Label, c.Path.Base()), RedirectUrl: c.SettingNamed(settingRedirect).Text(),
		})
	}
	return out, nil
}

// BeginSso returns where the user signs in, and the flow that FinishSso needs.
func (s *SSO) BeginSso(ctx context.Context, q *apiv1.BeginSsoRequest) (*apiv1.BeginSsoResponse, error) {
	provider, err := s.provider(q.GetProvider())
	if err != nil {
		return nil, err
	}
	c, err := s.clientOf(ctx, provider)
	if err != nil {
		s.auditRefusal(ctx, provider, "", err)
		return nil, publicError(model.KindUnavailable, "the identity provider cannot be reached")
	}
	f := flow{
		State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(),
		Issuer: provider.SettingNamed(settingIssuer).Text(), Expires: s.cfg.Reached().Add(flowLifetime),
	}
	if q.GetTerminal() {
		f.State = terminalPrefix + f.State
	}
	offline := c.offlineOptions(provider, auth.CallerOf(ctx).Address)
	f.Offline = len(offline) > 0
	options := slices.Concat(offline, []oauth2.AuthCodeOption{oidc.Nonce(f.Nonce), oauth2.S256ChallengeOption(f.Verifier)})

	plain, _ := json.Marshal(f) // plain fields
	return &apiv1.BeginSsoResponse{
		Url:  c.oauth.AuthCodeURL(f.State, options...),
		Flow: q.GetProvider() + "/" + base64.RawURLEncoding.EncodeToString(s.cfg.Sealer.Seal(plain, provider.ID, flowPurpose)),
	}, nil
}

// FinishSso verifies a provider's response and opens a session.
func (s *SSO) FinishSso(ctx context.Context, q *apiv1.FinishSsoRequest) (*apiv1.LoginResponse, error) {
	name, sealed, _ := strings.Cut(q.GetFlow(), "/")
	provider, err := s.provider(name)
	if err != nil {
		return nil, err
	}
	f, code, err := s.match(provider, sealed, q.GetResponse())
	if err != nil {
		s.noteRefusal(ctx, provider, f, err)
		s.auditRefusal(ctx, provider, "", err)
		return nil, &model.Error{Kind: model.KindUnauthenticated, Detail: err.Error(), Remedy: "sign in again"}
	}
	id, grounds, err := s.identify(ctx, provider, f, code)
	if err != nil {
		s.noteRefusal(ctx, provider, f, err)
		s.auditRefusal(ctx, provider, "", err)
		return nil, publicError(model.KindUnauthenticated, "the identity provider did not confirm the sign-in")
	}
	token, expires, err := s.cfg.Auth.External.SignIn(ctx, id, auth.CallerOf(ctx).Address)
	if err != nil {
		s.auditRefusal(ctx, provider, fmt.Sprintf("%.64q, subject %.64q, %s", id.Name, id.Subject, grounds), err)
		return nil, err
	}
	return &apiv1.LoginResponse{Token: token, Expires: expires.String()}, nil
}

// match returns the code of a response that belongs to the flow. Its errors may be shown to anyone.
func (s *SSO) match(provider *tree.Context, encoded, query string) (*flow, string, error) {
	f := &flow{}
	sealed, _ := base64.RawURLEncoding.DecodeString(encoded) // what is damaged does not open
	plain, err := s.cfg.Sealer.Open(sealed, provider.ID, flowPurpose)
	readable := err == nil && json.Unmarshal(plain, f) == nil
	if !readable || !s.cfg.Reached().Before(f.Expires) || f.Issuer != provider.SettingNamed(settingIssuer).Text() {
		return nil, "", errors.New("this sign-in has expired")
	}
	response, _ := url.ParseQuery(query) // other parameters may be malformed
	switch {
	case subtle.ConstantTimeCompare([]byte(response.Get("state")), []byte(f.State)) != 1:
		return nil, "", errors.New("the response is incomplete or belongs to another sign-in")
	case response.Get(tenantParameter) != tenantOf(provider), response.Has("iss") && response.Get("iss") != f.Issuer: // RFC 9207
		return nil, "", errors.New("the response comes from another identity provider")
	case response.Has("error") || response.Get("code") == "":
		return f, "", fmt.Errorf("%w: %.200s", errProviderRefused, cmp.Or(response.Get("error_description"), response.Get("error"), "no code"))
	}
	return f, response.Get("code"), nil
}

// identify returns who has signed in. grounds describes, for the audit log, what their roles are based on.
func (s *SSO) identify(ctx context.Context, provider *tree.Context, f *flow, code string) (id *auth.Identity, grounds string, err error) {
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
	defer cancel()
	c, err := s.clientOf(ctx, provider)
	if err != nil {
		return nil, "", err
	}
	groupsClaim := provider.SettingNamed(settingGroupsClaim).Text()
	nameClaim := provider.SettingNamed(settingNameClaim).Text()
	user, err := c.redeem(ctx, code, f, s.cfg.Now, groupsClaim, nameClaim)
	if err != nil {
		return nil, "", err
	}
	if user.withheld(groupsClaim) {
		return nil, "", errors.New("the provider left out the groups, as there are too many: have it send only those assigned to this client")
	}

	groups, grounds := user.source(groupsClaim).groups(groupsClaim)
	subject := user.token.text("sub")
	name := cmp.Or(user.source(nameClaim).userName(nameClaim), user.source("email").userName("email"), subject)
	if !f.Offline { // any other refresh token ends with the user's session at the provider
		user.refreshToken = ""
	}
	return &auth.Identity{
		RefreshToken: user.refreshToken, Provider: provider, Issuer: f.Issuer, Subject: subject, Name: name, Label: labelOf(user.source("name").text("name")),
		Roles: rolesFor(s.cfg.Tree, provider, groups), Lifetime: provider.SettingNamed(settingLifetime).Duration(),
	}, grounds, nil
}

// publicError is the error for an unauthenticated client. It omits the cause, which may name internal
// addresses.
func publicError(kind model.ErrorKind, detail string) error {
	return &model.Error{Kind: kind, Detail: detail, Remedy: "try again; an administrator finds the cause in the audit log"}
}

// auditRefusal writes a refused sign-in to the audit log, which limits floods of them.
func (s *SSO) auditRefusal(ctx context.Context, provider *tree.Context, what string, cause error) {
	s.cfg.Audit.Refused(ctx, store.Audit{
		Who: audit.Text(provider.Path.String()), From: audit.Text(auth.CallerOf(ctx).Address), Operation: "login", What: audit.Text(what),
		Outcome: audit.Text(audit.OutcomeRefused + ": " + cause.Error()),
	})
}
