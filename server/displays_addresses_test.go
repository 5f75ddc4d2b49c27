package server

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/auth"
)

// topicWord is part of every address that a display must not read.
const topicWord = "k7x2q"

// addDestinations gives a node a channel that fails with an answer which quotes its address, alerts and
// an incident that repeat that, and other contexts that hold addresses.
func addDestinations(t *testing.T, n *Node, address string) {
	t.Helper()
	site := &linkedNode{Node: n, t: t}
	createFromText(t, n, "/history/errors", "history-policy", "paths=/channels/*", "variables=detail")
	createFromText(t, n, "/channels/phones", "webhook", "url="+address)
	createFromText(t, n, "/elsewhere/pager", "webhook", "url="+address)
	server, _ := url.Parse(address)
	createFromText(t, n, "/channels/mail", "email", "server="+server.Host, "tls=none", "from=a@example.test", "to="+topicWord+"@example.test")
	createFromText(t, n, "/routes/all", "route", "channel=/channels/phones", "group_wait=0s")
	createFromText(t, n, "/queues/jobs", "queue", "push_url="+address)
	createFromText(t, n, "/history/store", "remote-write", "url="+address, "paths=/nothing")
	createFromText(t, n, "/reports/daily", "table", "paths=/channels/*", "variables=state,url", "channel=/channels/mail", "to="+topicWord+"@example.test")
	createFromText(t, n, "/alerts/own", "alert", "watch=/elsewhere/*:state", "when=true", "message={name} at {settings.url} is {value}")
	site.set("/alerts/channel-failing", "delay", model.Duration(0))
	site.call("/reports/daily", "store")

	failing := site.alertOf("channel-failing", "the alert quotes the address", func(a *alerts.Alert) bool {
		return len(a.Via) == 0 && strings.Contains(a.Message, topicWord)
	})
	site.call("/incidents", "open", textArgument("title", failing.Message), textArgument("alerts", failing.ID))
}

// readsOfAddresses lists the requests whose answers have an address of the node at root.
func readsOfAddresses(root string) []string {
	reads := []string{
		"/api/v1/values/channels/phones:url", "/api/v1/values/channels/phones:detail", "/api/v1/values/channels/mail:to",
		"/api/v1/contexts/channels/phones", "/api/v1/contexts/queues/jobs", "/api/v1/contexts/history/store", "/api/v1/contexts/reports/daily",
		"/api/v1/settings/elsewhere/pager", "/api/v1/export/channels", "/api/v1/export/alerts",
		"/api/v1/history/channels/phones:detail",
	}
	for i, read := range reads {
		parts := strings.SplitN(read, "/", 5)
		reads[i] = "/api/v1/" + parts[3] + root + "/" + parts[4]
	}
	for _, read := range []string{
		"/api/v1/alerts?path=%s/channels", "/api/v1/alerts?path=%s/elsewhere", "/api/v1/alert-stats?list=all&path=%s/channels",
		"/api/v1/search?path=%s/channels", "/api/v1/search?path=%s/alerts", "/api/v1/count?by=fields.text&path=%s/channels",
		"/api/v1/count?by=fields.what&path=%s/queues", "/api/v1/report?type=table&format=csv&variables=url&paths=%s/channels/*",
	} {
		if root == "" || !strings.Contains(read, "fields.what") { // what users do is not sent over links
			reads = append(reads, fmt.Sprintf(read, root))
		}
	}
	return reads
}

func (r *running) bodyOf(token, target string) string {
	response := (&tab{running: r}).open("GET", target, "", "Authorization", "Bearer "+token) //nolint:bodyclose // closed with the test
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// TestDisplayReadsNoAddress asks for the addresses of a node and of its site in every way that gives
// them to an administrator.
func TestDisplayReadsNoAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, r.URL.Path[1:]+" is unknown", http.StatusNotFound)
	}))
	t.Cleanup(receiver.Close)
	const site = "/sites/hamburg"
	n, hamburg := startNode(t), makeNode(t, "hamburg")
	n.must(setRequest("/system", auth.SettingAPIRate, model.Int64(0)))
	addDestinations(t, n.Node, receiver.URL+"/"+topicWord)
	addDestinations(t, hamburg.Node, receiver.URL+"/"+topicWord)
	linkUp(hamburg, &linkedNode{Node: n.Node, t: t}, "hamburg", site, "configure")
	n.must(displayRequest(lobby, "/"))
	token := n.issue(n.admin(), lobby)

	reads := slices.Concat(readsOfAddresses(""), readsOfAddresses(site), []string{"/api/v1/incidents", "/prometheus/api/v1/alerts", "/prometheus/api/v1/rules", "/api/v1/changes"})
	for _, read := range reads {
		waittest.Until(t, "the administrator finds the address in "+read, func() bool { return strings.Contains(n.bodyOf(n.token, read), topicWord) })
	}
	reads = append(reads, "/api/v1/status", "/api/v1/coverage", "/api/v1/find?text=phones", "/api/v1/children/channels", "/api/v1/events", "/api/v1/export/")
	for _, a := range n.alerts.Open() {
		reads = append(reads, "/api/v1/alerts/"+a.ID, "/api/v1/alerts/"+a.ID+"/explanation", "/api/v1/contexts"+a.Context.String())
	}
	for _, read := range reads {
		if got := n.bodyOf(token, read); strings.Contains(got, topicWord) {
			t.Errorf("the display reads an address in %s: %.2000s", read, got)
		}
	}
	if _, got := n.post(apiv1connect.AlertServiceListAlertsProcedure, token, "{}"); strings.Contains(string(got), topicWord) {
		t.Errorf("the display reads an address over gRPC: %s", got)
	}
	if got := n.bodyOf(token, "/api/v1/count?text="+topicWord); !strings.Contains(got, `"total":0`) {
		t.Errorf("the display confirms an address by counting: %s", got)
	}

	n.expectREST(token, "GET", "/changes", "", http.StatusForbidden)
	for _, root := range []string{"", site} {
		n.expectREST(token, "GET", "/values"+root+"/channels/phones:state", "", http.StatusOK, "failing")
		n.expectREST(token, "GET", "/alerts?path="+root+"/channels", "", http.StatusOK, "the channel "+root+"/channels/phones cannot deliver notifications")
		n.expectREST(token, "GET", "/alerts?path="+root+"/elsewhere", "", http.StatusOK, "pager at (not shown on a display) is idle")
		for _, function := range []string{"/channels/phones:deliveries", "/channels/phones:preview", "/routes/all:check", "/alerts/own:test"} {
			n.expectREST(token, "POST", "/functions"+root+function, "{}", http.StatusNotFound)
		}

		stored := `{"path":"` + root + `/reports/daily","function":"stored"}`
		_, all := n.post(apiv1connect.TreeServiceCallProcedure, n.token, stored)
		_, seen := n.post(apiv1connect.TreeServiceCallProcedure, token, stored)
		if len(seen) >= len(all) {
			t.Errorf("%s lists a run with an address to the display: %s", stored, seen)
		}
		n.expectNoAddressInStreams(token, root+"/channels/phones")
	}
	n.expectREST(token, "GET", "/report?format=csv&saved=/reports/daily", "", http.StatusOK, "failing")
}

