package server

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/config"
)

var _ = inTenants("sign-on", tenantFeature{kinds: []string{"tenant-sign-on"}, plant: plantSignOn, try: trySignOn})

var _ = inTenants("sign-on-egress", tenantFeature{try: trySignOnEgress})

func signOnSettings(tenant, issuer string) []string {
	return []string{
		"issuer=" + issuer, "client_id=banyan", "client_secret=a secret: 100%+", "redirect_url=" + redirectURL + "?tenant=" + tenant,
		"groups=group,right\nstaff,view\nnoc,administer",
	}
}

func plantSignOn(c *cloud, victim tenant) []string {
	path := victim.own + "/sign-on"
	c.ok(victim.token, "create "+path+" tenant-sign-on", signOnSettings(strings.TrimPrefix(victim.own, "/tenants/"), "https://id.test/"+secretWord)...)
	return []string{path}
}

// loopbackAt returns the entries of an allow-list for the port of a URL on this host.
func loopbackAt(address string) string {
	parsed, _ := url.Parse(address)
	return "127.0.0.1:" + parsed.Port()
}

func trySignOn(t *testing.T, c *cloud) {
	const path = "/tenants/acme/sign-on"
	issuer, _ := startProvider(t, redirectURL+"?tenant=acme")
	acme, globex := c.addTenant("acme", "max_users=4", "allow="+loopbackAt(issuer)), c.addTenant("globex", "allow="+loopbackAt(issuer))
	c.ok(c.token, "create /users/acme.support user")
	c.refuses("view, operate or administer", acme.token, "create "+path+" tenant-sign-on", append(signOnSettings("acme", issuer), "groups=group,right\nnoc,configure")...)
	c.refuses("?tenant=acme", acme.token, "create "+path+" tenant-sign-on", signOnSettings("globex", issuer)...)
	c.refuses("sign-on", acme.token, "create "+acme.home+"/devices/x tenant-sign-on", signOnSettings("acme", issuer)...)
	c.ok(acme.token, "create "+path+" tenant-sign-on", signOnSettings("acme", issuer)...)
	c.ok(acme.token, "call "+path+":test")

	service := apiv1connect.NewSsoServiceClient(c.client, c.url())
	if listed, err := service.ListSsoProviders(t.Context(), &apiv1.ListSsoProvidersRequest{}); err != nil || len(listed.GetProviders()) > 0 {
		t.Errorf("the sign-in page lists %v: %v", listed, err)
	}
	expect := func(person, want string) string {
		t.Helper()
		token, err := signInAt(t, service, "tenant:acme", person)
		got := ""
		if err != nil {
			got = err.Error()
		} else {
			_, raw := c.post("/banyan.api.v1.SessionService/Who", token, "{}")
			got = string(raw)
		}
		if !strings.Contains(got, want) {
			t.Fatalf("%s: got %s, want %s\n%v", person, got, want, c.ok(c.token, "call /system:audit", "limit=5"))
		}
		return token
	}
	putPeople(t, issuer, map[string][]string{"admin": {"noc"}, "support": {"staff"}, "dana": {"staff", "noc"}, "fifth": {"staff"}, "guest": {"visitors"}})
	expect("guest", "none of your groups")
	expect("admin", `"acme.admin.sso"`)
	viewer := expect("support", `"acme.support.sso"`)
	dana := expect("dana", `"acme.dana"`)
	expect("fifth", "quota of users")
	c.ok(dana, "create "+acme.home+"/devices/pump simulator")
	c.refuses("40", dana, "create "+globex.home+"/devices/pump simulator")
	c.refuses("403", viewer, "create "+acme.home+"/devices/other simulator")
	c.refuses("40", viewer, "set "+path+":client_id", "other")
	c.refuses("has no password", acme.token, "call /tenants/acme/users:reset_password", "name=dana")

	// A response that arrives at another tenant's address is never redeemed.
	c.ok(globex.token, "create /tenants/globex/sign-on tenant-sign-on", signOnSettings("globex", issuer)...)
	begun, err := service.BeginSso(t.Context(), &apiv1.BeginSsoRequest{Provider: "tenant:globex"})
	if err != nil {
		t.Fatal(err)
	}
	at, _ := url.Parse(begun.GetUrl())
	_, err = service.FinishSso(t.Context(), &apiv1.FinishSsoRequest{Flow: begun.GetFlow(), Response: "tenant=acme&code=c&state=" + at.Query().Get("state")})
	if err == nil || !strings.Contains(err.Error(), "another identity provider") {
		t.Errorf("a response for acme at globex: %v", err)
	}

	putPeople(t, issuer, map[string][]string{"dana": {"staff"}, "support": {"staff"}})
	c.refuses("403", expect("dana", `"acme.dana"`), "remove "+acme.home+"/devices/pump")
	c.ok(c.token, "set /users/acme.support.sso:allow_tunnels", "true")
	expect("support", "changed this account's rights")

	c.ok(acme.token, "remove "+path)
	for _, user := range []string{"acme.dana", "acme.admin.sso", "acme.support.sso"} {
		c.until("/users/"+user+":enabled", "absent")
	}
	c.refuses("401", dana, "call /tenants/acme/users:list")
	c.until("/users/acme.admin:enabled", "true")
	c.ok(c.token, "call /tenants/globex:delete", "name=globex")
}

