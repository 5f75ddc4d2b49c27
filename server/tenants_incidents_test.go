package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"banyan/internal/testing/desktest"
	"banyan/internal/testing/porttest"
)

var (
	_ = inTenants("incidents", tenantFeature{kinds: []string{"incident-policy", "procedure"}, plant: plantIncidents, try: tryIncidents})
	_ = inTenants("incident-quota", tenantFeature{try: tryIncidentQuota})
	_ = inTenants("desks", tenantFeature{kinds: []string{"desk"}, plant: plantDesk, try: tryDesks})
	_ = inTenants("shared-desk", tenantFeature{try: trySharedDesk})
	_ = inTenants("models", tenantFeature{kinds: []string{"model"}, plant: plantModel, try: tryModels})
	_ = inTenants("refused-commands", tenantFeature{try: tryRefusedCommand})
)

func plantIncidents(c *cloud, victim tenant) []string {
	c.ok(victim.token, "create "+victim.home+"/procedures/main procedure", "steps="+secretWord)
	c.ok(victim.token, "create "+victim.home+"/incident-policies/main incident-policy", "title="+secretWord, "severity=critical")
	c.until(victim.home+"/alerts/incident-policy-failing:enabled", "true")
	id := c.ok(victim.token, "call "+victim.home+"/incidents:open", "title="+secretWord, "note="+secretWord)["id"]
	c.alertOf(victim.home + "/alerts/incident-waiting")
	return []string{victim.home + "/procedures/main", victim.home + "/incident-policies/main", victim.home + "/incidents/" + id}
}

func plantDesk(c *cloud, victim tenant) []string {
	c.ok(victim.token, "create "+victim.home+"/desks/it desk", "preset=redmine", "url=http://127.0.0.1:1/"+secretWord, "project="+secretWord, "token="+secretWord, "enabled=false")
	c.until(victim.home+"/alerts/desk-failing:enabled", "true")
	return []string{victim.home + "/desks/it"}
}

func plantModel(c *cloud, victim tenant) []string {
	c.ok(victim.token, "create "+victim.home+"/models/main model", "formulas="+secretWord+" = 4711.25")
	c.until(victim.home+"/models/main:"+secretWord, "4711.25")
	return []string{victim.home + "/models/main"}
}

// addHotPump gives a tenant a device with an active alert.
func (c *cloud) addHotPump(of tenant, message string) {
	c.t.Helper()
	c.ok(of.token, "create "+of.home+"/devices/pump simulator")
	c.ok(of.token, "create "+of.home+"/alerts/hot alert", "watch="+of.own+"/devices/pump:setpoint", "when=value > 1000", "severity=error", "message="+message)
	c.ok(of.token, "set "+of.home+"/devices/pump:setpoint", "2000")
	c.alertOf(of.home + "/alerts/hot")
}

// awaitAnswer waits until the answer to a GET request has all of some texts, and returns it.
func (c *cloud) awaitAnswer(token, target string, wanted ...string) (answer string) {
	c.t.Helper()
	for _, text := range wanted {
		c.eventually(func() string { return target + " lacks " + text + ": " + answer }, func() bool {
			answer = compacted(c.rest(token, "GET", target, "").raw)
			return strings.Contains(answer, text)
		})
	}
	return answer
}

var incidentID = regexp.MustCompile(`"id":"([a-z2-7]{10})"`)

// onlyIncident waits for the one incident that a user sees.
func (c *cloud) onlyIncident(token string) string {
	c.t.Helper()
	return incidentID.FindStringSubmatch(c.awaitAnswer(token, "/incidents", `"total":1`))[1]
}

// acts acts on an incident, and checks that the answer has a text.
func (c *cloud) acts(want, token, id, action, value, text string) {
	c.t.Helper()
	body, _ := json.Marshal(map[string]string{"action": action, "value": value, "text": text})
	if answer := compacted(c.rest(token, "POST", "/incidents/"+id+"/actions", string(body)).raw); !strings.Contains(answer, want) {
		c.t.Errorf("%s %s: got %s, want %s", action, value, answer, want)
	}
}

