package server

import (
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
)

// secretWord is in everything of the tenant that others must not see.
const secretWord = "hush"

// addVictim adds a tenant with one of everything and an open alert, and a probe with the like.
func (c *cloud) addVictim(name string) tenant {
	c.t.Helper()
	v := c.addTenant(name)
	c.ok(c.token, "call "+v.own+"/users:add", "name="+secretWord)
	for _, device := range []string{"pump", secretWord} {
		c.ok(v.token, "create "+v.home+"/devices/"+device+" simulator", "poll_interval=1h")
		c.ok(v.token, "call "+v.home+"/devices/"+device+":poll_now")
		c.ok(v.token, "set "+v.home+"/devices/"+device+":setpoint", "4711.25")
	}
	c.ok(v.token, "create "+v.home+"/channels/hook webhook", "url=http://127.0.0.1:1/"+secretWord, "enabled=false")
	c.ok(v.token, "create "+v.home+"/alerts/hot alert", "watch="+v.own+"/devices/pump:setpoint", "when=value > 1000", "message="+secretWord)
	c.ok(v.token, "create "+v.home+"/dashboards/main dashboard", "description="+secretWord)
	c.ok(v.token, "create "+v.home+"/reports/all table", "variables=setpoint")
	c.ok(v.token, "call "+v.home+":add_event", "message="+secretWord, "source="+secretWord, "severity=error")
	c.alertOf(v.home + "/alerts/hot")

	probe := c.addProbe(v)
	for _, device := range []string{"pump", secretWord} {
		c.ok(v.token, "create "+v.home+plantSite+"/devices/"+device+" simulator", "poll_interval=1h")
		c.ok(v.token, "call "+v.home+plantSite+"/devices/"+device+":poll_now")
		c.ok(v.token, "set "+v.home+plantSite+"/devices/"+device+":setpoint", "4711.25")
	}
	c.ok(v.token, "create "+v.home+plantSite+"/alerts/hot alert", "watch=/devices/pump:setpoint", "when=value > 1000", "message="+secretWord)
	probe.addEvents("/devices/pump", secretWord, 1)
	c.alertOf(v.home + plantSite + "/alerts/hot")
	return v
}

// alertOf waits for an open alert of a definition.
func (c *cloud) alertOf(definition string) (found *alerts.Alert) {
	c.t.Helper()
	c.eventually(func() string { return "an alert of " + definition }, func() bool {
		for _, a := range c.alerts.Open() {
			if a.Definition.String() == definition {
				found = a
			}
		}
		return found != nil
	})
	return found
}