func TestTenantUsersFollowTheirProvider(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var ahead atomic.Int64
	c := &cloud{running: startCloudNode(t, "front", func(cfg *config.Config) {
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})}
	issuer, _ := startProvider(t, redirectURL+"?tenant=acme")
	acme := c.addTenant("acme", "allow="+loopbackAt(issuer))
	c.ok(acme.token, "create /tenants/acme/sign-on tenant-sign-on", signOnSettings("acme", issuer)...)
	putPeople(t, issuer, map[string][]string{"demoted": {"noc"}, "groupless": {"noc"}})
	for _, name := range []string{"demoted", "groupless"} {
		if _, err := signInAt(t, apiv1connect.NewSsoServiceClient(c.client, c.url()), "tenant:acme", name); err != nil {
			t.Fatal(err)
		}
	}

	putPeople(t, issuer, map[string][]string{"demoted": {"staff"}, "groupless": {"visitors"}})
	ahead.Add(int64(11 * time.Minute))
	c.until("/users/acme.groupless:enabled", "false")
	expectWords(t, c.ok(acme.token, "call /tenants/acme/users:list")["users"], "acme.groupless", "view", "!custom")
}

// trySignOnEgress lets a listed provider name endpoints that are not listed.
func trySignOnEgress(t *testing.T, c *cloud) {
	var hits atomic.Int64
	unlisted := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { hits.Add(1) }))
	defer unlisted.Close()
	listed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/moved/") {
			http.Redirect(w, r, unlisted.URL, http.StatusFound)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(claimSet{"issuer": "http://" + r.Host, "authorization_endpoint": unlisted.URL, "token_endpoint": unlisted.URL, "jwks_uri": unlisted.URL})
	}))
	defer listed.Close()

	const path = "/tenants/acme/sign-on"
	acme := c.addTenant("acme", "allow=127.0.0.0/8")
	c.ok(acme.token, "create "+path+" tenant-sign-on", signOnSettings("acme", listed.URL)...)
	c.refuses(notAllowed, acme.token, "call "+path+":test") // a wide entry does not cover the node's host
	c.ok(c.token, "set /tenants/acme:allow", loopbackAt(listed.URL))

	service := apiv1connect.NewSsoServiceClient(c.client, c.url())
	begun, err := service.BeginSso(t.Context(), &apiv1.BeginSsoRequest{Provider: "tenant:acme"})
	if err != nil {
		t.Fatal(err)
	}
	at, _ := url.Parse(begun.GetUrl())
	_, err = service.FinishSso(t.Context(), &apiv1.FinishSsoRequest{Flow: begun.GetFlow(), Response: "tenant=acme&code=c&state=" + at.Query().Get("state")})
	if rows := c.tenantAudit(acme.token, "operation=login"); err == nil || !strings.Contains(rows, notAllowed) {
		t.Errorf("%v, and the tenant's audit log has %s", err, cmp.Or(rows, "nothing"))
	}
	c.ok(acme.token, "set "+path+":issuer", listed.URL+"/moved")
	c.refuses("302", acme.token, "call "+path+":test")
	if hits.Load() > 0 {
		t.Errorf("an address that is not listed got %d requests", hits.Load())
	}
}
