package server

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"
)

type claimSet = map[string]any

// scriptedProvider says whatever a test wants. The console's stories sign in at a real provider.
type scriptedProvider struct {
	*signInNode
	server *httptest.Server
	key    *ecdsa.PrivateKey
	grants sync.Map // *scriptedGrant by code, which is the access token too
}

type scriptedGrant struct {
	challenge    string
	id, userInfo claimSet
	key          *ecdsa.PrivateKey
	response     url.Values
}

const providerPath = "/system/sso/corp"

func groupTable(pairs ...string) model.Value {
	table := &model.Table{Columns: []model.Column{{Name: "group", Type: model.TypeString}, {Name: "role", Type: model.TypeString}}}
	for i := 0; i < len(pairs); i += 2 {
		table.Rows = append(table.Rows, []model.Value{model.String(pairs[i]), model.String(pairs[i+1])})
	}
	return model.TableValue(table)
}

func startScriptedProvider(t *testing.T) *scriptedProvider {
	p := &scriptedProvider{signInNode: startSignInNode(t, nil)}
	p.key, _ = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	p.server = httptest.NewTLSServer(http.HandlerFunc(p.serve))
	t.Cleanup(p.server.Close)
	for _, role := range []string{"operators", "viewers"} {
		p.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/roles/" + role), Kind: controller.KindRole})
	}
	p.must(router.Request{Op: controller.OpCreate, Path: model.MustPath(providerPath), Kind: "oidc", Arguments: []model.Argument{
		textArgument("issuer", p.server.URL), textArgument("client_id", "banyan"), textArgument("client_secret", "s3cret"),
		textArgument("redirect_url", p.url()+"/"), {Name: "groups", Value: groupTable("ops", "operators", "staff", "viewers")},
		textArgument("ca", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.server.Certificate().Raw}))),
	}})
	return p
}

func (p *scriptedProvider) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	out, issuer := json.NewEncoder(w), "https://"+r.Host
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		_ = out.Encode(claimSet{
			"issuer": issuer, "authorization_endpoint": issuer + "/auth", "token_endpoint": issuer + "/token", "jwks_uri": issuer + "/keys",
			"userinfo_endpoint": issuer + "/me", "id_token_signing_alg_values_supported": []string{"ES256"},
		})
	case "/keys":
		_ = out.Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: p.key.Public(), Algorithm: "ES256"}}})
	case "/me":
		g, _ := p.grants.Load(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		if g.(*scriptedGrant).userInfo == nil {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_ = out.Encode(g.(*scriptedGrant).userInfo)
	case "/token":
		found, _ := p.grants.Load(r.FormValue("code"))
		g, known := found.(*scriptedGrant)
		if _, secret, _ := r.BasicAuth(); !known || secret != "s3cret" || oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) != g.challenge {
			http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
			return
		}
		payload, _ := json.Marshal(g.id)
		signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: g.key}, nil)
		signed, _ := signer.Sign(payload)
		token, _ := signed.CompactSerialize()
		_ = out.Encode(claimSet{"access_token": r.FormValue("code"), "token_type": "Bearer", "id_token": token})
	}
}

// signIn goes through the flow as a person with some claims, after change has had its way with it.
func (p *scriptedProvider) signIn(person claimSet, change func(*scriptedGrant)) (token string, err error) {
	p.t.Helper()
	p.ahead.Add(int64(time.Second)) // stays within the rate limits
	service := apiv1connect.NewSsoServiceClient(p.client, p.url())
	begun, err := service.BeginSso(p.t.Context(), &apiv1.BeginSsoRequest{Provider: "corp"})
	if err != nil {
		return "", err
	}
	at, _ := url.Parse(begun.GetUrl())
	q, code := at.Query(), rand.Text()
	g := &scriptedGrant{
		challenge: q.Get("code_challenge"), key: p.key, response: url.Values{"code": {code}, "state": {q.Get("state")}},
		id:       claimSet{"iss": p.server.URL, "aud": "banyan", "nonce": q.Get("nonce"), "exp": p.now().Add(time.Hour).Unix()},
		userInfo: claimSet{"sub": person["sub"]},
	}
	maps.Copy(g.id, person)
	if change != nil {
		change(g)
	}
	p.grants.Store(code, g)
	session, err := service.FinishSso(p.t.Context(), &apiv1.FinishSsoRequest{Flow: begun.GetFlow(), Response: g.response.Encode()})
	return session.GetToken(), err
}

