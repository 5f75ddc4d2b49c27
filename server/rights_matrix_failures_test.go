package server

import (
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/tree"
)

// The hidden parent of a visible device, and the window that covers both.
const (
	hiddenParent = "/devices/" + secretWord + "-gateway"
	hiddenWindow = "/maintenance/" + secretWord + "-gateway"
	visibleChild = "/devices/new/child"
)

// breakThings brings features into failing states that involve something hidden. It waits for each,
// so that the search for hidden names cannot pass because nothing has happened.
func (p *placement) breakThings() {
	p.admin("remove /maintenance/now") // or no action would run, and nobody be notified
	p.breakParent()
	p.breakDefinitions()
	p.breakDelivery()
	p.refuseClient()

	p.admin("create /devices/" + secretWord + "-gone simulator")
	p.admin("create /devices/new/orphan simulator", "parent=/devices/"+secretWord+"-gone")
	p.admin("remove /devices/" + secretWord + "-gone")
	p.site.until("/devices/new/orphan:state", "misconfigured")

	p.untilText(p.notified.String, "/devices/new/orphan")
	if leaks(p.notified.String()) {
		p.t.Errorf("the user's route has sent %s", aroundLeak.FindString(p.notified.String()))
	}
	p.admin("create /maintenance/last maintenance", "paths=/devices/pump", "from=2199-01-01T00:00:00Z", "until=2200-01-01T00:00:00Z")
	p.awaitContext("/maintenance/last")
}

func (p *placement) admin(line string, arguments ...string) map[string]string {
	p.t.Helper()
	return p.site.ok(p.site.token, line, p.fillAll(arguments)...)
}

// awaitRecord waits for an alert of a definition whose record at the site has a text.
func (p *placement) awaitRecord(definition, text string) (found *alerts.Alert) {
	p.t.Helper()
	waittest.Until(p.t, "an alert of "+definition+" has "+text, func() bool {
		return slices.ContainsFunc(p.site.alerts.Open(), func(a *alerts.Alert) bool {
			found = a
			return a.Definition.Base() == definition && strings.Contains(p.site.textAt(a.Context.String()+":state"), text)
		})
	})
	return found
}

// breakParent raises an alert whose action has a hidden target, and then makes its hidden parent fail.
func (p *placement) breakParent() {
	p.admin("set /alerts/device-down:delay", "0s")
	p.admin("create "+hiddenParent+" simulator", "poll_interval=200ms")
	p.admin("create "+visibleChild+" simulator", "poll_interval=200ms", "parent="+hiddenParent)
	p.site.until(visibleChild+":state", "ok")
	p.admin("create /alerts/private folder")
	p.admin("create /alerts/private/warm alert", "watch="+visibleChild+":setpoint", "when=value > 50", "on_raise=set "+hiddenParent+":setpoint 1")
	p.admin("set "+visibleChild+":setpoint", "60")
	a := p.awaitRecord("warm", ": done")
	p.admin("call /incidents:open", "title=warm", "alerts="+a.ID)

	p.admin("set "+hiddenParent+":fail_ratio", "1")
	p.awaitRecord("warm", `"behind":"`+hiddenParent)
	p.awaitRecord("device-down", `"affected":1`)
	p.admin("create "+hiddenWindow+" maintenance", "paths="+hiddenParent, "until=2200-01-01T00:00:00Z")
	p.awaitRecord("warm", hiddenWindow)
}

func (p *placement) breakDefinitions() {
	p.admin("create /alerts/peak alert", "query=max(setpoint)", "when=value > 1000")
	p.admin("create /alerts/joins alert", "query=setpoint + on () setpoint", "when=value > 1")
	p.admin("create /models/broken model", "interval=1s", `formulas=x = 1 / (0 * sum(values("/devices/*:setpoint")))`)
	p.awaitRecord("peak", "4711.25")
	p.untilText(func() string { return p.site.textAt("/alerts/joins:problem") }, "duplicate series")
	p.untilText(func() string { return p.site.textAt("/alerts/failing:problem") }, "division by zero")
}

