package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"banyan/internal/invalid"
	"banyan/internal/net/httpclient"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// microsoftScope asks for the permissions that an application has been granted in Exchange Online.
const microsoftScope = "https://outlook.office365.com/.default"

// tokens gets the access tokens for XOAUTH2: with a refresh token (RFC 6749, section 6) if there is
// one, or else with the client's credentials (section 4.4).
type tokens struct {
	config oauth2.Config
	client *http.Client

	mu    sync.Mutex // guards token
	token oauth2.Token
}

// newTokens returns nil for a channel that does not use OAuth.
func newTokens(get Settings, config *tls.Config) (*tokens, error) {
	const example = "https://login.microsoftonline.com/TENANT/oauth2/v2.0/token or https://oauth2.googleapis.com/token"
	address := get(SettingOAuthURL).Text()
	client := get(SettingOAuthClient).Text()
	secret := get(SettingOAuthSecret).Text()
	refresh := get(SettingOAuthRefresh).Text()
	if address+client+secret+refresh == "" {
		return nil, nil
	}
	parsed, err := parseURL(SettingOAuthURL, address, example)
	switch {
	case err != nil:
		return nil, err
	case parsed.Scheme != "https" || parsed.User != nil:
		return nil, invalid.Setting(SettingOAuthURL, "write it like "+example, "expected https:// and no credentials")
	case client == "":
		return nil, invalid.Setting(SettingOAuthClient, "set it to the ID of the registered application", "OAuth needs a client ID")
	case secret == "" && refresh == "":
		return nil, invalid.Setting(SettingOAuthSecret, "set it, and for Gmail oauth_refresh_token too", "OAuth needs a client secret or a refresh token")
	case get(SettingUsername).Text() == "":
		return nil, invalid.Setting(SettingUsername, "set it to the address of the mailbox that sends", "OAuth needs a user")
	}
	return &tokens{
		config: oauth2.Config{
			ClientID: client, ClientSecret: secret, Scopes: strings.Fields(cmp.Or(get(SettingOAuthScope).Text(), microsoftScope)),
			Endpoint: oauth2.Endpoint{TokenURL: address, AuthStyle: oauth2.AuthStyleInParams},
		},
		client: httpclient.New(httpclient.Config{TLS: config}), token: oauth2.Token{RefreshToken: refresh},
	}, nil
}

// get returns an access token, and whether it has just been issued.
func (t *tokens) get(ctx context.Context) (token string, fresh bool, err error) {
	t.mu.Lock()
	known := t.token
	t.mu.Unlock()
	if known.Valid() {
		return known.AccessToken, false, nil
	}
	ctx = context.WithValue(ctx, oauth2.HTTPClient, t.client)
	source := t.config.TokenSource(ctx, &known)
	if c := &t.config; known.RefreshToken == "" {
		source = (&clientcredentials.Config{ClientID: c.ClientID, ClientSecret: c.ClientSecret, TokenURL: c.Endpoint.TokenURL, Scopes: c.Scopes, AuthStyle: c.Endpoint.AuthStyle}).TokenSource(ctx)
	}
	issued, err := source.Token()
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		code := refused.Response.StatusCode
		text := fmt.Sprintf("no OAuth token: HTTP %d %s %s", code, refused.ErrorCode, refused.ErrorDescription)
		return "", false, &Failure{Text: text, Permanent: !temporaryStatus(code)}
	} else if err != nil {
		return "", false, fmt.Errorf("no OAuth token: %w", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.token = *issued
	return issued.AccessToken, true, nil
}

// discard forgets an access token that the mail server has refused.
func (t *tokens) discard() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.token.AccessToken = ""
}