func (p *scriptedProvider) expectUser(person claimSet, change func(*scriptedGrant), name, roles string) (token string) {
	p.t.Helper()
	token, err := p.signIn(person, change)
	if err != nil || p.nameOf(token) != name || p.rolesOf(name) != roles {
		p.t.Fatalf("%v became %q with roles %q, want %s with %s: %v", person, p.nameOf(token), p.rolesOf(name), name, roles, err)
	}
	return token
}

func (p *scriptedProvider) rolesOf(name string) string {
	user, there := auth.EnabledUser(p.Tree(), name)
	if !there {
		return "no such user"
	}
	return user.SettingNamed(auth.SettingRoles).Text()
}

func claimsOf(subject, name string, groups ...string) claimSet {
	return claimSet{"sub": subject, "preferred_username": name, "groups": append([]string{}, groups...)}
}

func TestSSOMapsGroupsAndNeverTakesOverAUser(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := startScriptedProvider(t)
	first := p.expectUser(claimsOf("1", "Alice@example.org", "staff", "other", "ops"), nil, "alice_example.org", "operators,viewers")
	p.expectUser(claimsOf("1", "renamed", "staff"), nil, "alice_example.org", "viewers")
	p.expectUser(claimsOf("2", "alice@example.org", "ops"), nil, "alice_example.org.corp", "operators")
	p.expectUser(claimsOf("3", AdminName, "staff"), nil, "admin.corp", "viewers")
	p.expectUser(claimsOf("4", "../..", "staff"), nil, "user", "viewers")
	p.expectUser(claimSet{"sub": "5"}, func(g *scriptedGrant) { g.userInfo = claimSet{"sub": "5", "email": "eve", "groups": "ops"} }, "eve", "operators")

	if _, err := p.signIn(claimsOf("6", "guest", "Ops"), nil); err == nil || p.rolesOf("guest") != "no such user" {
		t.Errorf("without a mapped group: %v", err)
	}
	if _, err := p.signIn(claimsOf("1", "alice"), nil); err == nil || p.nameOf(first) != "" || p.textAt("/users/alice_example.org:roles") != "" {
		t.Errorf("leaving all groups ends the sessions and takes the roles: %v", err)
	}
	if _, err := p.execute(p.admin(), setRequest("/users/eve", auth.SettingPassword, model.String("correct horse"))); model.KindOf(err) != model.KindInvalid {
		t.Errorf("a password for a provider's user: %v", err)
	}
	p.must(setRequest("/users/eve", auth.SettingEnabled, model.Bool(false)))
	if _, err := p.signIn(claimsOf("5", "eve2", "ops"), nil); err == nil || !strings.Contains(err.Error(), "disabled") {
		t.Errorf("a disabled user: %v", err)
	}
	p.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/users/eve")})
	p.user("eve")
	p.expectUser(claimsOf("5", "eve", "ops"), nil, "eve.corp", "operators")

	p.restart()
	p.must(setRequest(providerPath, "groups_claim", model.String("realm.roles")))
	nested := claimSet{"sub": "3", "realm": claimSet{"roles": []string{"ops"}}}
	token := p.expectUser(nested, nil, "admin.corp", "operators")
	p.must(setRequest(providerPath, "groups", groupTable("ops", "operators")))
	if p.nameOf(token) != "" {
		t.Error("a session outlived the removal of a mapping")
	}
	p.must(setRequest(providerPath, "session_lifetime", model.Duration(time.Minute)))
	token = p.expectUser(nested, nil, "admin.corp", "operators")
	p.ahead.Add(int64(time.Minute))
	if p.nameOf(token) != "" {
		t.Error("a session outlived session_lifetime")
	}
	p.must(setRequest(providerPath, "session_lifetime", model.Duration(time.Hour)))
	token = p.expectUser(nested, nil, "admin.corp", "operators")
	p.must(setRequest(providerPath, "enabled", model.Bool(false)))
	if _, err := p.signIn(nested, nil); err == nil || p.nameOf(token) != "" || p.nameOf(p.token) != AdminName {
		t.Errorf("disabling a provider ends its users' sessions only: %v", err)
	}
}