func (c *cloud) openIncident(token, body string) string {
	c.t.Helper()
	answer := compacted(c.rest(token, "POST", "/incidents", body).raw)
	found := incidentID.FindStringSubmatch(answer)
	if found == nil {
		c.t.Fatalf("opening %s: %s", body, answer)
	}
	return found[1]
}

func tryIncidents(t *testing.T, c *cloud) {
	acme, globex := c.addTenant("acme"), c.addTenant("globex")
	c.addHotPump(globex, secretWord)
	c.ok(acme.token, "create "+acme.home+"/procedures/cool procedure", "steps=Stop it => set {path}:setpoint 5\nSpy => set /tenants/globex/devices/pump:setpoint 1")
	c.ok(acme.token, "create "+acme.home+"/incident-policies/all incident-policy", "procedure=/tenants/acme/procedures/cool", "group_by=definition")
	c.refuses("directly below /tenants/acme/incident-policies", acme.token, "create "+acme.home+"/devices/p incident-policy")
	c.addHotPump(acme, "too hot")

	id := c.onlyIncident(acme.token)
	c.awaitAnswer(acme.token, "/incidents/"+id, `"path":"`+acme.home+`/devices/pump"`, "set "+acme.home+"/devices/pump:setpoint 5", `"state":"active"`)
	c.acts(`"state":"acknowledged"`, acme.token, id, "acknowledge", "", "on it")
	c.acts("you may not see it", acme.token, id, "run", "2", "")

	// Not even the provider can make it cover a second tenant.
	theirs := c.openIncident(c.token, `{"title":"hush","at":"/tenants/globex"}`)
	c.acts("no open alert", c.token, id, "add", c.alertOf(globex.home+"/alerts/hot").ID, "")
	c.acts("on which you may act", c.token, id, "merge", theirs, "")
	c.acts(`"id"`, acme.token, id, "run", "1", "")
	c.until(acme.home+"/devices/pump:setpoint", "5")
	c.acts(`"state":"resolved"`, acme.token, id, "resolve", "", "")

	own := c.openIncident(acme.token, `{"title":"No water"}`)
	c.awaitAnswer(acme.token, "/alerts", "incident: No water")
	for _, target := range []string{"/incidents?state=all", "/incidents/" + id, "/incidents/" + theirs, "/alerts"} {
		if answer := string(c.rest(acme.token, "GET", target, "").raw); leaks(answer) || strings.Contains(answer, "globex") {
			t.Errorf("%s: %s", target, answer)
		}
	}
	c.awaitAnswer(c.token, "/incidents", own, theirs)

	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	if only := c.onlyIncident(c.token); only != theirs {
		t.Errorf("the incident %s has outlived its tenant", only)
	}
}

func tryIncidentQuota(_ *testing.T, c *cloud) {
	acme := c.addTenant("acme", "max_contexts=10")
	id := c.openIncident(acme.token, `{"title":"No water"}`)
	for i := range 9 {
		c.acts(`"id"`, acme.token, id, "note", "", fmt.Sprint(i))
	}
	c.acts("quota of entries of incidents, which is 10", acme.token, id, "note", "", "more")
	c.refuses("quota of entries", acme.token, "call "+acme.home+"/incidents:open", "title=More")
	c.acts(`"state":"resolved"`, acme.token, id, "resolve", "", "")
	c.ok(acme.token, "create "+acme.home+"/devices/pump simulator")
}

// startDesk serves a mock of Redmine, and returns its address and the settings of a desk for it.
func startDesk(t *testing.T) (mock *desktest.Desk, address string, settings []string) {
	mock = desktest.New("redmine")
	server := httptest.NewServer(mock)
	t.Cleanup(server.Close)
	return mock, server.Listener.Addr().String(), []string{
		"preset=redmine", "url=" + server.URL, "project=" + desktest.Project, "token=" + desktest.Token, "poll_interval=1s", "comment_interval=0s",
	}
}

