package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/internal/net/egress"
	"banyan/internal/net/httpclient"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/tree"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

const (
	// providerTimeout bounds all requests of one step together. The caller is not authenticated yet,
	// and the listener closes such a connection after 10 s.
	providerTimeout  = 5 * time.Second
	maxResponseBytes = 1 << 20
	// rediscoverAfter is also how long a signing key that the provider has withdrawn stays trusted.
	rediscoverAfter = 10 * time.Minute
)

// client speaks to a provider with one revision of its settings.
type client struct {
	id       model.ContextID
	revision model.Revision
	expires  time.Time
	http     *http.Client
	provider *oidc.Provider
	oauth    oauth2.Config
	scopes   []string // that the provider supports

	mu     sync.Mutex      // guards online
	online map[string]bool // the sources whose sign-in with offline access was refused
}

// clientOf returns the cached client of a provider, or a new one. Nothing is fetched before the first
// sign-in, so a provider that is down does not affect the node's start or its local users.
func (s *SSO) clientOf(ctx context.Context, provider *tree.Context) (*client, error) {
	cached, _ := s.clients.Load(provider.Path)
	c, found := cached.(*client)
	sameSettings := found && c.id == provider.ID && c.revision == provider.Version
	if sameSettings && s.cfg.Now().Before(c.expires) {
		return c, nil
	}
	c, err := s.discover(ctx, provider)
	if err == nil {
		s.clients.Store(provider.Path, c)
	}
	return c, err
}

func (s *SSO) discover(ctx context.Context, provider *tree.Context) (*client, error) {
	text := func(name string) string { return provider.SettingNamed(name).Text() }
	secret, err := s.cfg.Store.Secret(ctx, provider.ID, settingSecret)
	if err != nil {
		return nil, err
	}
	c := &client{id: provider.ID, revision: provider.Version, expires: s.cfg.Now().Add(rediscoverAfter), online: map[string]bool{}}
	if c.http, err = s.httpClient(provider); err != nil {
		return nil, err
	}
	if c.provider, err = oidc.NewProvider(oidc.ClientContext(ctx, c.http), text(settingIssuer)); err != nil {
		return nil, err
	}
	c.oauth = oauth2.Config{
		ClientID: text(settingClientID), ClientSecret: secret.Text(), RedirectURL: text(settingRedirect),
		Endpoint: c.provider.Endpoint(), Scopes: []string{oidc.ScopeOpenID},
	}
	for scope := range strings.FieldsSeq(strings.ReplaceAll(text(settingScopes), ",", " ")) {
		if !slices.Contains(c.oauth.Scopes, scope) {
			c.oauth.Scopes = append(c.oauth.Scopes, scope)
		}
	}
	// The console navigates to this URL.
	if u, err := url.Parse(c.oauth.Endpoint.AuthURL); err != nil || !isSecureURL(u) {
		return nil, errors.New("authorization_endpoint is not an https:// URL")
	}
	var supported struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
		Scopes  []string `json:"scopes_supported"`
	}
	if err := c.provider.Claims(&supported); err != nil {
		return nil, err
	}
	c.scopes = supported.Scopes
	// The library's own detection would send a code twice, and report only the second failure.
	c.oauth.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
	if secret.Text() == "" || len(supported.Methods) > 0 && !slices.Contains(supported.Methods, "client_secret_basic") {
		c.oauth.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return c, nil
}

// httpClient returns a client that follows no redirect. That of a tenant's provider checks each request
// against the tenant's present allow-list, whatever context the library gives it.
func (s *SSO) httpClient(provider *tree.Context) (*http.Client, error) {
	config, err := httpclient.TLS{CA: provider.SettingNamed(settingCA).Text()}.Config()
	if err != nil {
		return nil, err
	}
	cfg := httpclient.Config{TLS: config, Timeout: providerTimeout}
	if path := provider.Path; isOfTenant(provider) {
		cfg.Proxy = httpclient.Direct
		cfg.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			return egress.Dial(egress.With(ctx, isolation.EgressSparingNodes(s.cfg.Tree, path, s.cfg.Members()...)), network, address)
		}
	}
	client := httpclient.New(cfg)
	client.Transport = guardedTransport{client.Transport}
	return client, nil
}

// guardedTransport refuses unencrypted endpoints, and limits the size of responses.
type guardedTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (g guardedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !isSecureURL(r.URL) {
		return nil, errors.New("the endpoint is not an https:// URL")
	}
	response, err := g.next.RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	}
	return response, err
}

// redeem exchanges a code, and returns the verified claims. If the ID token lacks the groups or the
// name, it also reads the UserInfo endpoint, where many providers keep them.
func (c *client) redeem(ctx context.Context, code string, f *flow, now func() time.Time, groupsClaim, nameClaim string) (*person, error) {
	ctx = oidc.ClientContext(ctx, c.http)
	tokens, err := c.oauth.Exchange(ctx, code, oauth2.VerifierOption(f.Verifier))
	if err != nil {
		return nil, fmt.Errorf("exchanging the code: %w", err)
	}
	id, all, err := c.verify(ctx, tokens, now)
	if err != nil {
		return nil, err
	}
	if id.Nonce != f.Nonce {
		return nil, errors.New("the ID token has the nonce of another sign-in")
	}

	user := &person{token: all, refreshToken: tokens.RefreshToken}
	if all.isComplete(groupsClaim) && all.find(nameClaim) != nil {
		return user, nil
	}
	user.userInfo, err = c.userInfo(ctx, tokens, id.Subject)
	onlyNameMissing := all.isComplete(groupsClaim) && !errors.Is(err, errOtherSubject) // and the name has fallbacks
	if err != nil && !onlyNameMissing {
		return nil, fmt.Errorf("reading UserInfo for the claim %s: %w", groupsClaim, err)
	}
	return user, nil
}

// verify returns the ID token that came with an access token, and its claims.
func (c *client) verify(ctx context.Context, tokens *oauth2.Token, now func() time.Time) (id *oidc.IDToken, all claims, err error) {
	raw, _ := tokens.Extra("id_token").(string)
	id, err = c.provider.Verifier(&oidc.Config{ClientID: c.oauth.ClientID, Now: now}).Verify(ctx, raw)
	if err == nil {
		err = id.Claims(&all)
	}
	switch {
	case err != nil:
		return nil, nil, fmt.Errorf("verifying the ID token: %w", err)
	case cmp.Or(all.text("azp"), c.oauth.ClientID) != c.oauth.ClientID:
		return nil, nil, errors.New("the ID token was issued to another client")
	case id.Subject == "" || len(id.Subject) > 255 || all.text("sub") != id.Subject:
		return nil, nil, errors.New("the ID token has no subject of 1 to 255 bytes")
	}
	return id, all, nil
}

var errOtherSubject = errors.New("the answer is about another subject")

// userInfo returns the claims of the UserInfo endpoint, or none if the provider has no such endpoint.
func (c *client) userInfo(ctx context.Context, tokens *oauth2.Token, subject string) (more claims, err error) {
	if c.provider.UserInfoEndpoint() == "" {
		return nil, nil
	}
	info, err := c.provider.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err != nil {
		return nil, err
	}
	if info.Subject != subject {
		return nil, errOtherSubject
	}
	err = info.Claims(&more)
	return more, err
}