// breakDelivery has a route, a sink and a desk fail on what is about the hidden device.
func (p *placement) breakDelivery() {
	p.admin("create /channels/dead webhook", "url=http://{closed}")
	p.admin("create /routes/dead route", "channel=/channels/dead", "group_wait=0s")
	p.admin("create /sinks/dead nats-sink", "address={closed}", "subject=s", "data=alerts")
	p.admin("create /desks/dead desk", "preset=jira", "url=http://{closed}", "token=t", "project=OPS", "poll_interval=1s")
	for _, path := range []string{"/channels/dead", "/sinks/dead", "/desks/dead"} {
		p.site.until(path+":state", "failing")
	}
}

// refuseClient has a broker, whose topics are hidden, refuse a message to one of them.
func (p *placement) refuseClient() {
	address := porttest.Reserve(p.t)
	(&linkedNode{Node: p.site.Node, t: p.t}).confinedUser("sensor", rule("/devices/broker", model.RightOperate))
	p.admin("create /devices/broker mqtt-broker", "listen="+address, "anonymous_user=sensor", "poll_interval=200ms")
	p.site.until("/devices/broker:state", "ok")

	conn, err := net.Dial("tcp", address)
	if err != nil {
		p.t.Fatal(err)
	}
	defer conn.Close()
	packet := func(kind byte, body string) string { return string([]byte{kind, byte(len(body))}) + body }
	name := string([]byte{0, byte(len(secretWord))}) + secretWord
	const connect, publish = 0x10, 0x30
	if _, err := conn.Write([]byte(packet(connect, "\x00\x04MQTT\x04\x02\x00\x3c"+name) + packet(publish, name+"1"))); err != nil {
		p.t.Fatal(err)
	}
	p.untilText(func() string { return p.site.textAt("/devices/broker:last_refusal") }, secretWord)
}

var aroundLeak = regexp.MustCompile(`.{0,300}(` + secretWord + `|4711\.25).{0,100}`)

// readEverything asks, as the user, for each context and alert of the site whose path names nothing hidden.
func (p *placement) readEverything() {
	root := p.fill("{root}")
	call := func(method, format string, args ...any) probe {
		streams := slices.Contains([]string{"TreeService/Watch", "TreeService/Follow", "TreeService/Export"}, method)
		return probe{http.MethodPost, "/banyan.api.v1." + method, fmt.Sprintf(format, args...), streams}
	}

	var probes []probe
	p.site.Tree().Walk(model.Root, nil, func(c *tree.Context) bool {
		path := root + c.Path.String()
		if leaks(path) || c.Path.IsRoot() {
			return true
		}
		probes = append(probes, call("TreeService/Describe", `{"path":%q}`, path))
		if kind := c.Schema.Kind; kind == "mqtt-broker" || kind == alerts.KindOpen && strings.Contains(path, visibleChild) {
			probes = append(probes, call("TreeService/Watch", `{"addresses":[%q]}`, path), call("TreeService/Follow", `{"path":%q}`, path))
		}
		return true
	})
	for _, a := range p.site.alerts.Open() {
		probes = append(probes, call("AlertService/GetAlert", `{"id":%q}`, a.ID), call("AlertService/ExplainAlert", `{"id":%q}`, a.ID))
	}
	probes = append(probes, call("TreeService/Export", `{"path":%q}`, root+"/alerts"), call("EventService/Search", `{"limit":1000}`))

	var all strings.Builder
	for _, probe := range probes {
		_, body, _ := p.send(p.user, probe)
		all.WriteString(body)
		if leaks(body) {
			p.t.Errorf("%v leaks: %s", probe, aroundLeak.FindString(body))
		}
	}
	for _, want := range []string{"its target is hidden", "misconfigured", "refused_clients", "/channels/dead", "alert_raised"} {
		if !strings.Contains(all.String(), want) {
			p.t.Errorf("no answer has %q, so the search proves too little", want)
		}
	}
}
