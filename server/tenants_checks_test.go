package server

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/store"
)

// tlsSite serves TLS with a certificate that lasts for decades, and returns its address.
func tlsSite(t *testing.T) string {
	site := httptest.NewUnstartedServer(http.NotFoundHandler())
	site.Config.ErrorLog = log.New(io.Discard, "", 0)
	site.StartTLS()
	t.Cleanup(site.Close)
	return site.Listener.Addr().String()
}

// inbox is a webhook's receiver.
type inbox struct {
	safeBuffer
	address string
}

func newInbox(t *testing.T) *inbox {
	in := &inbox{}
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(&in.safeBuffer, r.Body) }))
	t.Cleanup(hook.Close)
	in.address = hook.Listener.Addr().String()
	return in
}

// routeTo gives a tenant a channel to an inbox, and a route of the same name.
func (c *cloud) routeTo(in *inbox, of tenant, name string, settings ...string) {
	c.t.Helper()
	c.ok(of.token, "create "+of.home+"/channels/"+name+" webhook", "url=http://"+in.address)
	c.ok(of.token, "create "+of.home+"/routes/"+name+" route", append(settings, "channel="+of.own+"/channels/"+name, "group_wait=0s", "group_interval=0s")...)
}

func (r *running) untilText(text func() string, want string) {
	r.t.Helper()
	r.eventually(func() string { return want + " in " + text() }, func() bool { return strings.Contains(text(), want) })
}

func (c *cloud) addSite(token, path, address string) {
	c.t.Helper()
	c.ok(token, "create "+path+" tcp", "address="+address, "tls=true", "insecure_skip_verify=true", "poll_interval=1s")
}

// expiring makes any certificate count as one that expires soon.
var expiring = []string{"check=certificate", "warning=1000000", "delay=0s"}

func TestHeavyChecksOfATenantAreItsOwn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		site, ours, theirs := tlsSite(t), newInbox(t), newInbox(t)
		acme, globex := c.addTenant("acme", "allow="+site+","+ours.address), c.addTenant("globex", "allow="+site+","+theirs.address)
		c.routeTo(ours, acme, "all")
		c.routeTo(theirs, globex, "all")
		c.addSite(acme.token, acme.home+"/devices/hall/shop", site)
		c.addSite(globex.token, globex.home+"/devices/"+secretWord, site)
		c.addSite(c.token, c.prefix+"/devices/portal", site)
		list := func(token, home string) func() string {
			return func() string { return c.ok(token, "call "+home+"/checks:list")["checks"] }
		}
		c.untilText(list(acme.token, acme.home), "certificate_not_after ok")

		c.ok(globex.token, "call "+globex.home+"/checks:set", expiring...)
		c.untilText(theirs.String, globex.own+"/alerts/checks")
		c.untilText(list(acme.token, acme.home), "certificate_not_after ok")
		c.untilText(list(c.token, c.prefix), "certificate_not_after ok")
		c.ok(c.token, "call "+c.prefix+"/checks:set", expiring...)
		c.alertOf(c.prefix + "/alerts/certificate-expiring")
		c.untilText(list(acme.token, acme.home), "certificate_not_after ok")

		made := c.ok(acme.token, "call "+acme.home+"/checks:set", append([]string{"path=" + acme.home + "/devices/hall"}, expiring...)...)["override"]
		if made != acme.home+"/checks/certificate-hall" {
			t.Errorf("the override is %s", made)
		}
		c.untilText(ours.String, "the certificate of shop expires")
		alerts := func() string { return string(c.rest(acme.token, "GET", "/alerts", "").raw) }
		c.untilText(alerts, acme.home+"/alerts/checks")
		if seen := ours.String() + alerts() + list(acme.token, acme.home)(); strings.Contains(seen, secretWord) || strings.Contains(seen, "portal") {
			t.Errorf("the tenant sees the checks of others: %s", seen)
		}

		for _, other := range []string{globex.home, c.prefix} {
			c.refuses("404", acme.token, "call "+other+"/checks:list")
			for _, function := range []string{"list", "accept"} {
				c.refuses("40", acme.token, "call "+acme.home+"/checks:"+function, "path="+other+"/devices")
			}
		}
		for _, token := range []string{acme.token, c.token} {
			override := "create " + acme.home + "/checks/x check-override"
			c.refuses("not a device of this tenant", token, override, "check=certificate", "enabled=false", "target="+globex.home+"/devices")
			c.ok(token, override, "check=certificate", "target="+c.prefix+"/devices") // relative to the home, and never the node's own
			c.untilText(func() string { return c.worker.textAt(acme.own + "/checks/x:target") }, acme.own+"/devices")
			c.ok(token, "remove "+acme.home+"/checks/x")
		}
		c.refuses("not a device of this node", c.token, "call "+c.prefix+"/checks:set", append([]string{"path=" + acme.home + "/devices"}, expiring...)...)
		c.ok(c.token, "call "+acme.own+"/users:add", "name=bob", "right=operate")
		bob := c.ok(c.token, "call "+acme.own+"/users:create_token", "name=bob")["token"]
		c.ok(bob, "call "+acme.home+"/checks:accept")
		c.refuses("403", bob, "call "+acme.home+"/checks:set", "check=certificate", "enabled=false")

		// A definition that is removed comes back, and raises what still holds.
		first := c.alertOf(acme.home + "/alerts/checks").ID
		c.ok(acme.token, "remove "+acme.home+"/alerts/checks")
		c.eventually(alerts, func() bool { return c.alertOf(acme.home+"/alerts/checks").ID != first })

		c.ok(c.token, "set /tenants/acme:max_contexts", "10")
		c.until(acme.home+":max_contexts", "10")
		c.refuses("quota of contexts", acme.token, "call "+acme.home+"/checks:set", expiring...)
		c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	})
}