// TestDisplayReadsNoAddressOfAChannelThatIsNotThere has channels outside their usual folder, of which the
// display's node never gets more than the alerts.
func TestDisplayReadsNoAddressOfAChannelThatIsNotThere(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, hamburg := startNode(t), makeNode(t, "hamburg")
	n.must(setRequest("/system", auth.SettingAPIRate, model.Int64(0)))
	var ending []string
	for _, name := range []string{"gone", "quoted", "hidden"} {
		createFromText(t, hamburg.Node, "/elsewhere/"+name, "webhook", "url=http://127.0.0.1:1/"+topicWord+"-"+name)
		createFromText(t, hamburg.Node, "/alerts/"+name, "alert", "watch=/elsewhere/"+name+":state", "when=true", "message={settings.url}")
		raised := hamburg.alertOf(name, "the alert quotes the address", func(a *alerts.Alert) bool { return strings.Contains(a.Message, topicWord) })
		if name == "quoted" {
			hamburg.call("/incidents", "open", textArgument("title", raised.Message), textArgument("alerts", raised.ID))
		}
		if name != "hidden" {
			hamburg.remove("/elsewhere/" + name)
			ending = append(ending, raised.Context.String())
		}
	}
	hamburg.until("only transitions and the incident are left of the ended alerts", func() bool { return !slices.ContainsFunc(ending, hamburg.has) })

	hq := &linkedNode{Node: n.Node, t: t}
	invitation := hq.call("/links", "invite", textArgument("name", "hamburg"), textArgument("role", "consumer"), textArgument("mount", "/hamburg"))
	hamburg.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/system,/alerts/**,/incidents/**"))
	n.must(displayRequest(lobby, "/"))
	token := n.issue(n.admin(), lobby)

	for _, c := range [][2]string{{"/api/v1/incidents", "quoted"}, {"/api/v1/alerts", "hidden"}, {"/api/v1/search?path=/hamburg/alerts", "gone"}} {
		read, address := c[0], topicWord+"-"+c[1]
		waittest.Until(t, "the administrator finds the address in "+read, func() bool { return strings.Contains(n.bodyOf(n.token, read), address) })
		if got := n.bodyOf(token, read); strings.Contains(got, topicWord) {
			t.Errorf("the display reads an address in %s: %.2000s", read, got)
		}
	}
}

func (r *running) expectNoAddressInStreams(token, channel string) {
	r.t.Helper()
	if got := r.watch(token, channel).next().String(); strings.Contains(got, topicWord) || !strings.Contains(got, "failing") {
		r.t.Errorf("the display watches %s", got)
	}
	r.follow(r.token, channel).next() // its view must not be shared
	if got := r.follow(token, channel).next().String(); strings.Contains(got, `"detail"`) || !strings.Contains(got, `"state"`) {
		r.t.Errorf("the display follows %s", got)
	}
}

// TestDisplaySeesOnlyTheStateOfDestinations checks the traits of the kinds that send.
func TestDisplaySeesOnlyTheStateOfDestinations(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.must(displayRequest(lobby, "/"))
	caller, _ := n.auth.Displays(sha256.Sum256([]byte(n.issue(n.admin(), lobby))), "127.0.0.1:1")
	scope := caller.Principal.Scope

	for kind, k := range n.kinds {
		if k.Schema.SettingIndex("to") >= 0 && !scope.HidesEntry(kind, "to") {
			t.Errorf("a display reads the recipients of the kind %s", kind)
		}
		sends := slices.Contains([]string{"/channels", "/routes", "/desks", "/sinks"}, k.Folder.String()) || kind == "remote-write"
		if !sends {
			continue
		}
		if !scope.HidesEventsOf(kind) {
			t.Errorf("the kind %s is not known as a destination", kind)
		}
		for _, s := range k.Schema.Settings {
			if !scope.HidesEntry(kind, s.Name) {
				t.Errorf("a display reads the setting %s of the kind %s", s.Name, kind)
			}
		}
		for _, v := range k.Schema.Variables {
			if isText := v.Type == model.TypeString && v.Name != "state"; isText != scope.HidesEntry(kind, v.Name) {
				t.Errorf("the variable %s of the kind %s must be hidden if it is a text, and only then", v.Name, kind)
			}
		}
	}
}