// TestTenantReachesNoOtherThroughItsContexts has a tenant create everything that reads or acts on
// its behalf, aimed at the whole tree. On a worker, its author is the front node's link.
func TestTenantReachesNoOtherThroughItsContexts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		var received safeBuffer
		hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(&received, r.Body) }))
		defer hook.Close()
		acme := c.addTenant("acme", "allow="+hook.Listener.Addr().String())
		c.ok(acme.token, "create "+acme.home+"/channels/hook webhook", "url="+hook.URL, "token=of-acme")
		c.ok(acme.token, "create "+acme.home+"/routes/all route", "channel=/tenants/acme/channels/hook", "group_wait=0s", "group_interval=0s")
		c.ok(acme.token, "create "+acme.home+"/alerts/values alert", "watch=/**:setpoint", "when=value > 1000")
		c.ok(c.token, "create "+acme.home+"/alerts/by-provider alert", "watch=/**:setpoint", "when=value > 1000")
		c.ok(acme.token, "create "+acme.home+"/alerts/events alert", "log=event", `when=severity >= error`, "by=path,message")
		c.ok(acme.token, "create "+acme.home+"/alerts/quiet maintenance", "paths=/tenants/globex", "until=2200-01-01T00:00:00Z")

		c.addProbe(acme)
		globex := c.addVictim("globex")
		for _, there := range []string{"globex", "nobody"} {
			c.refuses("there is no channel", acme.token, "create "+acme.home+"/routes/theirs route", "channel=/tenants/"+there+"/channels/hook")
			c.refuses("you may not view", acme.token, "create "+acme.home+"/devices/child simulator", "parent="+c.prefix+"/tenants/"+there+"/devices/pump")
		}
		actions := map[string]string{
			"theirs": "set /tenants/globex/devices/pump:setpoint 1", "their-probe": "set /tenants/globex/sites/plant/devices/pump:setpoint 1",
			"quota": "set /tenants/acme:max_devices 999", "own": "set {path}:step 2",
		}
		for name, action := range actions {
			c.ok(acme.token, "create "+acme.home+"/alerts/"+name+" alert", "watch=/tenants/acme/devices/*:setpoint", "when=value > 1000", "on_raise="+action)
		}

		// The tenant's own alerts come after the other's, so all is settled when they have arrived.
		c.ok(acme.token, "create "+acme.home+"/devices/pump simulator")
		c.ok(acme.token, "set "+acme.home+"/devices/pump:setpoint", "2000")
		c.ok(acme.token, "call "+acme.home+":add_event", "message=our own", "severity=error")
		seen := func(target string) string { return string(c.rest(acme.token, "GET", target, "").raw) }
		for name, outcome := range map[string]string{"theirs": "failed: ", "their-probe": "failed: ", "quota": "failed: ", "own": "step 2: done"} {
			timeline := func() string { return seen("/alerts/" + c.alertOf(acme.home+"/alerts/"+name).ID) }
			c.eventually(timeline, func() bool { return strings.Contains(timeline(), outcome) })
		}
		c.eventually(received.String, func() bool {
			got := received.String()
			return strings.Contains(got, "/alerts/values") && strings.Contains(got, "/alerts/by-provider") && strings.Contains(got, "our own")
		})
		for what, text := range map[string]string{"its channel": received.String(), "its alerts": seen("/alerts")} {
			if strings.Contains(text, secretWord) || strings.Contains(text, "4711.25") || strings.Contains(text, "globex") {
				t.Errorf("%s: %s", what, text)
			}
		}
		if c.alertOf(globex.home+"/alerts/hot").Silenced() || c.alertOf(globex.home+plantSite+"/alerts/hot").Silenced() {
			t.Error("a maintenance window silences another tenant's alert")
		}
		c.worker.until("/tenants/globex/devices/pump:setpoint", "4711.25")
		c.worker.until("/tenants/acme:max_devices", "100")
	})
}

// attachments speaks enough SMTP to take mail, and collects its decoded attachments.
func attachments(into io.Writer) func(net.Conn) {
	return func(conn net.Conn) {
		session := textproto.NewConn(conn)
		for reply := "220 ready"; session.PrintfLine("%s", reply) == nil; reply = "250 ok" {
			line, err := session.ReadLine()
			if err != nil || line == "QUIT" {
				return
			}
			if line != "DATA" || session.PrintfLine("354 go on") != nil {
				continue
			}
			raw, _ := session.ReadDotBytes()
			for part := range strings.SplitSeq(string(raw), "\n\n") {
				encoded, _, _ := strings.Cut(part, "--")
				if decoded, err := base64.StdEncoding.DecodeString(encoded); err == nil {
					_, _ = into.Write(decoded)
				}
			}
		}
	}
}

// TestTenantReportsCoverOnlyTheTenant mails each kind of report, about the whole tree.
func TestTenantReportsCoverOnlyTheTenant(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		var mailed safeBuffer
		port, _, hits := trap(t, attachments(&mailed))
		c.addVictim("globex")
		acme := c.addVictim("acme")
		c.ok(acme.token, "create "+acme.home+"/channels/mail email", "server=127.0.0.1:"+port, "tls=none", "from=a@example.org", "to=b@example.org")
		reports := map[string][]string{
			"table": {"variables=setpoint"}, "availability-report": nil, "alert-report": nil,
			"consumption-report": {"variables=setpoint", "period=24h"}, "query-report": {"query=last_over_time(setpoint[1h])", "period=24h", "step=none"},
		}
		for kind, settings := range reports {
			c.ok(acme.token, "create "+acme.home+"/reports/"+kind+" "+kind, append(settings, "format=html", "channel=/tenants/acme/channels/mail")...)
		}
		c.refuses(notAllowed, acme.token, "call "+acme.home+"/reports/table:send")
		if hits.Load() > 0 {
			t.Error("a report was mailed to an address that is not allowed")
		}
		c.ok(c.token, "set /tenants/acme:allow", "127.0.0.1:"+port)
		c.until(acme.home+":allow", "127.0.0.1:"+port)
		for kind := range reports {
			c.eventually(func() string { return kind + " lacks the tenant's own: " + mailed.String() }, func() bool {
				before := len(mailed.String())
				c.ok(acme.token, "call "+acme.home+"/reports/"+kind+":send")
				return strings.Contains(mailed.String()[before:], "/tenants/acme"+plantSite+"/")
			})
			if strings.Contains(mailed.String(), "globex") {
				t.Fatalf("the %s has another tenant's data: %s", kind, mailed.String())
			}
		}
	})
}