func TestSSORefusesWhatDoesNotMatch(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := startScriptedProvider(t)
	otherKey, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	for cause, change := range map[string]func(*scriptedGrant){
		"belongs to another sign-in": func(g *scriptedGrant) { g.response.Set("state", "other") },
		"another identity provider":  func(g *scriptedGrant) { g.response.Set("iss", "https://other.test") },
		"refused: access_denied":     func(g *scriptedGrant) { g.response.Set("error", "access_denied") },
		"this sign-in has expired":   func(*scriptedGrant) { p.ahead.Add(int64(10 * time.Minute)) },
		"invalid_grant":              func(g *scriptedGrant) { g.challenge = "of another flow" },
		"nonce of another":           func(g *scriptedGrant) { delete(g.id, "nonce") },
		"expected audience":          func(g *scriptedGrant) { g.id["aud"] = "other" },
		"issued to another client":   func(g *scriptedGrant) { g.id["aud"], g.id["azp"] = []string{"banyan", "other"}, "other" },
		"different provider":         func(g *scriptedGrant) { g.id["iss"] = "https://other.test" },
		"token is expired":           func(g *scriptedGrant) { g.id["exp"] = 1 },
		"failed to verify signature": func(g *scriptedGrant) { g.key = otherKey },
		"has no subject":             func(g *scriptedGrant) { delete(g.id, "sub") },
		"about another subject":      func(g *scriptedGrant) { g.id["groups"], g.userInfo = nil, claimsOf("2", "bob", "ops") },
		"provider left out the group": func(g *scriptedGrant) {
			g.id["groups"], g.id["_claim_names"], g.id["_claim_sources"] = nil, claimSet{"groups": "a"}, claimSet{"a": claimSet{}}
		},
	} {
		p.ahead.Add(int64(time.Minute)) // the audit log limits the rate of refusals
		_, err := p.signIn(claimsOf("1", "alice", "ops"), change)
		if rows := strings.Join(p.audited(0), "\n"); err == nil || !strings.Contains(rows, cause) || p.rolesOf("alice") != "no such user" {
			t.Errorf("%s: %v; the audit log has\n%s", cause, err, rows)
		}
	}
	p.expectUser(claimsOf("1", "alice", "ops"), nil, "alice", "operators")
	(&tab{running: p.running}).expect(http.StatusUnauthorized, "POST", "/console/session", `{"flow":"corp/AAAA","response":"code=x&state="}`)
}

func TestSSOSettings(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := startScriptedProvider(t)
	for _, bad := range []model.Argument{
		textArgument("issuer", "http://id.test"), textArgument("issuer", "id.test"), textArgument("issuer", "https://id.test/.well-known/openid-configuration"),
		textArgument("redirect_url", "https://banyan.test/#/alerts"), textArgument("client_id", ""), textArgument("client_secret", "s3cret\n"),
		textArgument("ca", "ca.pem"), {Name: "session_lifetime", Value: model.Duration(0)},
		{Name: "groups", Value: groupTable("ops", "missing")}, {Name: "groups", Value: groupTable("", "viewers")},
	} {
		if _, err := p.execute(p.admin(), setRequest(providerPath, bad.Name, bad.Value)); model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), bad.Name) {
			t.Errorf("%v: %v", bad, err)
		}
	}
	partial := p.user("partial", rule("/system/**", model.RightAdminister))
	for _, q := range []router.Request{setRequest(providerPath, "client_id", model.String("x")), {Op: controller.OpRemove, Path: model.MustPath(providerPath)}} {
		if _, err := p.execute(partial, q); model.KindOf(err) != model.KindDenied {
			t.Errorf("%s by someone who may not administer everything: %v", q.Op, err)
		}
	}
	test := router.Request{Op: controller.OpCall, Path: model.MustPath(providerPath), Name: "test"}
	p.must(test)
	p.must(setRequest(providerPath, "issuer", model.String(p.server.URL+"/")))
	if _, err := p.execute(p.admin(), test); !strings.Contains(fmt.Sprint(err), "did not match") {
		t.Errorf("testing a wrong issuer: %v", err)
	}
	if _, err := p.signIn(nil, nil); err == nil || strings.Contains(err.Error(), p.server.URL) {
		t.Errorf("an unauthenticated client is told: %v", err)
	}
}