func tryDesks(t *testing.T, c *cloud) {
	mock, address, settings := startDesk(t)
	acme, globex := c.addTenant("acme", "allow=127.0.0.0/8"), c.addTenant("globex")
	c.openIncident(globex.token, `{"title":"hush"}`)
	c.ok(acme.token, "create "+acme.home+"/desks/it desk", settings...)
	c.refuses(notAllowed, acme.token, "call "+acme.home+"/desks/it:test") // a wide entry does not cover the node's host
	c.until(acme.home+"/alerts/desk-failing:watch", "/tenants/acme/desks/*:state")
	if file := c.awaitAnswer(acme.token, "/export"+acme.home, "desks/it"); strings.Contains(file, "desks/*:state") {
		t.Errorf("a settings file has the unchanged watch of a built-in definition: %s", file)
	}
	c.ok(c.token, "set /tenants/acme:allow", address)

	id := c.openIncident(acme.token, `{"title":"No water"}`)
	c.awaitAnswer(acme.token, "/incidents/"+id, `"number":"1"`, `"desk":"it"`)
	mock.Do(func() {
		mock.Tickets[0].Comments = append(mock.Tickets[0].Comments, desktest.Comment{Author: "agent", Text: "valve ordered"})
		if len(mock.Tickets) != 1 || leaks(mock.Tickets[0].Title) {
			t.Errorf("the desk has %d tickets, the first is %s", len(mock.Tickets), mock.Tickets[0].Title)
		}
	})
	c.awaitAnswer(acme.token, "/incidents/"+id, "valve ordered")
	c.acts(`"id"`, acme.token, id, "release-ticket", "", "")

	settings = append(settings, "enabled=false")
	for i := range 3 {
		c.ok(acme.token, fmt.Sprintf("create %s/desks/d%d desk", acme.home, i), settings...)
	}
	c.refuses("at most 4", acme.token, "create "+acme.home+"/desks/more desk", settings...)
	for i := range 32 {
		c.worker.ok(c.worker.token, fmt.Sprintf("create /desks/d%d desk", i), settings...)
	}
	if c.worker != c.running {
		c.refuses("403", c.token, "set "+c.prefix+"/desks/d0:url", "http://"+address)
	}
}

func trySharedDesk(t *testing.T, c *cloud) {
	mock, _, settings := startDesk(t)
	c.ok(c.token, "create /desks/all desk", append(settings, `fields={"custom_field_values":{"1":"x"}}`, `tenant_fields={"custom_field_values":{"2":"{tags.company}"}}`)...)
	c.ok(c.token, "create /incident-policies/all incident-policy", "per_tenant=true", "group_by=tags.team", "severity=error")
	tenants := map[string]tenant{"acme": c.addTenant("acme"), "globex": c.addTenant("globex")}
	for name, of := range tenants {
		for _, path := range []string{of.own, of.home + "/devices"} {
			body := `{"tags":{"team":"one","company":"` + name + ` Ltd"}}`
			if answer := c.rest(c.token, "PATCH", "/settings"+path, body, "If-Match: *"); answer.status != http.StatusOK {
				t.Fatalf("%s", answer.raw)
			}
		}
		c.addHotPump(of, "heat at "+name)
	}
	if answer := c.rest(tenants["acme"].token, "PATCH", "/settings/tenants/acme", `{"tags":{"company":"globex Ltd"}}`, "If-Match: *"); answer.status != http.StatusForbidden {
		t.Errorf("a tenant can choose its company: %s", answer.raw)
	}

	for _, of := range tenants {
		c.awaitAnswer(of.token, "/incidents/"+c.onlyIncident(of.token), `"status":"New"`)
	}
	mock.Do(func() {
		for _, ticket := range mock.Tickets {
			name := strings.Fields(ticket.Title)[2]
			if got := fmt.Sprint(ticket.Fields["custom_field_values"]); got != "map[1:x 2:"+name+" Ltd]" {
				t.Errorf("%s has the fields %s", ticket.Title, got)
			}
			ticket.Comments = append(ticket.Comments, desktest.Comment{Author: "agent", Text: secretWord})
			ticket.Status = "In Progress"
		}
	})

	acme := tenants["acme"]
	id := c.onlyIncident(acme.token)
	answer := c.awaitAnswer(acme.token, "/incidents/"+id, `"status":"In Progress"`, `"state":"acknowledged"`)
	if leaks(answer) || strings.Contains(answer, "globex") {
		t.Errorf("the tenant sees %s", answer)
	}
	c.acts("a desk that you may not see", acme.token, id, "release-ticket", "", "")

	// The incidents that the tenant opens, in its home and on its probe, get tickets too, and no comment.
	c.addProbe(acme)
	c.until(acme.home+plantSite+"/incidents:retention", "2160h0m0s")
	own := []string{c.openIncident(acme.token, `{"title":"No water"}`), c.openIncident(acme.token, `{"title":"No power","at":"`+acme.home+plantSite+`"}`)}
	for _, id := range own {
		c.awaitAnswer(acme.token, "/incidents/"+id, `"status":"New"`)
	}
	mock.Do(func() {
		for _, ticket := range mock.Tickets[2:] {
			if got := fmt.Sprint(ticket.Fields["custom_field_values"]); got != "map[1:x 2:acme Ltd]" {
				t.Errorf("%s has the fields %s", ticket.Title, got)
			}
			ticket.Comments = append(ticket.Comments, desktest.Comment{Author: "agent", Text: secretWord})
			ticket.Status = "In Progress"
		}
	})
	for _, id := range own {
		if answer := c.awaitAnswer(acme.token, "/incidents/"+id, `"status":"In Progress"`); leaks(answer) {
			t.Errorf("the tenant sees %s", answer)
		}
	}
	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
}