func TestTenantQueriesCoverOnlyTheTenant(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		c.addVictim("globex")
		acme := c.addVictim("acme")
		c.ok(acme.token, "create "+acme.home+"/alerts/all alert", "query=setpoint > 1000", "every=1s")
		c.alertOf(acme.home + "/alerts/all")
		replayed := c.ok(acme.token, "call "+acme.home+"/alerts/all:test")
		if seen := fmt.Sprint(replayed, string(c.rest(acme.token, "GET", "/alerts", "").raw)); strings.Contains(seen, "globex") {
			t.Errorf("a query reads another tenant: %s", seen)
		}
		c.ok(acme.token, "create "+acme.home+"/alerts/forged alert", "every=1s",
			`query=label_replace(max(setpoint), "path", "/tenants/globex/devices/pump", "", "")`)
		if a := c.alertOf(acme.home + "/alerts/forged"); a.Path != a.Definition {
			t.Errorf("the alert is about %s", a.Path)
		}
	})
}

// TestTenantInheritsNothingOfItsName gives a new tenant the name of a removed one, and contexts at
// the same paths.
func TestTenantInheritsNothingOfItsName(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		former := c.addVictim("acme")
		alert := c.alertOf(former.home + "/alerts/hot").ID
		deliveries := func(of tenant) string {
			return c.ok(of.token, "call "+of.home+"/channels/hook:deliveries")["deliveries"]
		}
		c.ok(former.token, "create "+former.home+"/routes/"+secretWord+" route", "channel=/tenants/acme/channels/hook", "group_wait=0s")
		c.ok(former.token, "create "+former.home+"/alerts/later alert", "watch=/tenants/acme/devices/pump:setpoint", "when=value > 1000", "message="+secretWord)
		c.eventually(func() string { return deliveries(former) }, func() bool { return strings.Contains(deliveries(former), "failed") })
		queued := `{"path":"` + former.home + `/devices/hush","function":"poll_now","until":"1h"}`
		if status, raw := c.post("/banyan.api.v1.TreeService/Call", former.token, queued); status != http.StatusOK {
			t.Fatalf("%d %s", status, raw)
		}
		targets := []string{"/search", "/search?log=alert", "/alerts", "/alerts/" + alert, "/requests?ended=true", "/history" + former.home + "/devices/pump:setpoint"}
		targets = append(targets, "/history"+former.home+plantSite+"/devices/pump:setpoint")
		for _, target := range targets {
			seen := func() string { return string(c.rest(former.token, "GET", target, "").raw) }
			if target != "/search?log=alert" {
				c.eventually(func() string { return target + " shows its owner " + seen() }, func() bool { return leaks(seen()) })
			}
		}
		c.eventually(func() string { return "the request ends" }, func() bool { return len(c.router.Ledger.OpenBehind(nil)) == 0 })

		c.ok(c.token, "call /tenants/acme:delete", "name=acme")
		if c.worker == c.running { // on a worker, the front node retries
			c.eventually(func() string { return "the former history is deleted" }, func() bool {
				done, err := c.history.Forget(t.Context(), model.MustPath("/tenants/acme"))
				return done && err == nil
			})
		}
		acme := c.addTenant("acme")
		c.addProbe(acme)
		c.ok(acme.token, "create "+acme.home+plantSite+"/devices/pump simulator", "poll_interval=1h")
		c.ok(acme.token, "create "+acme.home+"/devices/pump simulator", "poll_interval=1h")
		c.ok(acme.token, "create "+acme.home+"/channels/hook webhook", "url=http://127.0.0.1:1/", "enabled=false")
		c.ok(acme.token, "create "+acme.home+"/alerts/hot alert", "watch=/tenants/acme/devices/pump:setpoint", "when=value > 1000")
		if log := deliveries(acme); leaks(log) {
			t.Errorf("the delivery log: %s", log)
		}
		for _, target := range append(targets, "/events", "/events?log=alert", "/alert-stats", "/report?type=alerts") {
			if raw := string(c.rest(acme.token, "GET", target, "").raw); leaks(raw) || strings.Contains(raw, "/alerts/later") {
				t.Errorf("%s: %.1000s", target, raw)
			}
		}
	})
}