// TestHeavyTenantWithoutChecksGetsThem starts with a tenant as release 0.2.0 leaves it, at its
// quota and with a folder named checks.
func TestHeavyTenantWithoutChecksGetsThem(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir, site, paged := t.TempDir(), tlsSite(t), newInbox(t)
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	c := &cloud{running: runNode(t, dir, made.Password)}
	acme := c.addTenant("acme", "allow="+site+","+paged.address)
	c.routeTo(paged, acme, "all")
	c.addSite(acme.token, "/tenants/acme/devices/shop", site)
	if _, err := c.commits.Do(t.Context(), store.Commit{Changes: []store.Change{
		store.Remove{Target: store.At(model.MustPath("/tenants/acme/checks"))}, store.Remove{Target: store.At(model.MustPath("/tenants/acme/alerts/checks"))},
	}}); err != nil {
		t.Fatal(err)
	}
	c.ok(acme.token, "create /tenants/acme/checks folder")
	c.ok(c.token, "set /tenants/acme:max_contexts", "10")
	if err := c.stop(); err != nil {
		t.Fatal(err)
	}

	c.running = runNode(t, dir, made.Password)
	const own = "/tenants/acme/device-checks"
	c.until(own+":notify", "true")
	c.ok(acme.token, "set "+own+":notify", "false")
	c.ok(c.token, "set /tenants/acme:max_contexts", "100")
	c.ok(acme.token, "call "+own+":set", expiring...)
	if a := c.alertOf("/tenants/acme/alerts/checks"); !a.Silenced() || paged.String() != "" {
		t.Errorf("before it is switched on, the alert is %+v and has sent %s", a, paged.String())
	}
	found := c.system.Examine(t.Context(), auth.Principal(AdminName, "berlin"))
	if !slices.ContainsFunc(found, func(f doctor.Finding) bool { return strings.Contains(f.Remedy, own+":notify true") }) {
		t.Errorf("doctor does not name the tenant: %+v", found)
	}
	c.ok(acme.token, "set "+own+":notify", "true")
	c.untilText(paged.String, "the certificate of shop expires")

	c.ok(c.token, "set /checks:notify", "false")
	c.addTenant("globex")
	c.until("/tenants/globex/checks:notify", "false")
}

func TestHeavyRoutesSelectByLabels(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c, site, named, rest := startCloud(t, false), tlsSite(t), newInbox(t), newInbox(t)
	acme := c.addTenant("acme", "allow="+site+","+named.address+","+rest.address)
	c.routeTo(named, acme, "named", "labels=check=certificate, check=port-down")
	c.routeTo(rest, acme, "rest", "labels=check!=certificate")
	c.refuses("not a tag selector", acme.token, "set /tenants/acme/routes/rest:labels", "check=~port")

	// The root cause comes first, so the route by name would have sent it before the check's alert.
	c.ok(acme.token, "set /tenants/acme/alerts/device-down:delay", "0s")
	c.addSite(acme.token, "/tenants/acme/devices/refused", "127.0.0.1:1")
	c.untilText(rest.String, "refused is down")
	c.addSite(acme.token, "/tenants/acme/devices/shop", site)
	c.ok(acme.token, "call /tenants/acme/checks:set", expiring...)
	c.untilText(named.String, "the certificate of shop expires")
	c.addSite(acme.token, "/tenants/acme/devices/later", "127.0.0.1:1")
	c.untilText(rest.String, "later is down")
	if strings.Contains(named.String(), "is down") || strings.Contains(rest.String(), "the certificate of") {
		t.Errorf("one route has sent %s\nand the other %s", named.String(), rest.String())
	}

	const test, path = "call /tenants/acme/routes/named:test", "path=/tenants/acme/devices/shop"
	for labels, want := range map[string]string{"": "only for some labels", "check=port-down": "", "check=fan": "its labels do not match", "check=": "its labels do not match"} {
		got := c.ok(acme.token, test, path, "labels="+labels)
		if sends := strings.Contains(got["channels"], "channels/named"); got["reason"] != want || sends == strings.Contains(want, "not match") {
			t.Errorf("the test with the labels %q: %v", labels, got)
		}
	}
	c.refuses("not the labels of one alert", acme.token, test, path, "labels=check!=fan")
}

func TestHeavyTenantHasItsOwnDeviceCutOff(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		paged := newInbox(t)
		acme := c.addTenant("acme", "allow="+paged.address)
		definition := acme.home + "/alerts/device-cut-off"
		c.until(definition+":watched", "0")
		c.ok(acme.token, "create "+acme.home+"/devices/core simulator", "poll_interval=1s")
		c.ok(acme.token, "create "+acme.home+"/devices/till simulator", "poll_interval=1s", "parent="+acme.home+"/devices/core")
		c.ok(c.token, "create "+c.prefix+"/devices/portal simulator")
		c.routeTo(paged, acme, "all")
		c.ok(acme.token, "set "+acme.home+"/devices/core:fail_ratio", "1")
		c.until(definition+":watched", "2")
		c.eventually(func() string { return "the till has no alert" }, func() bool {
			open, _ := c.tree.Children(model.MustPath(definition), "", 1)
			return len(open) > 0
		})
		c.untilText(paged.String, `"site":"acme"`)
		if got := paged.String(); strings.Contains(got, `"limit"`) {
			t.Errorf("a page quotes the condition of device-down: %s", got)
		}
	})
}