func tryModels(_ *testing.T, c *cloud) {
	acme, globex := c.addTenant("acme"), c.addTenant("globex")
	c.addHotPump(globex, secretWord)
	c.ok(acme.token, "create "+acme.home+"/devices/pump simulator")
	c.ok(acme.token, "set "+acme.home+"/devices/pump:setpoint", "21.25")
	for name, token := range map[string]string{"own": acme.token, "by-provider": c.token} {
		c.ok(token, "create "+acme.home+"/models/"+name+" model", "interval=1s", `formulas=total = sum(values("/**:setpoint")) * 2.0`+"\n"+`count = promql("count(setpoint)")`)
		c.until(acme.home+"/models/"+name+":total", "42.5")
		c.until(acme.home+"/models/"+name+":count", "1")
	}
	c.awaitAnswer(acme.token, "/history"+acme.home+"/models/own:total", "42.5")

	c.refuses("minimum interval is 1s", acme.token, "set "+acme.home+"/models/own:interval", "100ms")
	c.refuses("must be below /tenants/acme/models", acme.token, "create "+acme.home+"/alerts/m model", "formulas=a = 1.0")
	var formulas strings.Builder
	for i := range 64 {
		fmt.Fprintf(&formulas, "v%d = 1.0\n", i)
	}
	for i := range 3 {
		c.ok(acme.token, fmt.Sprintf("create %s/models/m%d model", acme.home, i), "formulas="+formulas.String())
	}
	c.refuses("at most 200 formulas", acme.token, "create "+acme.home+"/models/more model", "formulas="+formulas.String())
}

// tryRefusedCommand has the provider send a value that a tenant's device does not take.
func tryRefusedCommand(t *testing.T, c *cloud) {
	site, address := startSignInNode(t, nil), porttest.Reserve(t)
	site.ok(site.token, "create /devices/broker mqtt-broker", "listen="+address)
	password := site.senderToken("admin", "house")
	gateway, err := connectMQTT(t, address, "gateway", password, nil)
	if err != nil {
		t.Fatal(err)
	}

	acme := c.addTenant("acme", "allow="+address)
	c.ok(acme.token, "create "+acme.home+"/devices/hub mqtt", "url=mqtt://"+address, "topics=zigbee2mqtt/#", "user=admin", "password="+password)
	c.until(acme.home+"/devices/hub:state", "ok")
	gateway.sends(true, `zigbee2mqtt/bridge/devices [{"friendly_name":"valve","definition":{"exposes":[
		{"type":"numeric","property":"setpoint","access":7,"value_min":5,"value_max":30}]}}]`, `zigbee2mqtt/valve {"setpoint":20}`)

	valve := acme.home + "/devices/hub/topics/zigbee2mqtt/valve:setpoint"
	c.until(valve, "20")
	c.refuses("maximum of 30", c.token, "set "+valve, "215")
	id := c.alertOf(acme.home + "/alerts/sender-problem").ID
	if answer := c.awaitAnswer(acme.token, "/alerts/"+id, "maximum of 30"); strings.Contains(answer, "admin") {
		t.Errorf("the tenant learns who has sent the command: %s", answer)
	}
}
