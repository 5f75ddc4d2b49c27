package topologies

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/internal/sys/diskspace"
	"banyan/internal/testing/desktest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const nightTiers = `
network: night
nodes: {hq: {}, north: {}, berlin: {}}
users:
  hq:
    leaver: [{pattern: "/**", right: administer}]
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /north, events: none}
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/**"], right: configure}, mount: /berlin, events: none}
`

// maxCalls is how many alerts fit into one message of ntfy.
const maxCalls = 45

var nightRoles = []string{"first", "successor", "second", "boss"}

func teamName(i int) string { return fmt.Sprint("team", i) }

// helpCall is a fault or an incident at berlin. Its name is that of its device, and is in all its texts.
type helpCall struct {
	hindrances
	kind, name string
	incident   string
	refused    bool // the person who called was told that it could not be stored
}

// night is one network of the matrix, with its hindrances. Nobody on call ever answers.
type night struct {
	*alertNetwork
	*outsiders
	hindrances
	teams []hindrances
	calls []*helpCall
	plant *panels
	log   phoneLog

	// called is when the calls were made, and passable when they could first leave the site. At reported,
	// desks, PagerDuty and controllers have answered.
	called, passable, reported, ended time.Time
}

func runNight(t *testing.T, network hindrances, teams []hindrances, calls []helpCall) {
	t.Parallel()
	n := &night{outsiders: startOutsiders(t), hindrances: network, teams: teams, plant: &panels{states: map[string]*panelState{}}}
	for i, c := range calls {
		c.name = fmt.Sprintf("c%03d", i)
		n.calls = append(n.calls, &c)
	}
	topology, err := Check("night.yaml", []byte(nightTiers), drivers)
	noError(t, err)

	dir := t.TempDir()
	if disk := filepath.Join(dir, "berlin"); n.has("full disk") {
		noError(t, os.Mkdir(disk, 0o700))
		needs.Root(t)
		noError(t, syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=128m,mode=700"))
		defer func() { noError(t, syscall.Unmount(disk, syscall.MNT_DETACH)) }()
	}

	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)))
		s, err := Start(t.Context(), topology, Options{Dir: dir, Drivers: []devices.Driver{n.plant}})
		noError(t, err)
		n.alertNetwork = &alertNetwork{t, s, map[string]*Client{}}
		defer (&faultWatch{alertNetwork: n.alertNetwork}).close()

		n.setUp()
		n.prelude()
		n.callForHelp()
		n.reportBack()
		n.pass(2*nightStep + nightSlack)
		n.ended = time.Now()
		n.judge()
	})
}

// pass lets time pass, and notes when messages arrive: the receivers do not know the virtual time.
func (n *night) pass(d time.Duration) {
	for until := time.Now().Add(d); time.Now().Before(until); {
		time.Sleep(time.Second)
		n.log = append(n.log, n.arrived(time.Now())...)
	}
}

func (n *night) setUp() {
	n.create("hq", "/channels/phones", "webhook", "preset=ntfy", "url="+n.phonesURL+"/all", "personal=true", "title={{.Event}}",
		"text={{range .Alerts}}{{.Event}}|{{printf \"%.50s\" (line .Message)}}\n{{end}}")
	for i, team := range n.teams {
		n.addTeam(teamName(i), team)
	}
	n.create("hq", "/channels/pagerduty", "webhook", "preset=pagerduty", "url="+n.pager.url+"/enqueue", "token=key",
		"api_url="+n.pager.url, "api_token=key", "api_interval=10s")
	n.create("hq", "/routes/pagerduty", "route", "channel=/channels/pagerduty", "severity=critical")
	n.create("hq", "/desks/it", "desk", "preset=servicenow", "url="+n.deskURL, "token="+desktest.Token, "automatic=false", "poll_interval=20s")

	for _, site := range []string{"berlin", "north"} {
		n.create(site, "/alerts/hot", "alert", "watch=/devices/*:heat", "when=value > 0", "severity=critical", "message={name} is hot", "mounted=false")
		n.create(site, "/alerts/damp", "alert", "watch=/devices/*:damp", "when=value > 0", "message={name} is damp", "mounted=false")
	}
	for _, c := range n.calls {
		n.plant.change(c.name, func(s *panelState) { s.damp = strings.HasPrefix(c.kind, "incident") })
		n.create("berlin", "/devices/"+c.name, "panel", "name="+c.name, "poll_interval=4s", "timeout=1s")
	}
	n.pass(20 * time.Second)
	n.set("hq", "/users/leaver:enabled", "false")
}

func (n *night) addTeam(name string, h hindrances) {
	for _, role := range nightRoles {
		topic := name + "-" + role
		switch {
		case role == "first" && h.has("refused address"):
			topic = "refused"
		case role == "first" && h.has("busy server"), role == "second" && h.has("busy server") && h.has("refused address"):
			topic = "busy"
		}
		n.create("hq", "/users/"+name+"-"+role, "user", "rules=pattern,right\n/**,view", "ntfy="+topic)
	}
	if h.has("quiet hours") {
		n.set("hq", "/users/"+name+"-second:quiet_hours", "00:00-08:00")
	}

	hours, author := "", "hq"
	if h.has("empty rota") {
		hours = "08:00-18:00"
	}
	if h.has("disabled author") {
		author = "leaver@hq"
	}
	n.create("hq", "/rotas/"+name, "rota", "users="+name+"-first", "hours="+hours)
	n.create(author, "/routes/"+name, "route", "channel=/rotas/"+name, "severity=critical", fmt.Sprint("repeat=", nightRepeat),
		fmt.Sprintf("escalate=%v /users/%s-second, %v /users/%[2]s-boss", nightStep, name, 2*nightStep))
}

// activeAlerts returns the IDs of the active alerts of berlin's devices, by the device's name.
func (n *night) activeAlerts() map[string]string {
	page, err := n.at("berlin").Alerts.ListAlerts(n.Context(), &apiv1.ListAlertsRequest{Limit: 1000})
	n.must(err)
	ids := map[string]string{}
	for _, a := range page.GetAlerts() {
		if a.GetActive() && !strings.HasSuffix(a.GetDefinition(), "incident-waiting") {
			ids[filepath.Base(a.GetPath())] = a.GetId()
		}
	}
	return ids
}

func (n *night) open(c *helpCall, severity, alert string) error {
	opened, err := incidentsOf(n.at("berlin")).OpenIncident(n.Context(), &apiv1.OpenIncidentRequest{Title: c.name, Severity: severity, Alerts: []string{alert}})
	c.incident = opened.GetIncident().GetId()
	return err
}

func (n *night) update(c *helpCall, action, value string) error {
	_, err := incidentsOf(n.at("berlin")).ActOnIncident(n.Context(), &apiv1.ActOnIncidentRequest{Id: c.incident, Action: action, Value: value})
	return err
}

// prelude is what happens before the calls.
func (n *night) prelude() {
	warnings := n.activeAlerts()
	for _, c := range n.calls {
		switch c.kind {
		case "incident raised":
			n.must(n.open(c, "warning", warnings[c.name]))
		case "incident escalated":
			n.must(n.open(c, "critical", warnings[c.name]))
			n.must(n.update(c, "acknowledge", ""))
		}
	}
	if n.has("failover") {
		n.failOver()
	}
	n.pass(15 * time.Second)

	flapping := slices.DeleteFunc(slices.Clone(n.calls), func(c *helpCall) bool { return !c.has("flapping") })
	for i := 0; i < 3 && len(flapping) > 0; i++ {
		n.comeAndGo(flapping)
	}
	if n.has("summary") {
		n.Cut("berlin", "north")
		n.pass(26 * time.Second)
		n.Heal("berlin", "north")
		n.pass(20 * time.Second)
	}
}

// comeAndGo is one occurrence of some faults, which somebody acknowledges.
func (n *night) comeAndGo(calls []*helpCall) {
	for _, c := range calls {
		n.plant.setFault(c, true)
	}
	n.pass(12 * time.Second)
	ids := n.activeAlerts()
	for _, c := range calls {
		_, err := n.act("berlin", &apiv1.ActOnAlertRequest{Id: ids[c.name], Action: "acknowledge"})
		n.must(err)
		n.plant.setFault(c, false)
	}
	n.pass(12 * time.Second)
}

func (n *night) callForHelp() {
	warnings := n.activeAlerts()
	call := func(c *helpCall) error {
		switch c.kind {
		case "incident opened":
			return n.open(c, "critical", warnings[c.name])
		case "incident raised":
			return n.update(c, "severity", "critical")
		case "incident escalated":
			return n.update(c, "escalate", "")
		}
		n.plant.setFault(c, true)
		return nil
	}

	if n.has("cut link") {
		n.Cut("berlin", "north")
	}
	if n.has("full disk") {
		once, end := context.WithCancel(n.Context())
		end()
		diskspace.KeepBallast(once, n.dir("berlin"))
	}
	n.fillDisk()
	n.called = time.Now()
	for _, c := range n.calls {
		err := call(c)
		if c.refused = err != nil; !n.has("full disk") {
			n.must(err)
		}
	}
	n.pass(2 * time.Second)
	n.crash()

	for n.has("cut link", "full disk") && time.Since(n.called) < reachWithin {
		n.fillDisk()
		n.pass(time.Second)
	}
	n.Heal("berlin", "north")
	n.must(os.RemoveAll(n.filler()))
	n.passable = time.Now()
	n.pass(10 * time.Second)
	for _, c := range n.calls {
		if c.refused {
			n.must(call(c))
		}
	}
	n.pass(20 * time.Second)
}

func (n *night) filler() string { return filepath.Join(n.dir("berlin"), "other-program.log") }

func (n *night) fillDisk() {
	if !n.has("full disk") {
		return
	}
	file, err := os.OpenFile(n.filler(), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	n.must(err)
	for block := make([]byte, 1<<20); err == nil; {
		_, err = file.Write(block)
	}
	n.must(file.Close())
}

func (n *night) crash() {
	if n.has("restart") {
		diskspace.ReleaseBallast(n.dir("berlin")) // as `banyan serve` does; the start would otherwise depend on what the stop has freed
		defer n.fillDisk()
		for _, node := range []string{"berlin", "north", "hq"} {
			n.restart(node)
		}
	}
	if n.has("failover") {
		n.failOver()
	}
}

// failOver stands for a new leader at HQ, which has all commits, and the mirrors of when it last led.
func (n *night) failOver() {
	n.must(n.Kill("hq"))
	mirrors, other := filepath.Join(n.dir("hq"), "mirrors"), n.dir("hq")+"-other"
	n.must(os.MkdirAll(other, 0o700))
	n.must(os.Rename(mirrors, other+"-next"))
	n.must(os.Rename(other, mirrors))
	n.must(os.Rename(other+"-next", other))
	n.restart("hq")
}

// reportBack applies the hindrances that come once a call is under way.
func (n *night) reportBack() {
	n.createTickets()
	n.pass(time.Until(n.passable.Add(reachWithin)))

	n.reported = time.Now()
	for i, team := range n.teams {
		if team.has("change of shift") {
			n.callAtHQ("/rotas/"+teamName(i), "add_override", map[string]string{"user": teamName(i) + "-successor", "for": "8h"})
		}
	}
	for _, c := range n.calls {
		n.must(n.answerAtDesk(c))
		n.must(n.pager.answer(c, time.Now()))
		n.plant.answer(c)

		path := "/north/berlin/devices/" + c.name
		if c.has("move") {
			n.move("hq", path, path+"b", false)
			path += "b"
		}
		if c.has("handover") {
			n.handOver("hq", &apiv1.HandOverRequest{Path: path, To: "/north/devices/" + c.name, NoSecrets: true})
		}
	}
	n.pass(25 * time.Second)
	n.pager.lapse(time.Now())
	n.crash()
	n.pass(15 * time.Second)
}

func (n *night) createTickets() {
	ticketed := slices.DeleteFunc(slices.Clone(n.calls), func(c *helpCall) bool { return len(c.from("desk")) == 0 })
	faults := n.activeAlerts()
	for _, c := range ticketed {
		if c.incident == "" {
			n.must(n.open(c, "warning", faults[c.name]))
		}
	}
	n.pass(5 * time.Second)
	for _, c := range ticketed {
		n.callAtHQ("/desks/it", "take", map[string]string{"incident": c.incident})
	}
}

func (n *night) callAtHQ(path, function string, arguments map[string]string) {
	_, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: path, Function: function, Texts: arguments})
	n.must(err)
}
