package signin

import (
	"context"
	"errors"
	"slices"
	"strings"

	"banyan/internal/net/connlimit"
	"banyan/server/internal/core/auth"
	"banyan/tree"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// Values of the setting offline_access.
const (
	offlineConsent = "consent"
	offlineSilent  = "silent"
	offlineNone    = "none"
)

var offlineChoices = []string{offlineConsent, offlineSilent, offlineNone}

const (
	googleIssuer = "https://accounts.google.com"
	entraIssuers = "https://login.microsoftonline.com/"

	maxOnlineSources = 1000
)

var errProviderRefused = errors.New("the identity provider refused")

// offlineOptions returns the parameters with which a sign-in asks for a refresh token that outlasts the
// user's session at the provider. There are none if the provider offers no such token.
func (c *client) offlineOptions(provider *tree.Context, address string) (options []oauth2.AuthCodeOption) {
	c.mu.Lock()
	wasRefused := c.online[connlimit.SourceOf(address)]
	c.mu.Unlock()

	mode, issuer := provider.SettingNamed(settingOffline).Text(), issuerOf(provider)
	switch {
	case mode == offlineNone, wasRefused:
		return nil
	case issuer == googleIssuer: // it has a parameter in place of the scope
		options = append(options, oauth2.AccessTypeOffline)
	case slices.Contains(c.oauth.Scopes, oidc.ScopeOfflineAccess):
		options = append(options, oauth2.SetAuthURLParam("scope", strings.Join(c.oauth.Scopes, " ")))
	case slices.Contains(c.scopes, oidc.ScopeOfflineAccess):
		options = append(options, oauth2.SetAuthURLParam("scope", strings.Join(c.oauth.Scopes, " ")+" "+oidc.ScopeOfflineAccess))
	default:
		return nil
	}

	// OpenID Connect Core, section 11, demands the prompt. Entra ID does not, and its users may not be allowed to consent.
	if mode == offlineConsent && !strings.HasPrefix(issuer, entraIssuers) {
		options = append(options, oauth2.ApprovalForce)
	}
	return options
}

// noteRefusal lets the next sign-ins from the caller's address do without a refresh token, until the
// provider is discovered again. A provider may offer offline access, and refuse it to this client or user.
func (s *SSO) noteRefusal(ctx context.Context, provider *tree.Context, f *flow, err error) {
	_, atExchange := errors.AsType[*oauth2.RetrieveError](err)
	refused := atExchange || errors.Is(err, errProviderRefused)
	cached, _ := s.clients.Load(provider.Path)
	c, found := cached.(*client)
	if !refused || !found || !f.Offline {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.online) < maxOnlineSources {
		c.online[connlimit.SourceOf(auth.CallerOf(ctx).Address)] = true
	}
}
