package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// standbyTiers has two relays, so that the report of one passes the other.
const standbyTiers = `
network: standby
nodes:
  hq: {}
  north: {}
  east: {}
  partner: {}
  berlin:
    devices:
      /devices/sim: {kind: simulator, poll_interval: 2s}
      /devices/safe: {kind: simulator, poll_interval: 2s}
links:
  - {provider: north, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: administer}, mount: /regions/north, events: none}
  - {provider: east, consumer: north, dials: provider, export: *all, mount: /sites, events: none}
  - {provider: berlin, consumer: east, dials: provider, export: *all, mount: /berlin, events: none}
  - {provider: berlin, consumer: partner, dials: provider, export: *all, mount: /berlin, events: none}
users:
  hq:
    confined: [{pattern: "/regions/north/sites/berlin/channels/**", right: administer}]
`

// standbyWay lists each provider on the way from HQ with its consumer.
var standbyWay = [][2]string{{"north", "hq"}, {"east", "north"}, {"berlin", "east"}}

// onStandby runs f with a receiver behind a standby route that HQ has given to berlin. The channel is
// the site's own, since one from above could not reach the test's host.
func onStandby(t *testing.T, f func(*alertNetwork, *toldReceiver)) {
	t.Parallel()
	staff := newTold(t)
	inNetworkOf(t, standbyTiers, func(n *alertNetwork) {
		n.create("berlin", "/channels/staff", "webhook", "url="+staff.URL)
		n.create("berlin", "/alerts/hot", "alert", "watch=/devices/*:setpoint", "when=settings.step > 80", "message={name} is hot")
		time.Sleep(time.Second)
		n.create("hq", berlinAtHQ+"/routes/staff", "route", "channel=/channels/staff", "standby_after=30s", "definitions=/alerts/hot, /alerts/device-down", "unknown_after=0s")
		f(n, staff)
	})
}

func TestStandbyRouteCoversACutAtAnyHop(t *testing.T) {
	needs.Time(t)
	onStandby(t, func(n *alertNetwork, staff *toldReceiver) {
		n.set("berlin", "/devices/safe:step", "90")
		time.Sleep(5 * time.Second)
		n.actOnOnly("hq", "acknowledge")
		for _, link := range standbyWay {
			n.set("berlin", "/devices/sim:step", "90")
			staff.expect(n, 2*time.Minute, "")
			n.mentions("hq", berlinAtHQ+"/routes/staff:detail", "only while hq is unreachable")

			n.Cut(link[0], link[1])
			staff.expect(n, 29*time.Second, "")
			staff.expect(n, 30*time.Second, "raised sim is hot 0")
			n.Heal(link[0], link[1])
			staff.expect(n, time.Minute, "")
			n.set("berlin", "/devices/sim:step", "1")
			staff.expect(n, 10*time.Second, "resolved sim is hot 0")
		}

		n.Cut("berlin", "partner")
		n.set("berlin", "/devices/sim:step", "90")
		staff.expect(n, 2*time.Minute, "")
	})
}

func TestStandbyRouteFollowsRenamedNodes(t *testing.T) {
	needs.Time(t)
	onStandby(t, func(n *alertNetwork, staff *toldReceiver) {
		n.set("berlin", "/devices/sim:step", "90")
		time.Sleep(time.Minute)
		for _, link := range standbyWay {
			n.set(link[0], "/links/"+link[1]+":peer_name", "new-"+link[1])
			staff.expect(n, 2*time.Minute, "")
		}
		for _, relay := range []string{"north", "east"} {
			n.restart(relay)
			staff.expect(n, 2*time.Minute, "")
		}
		n.mentions("berlin", "/routes/staff:detail", "only while new-hq is unreachable")

		n.Cut("north", "hq")
		staff.expect(n, time.Minute, "raised sim is hot 0")
	})
}

func TestStandbyRouteSparesPlannedRestarts(t *testing.T) {
	needs.Time(t)
	onStandby(t, func(n *alertNetwork, staff *toldReceiver) {
		n.set("berlin", "/devices/sim:step", "90")
		for _, node := range []string{"hq", "north", "east", "berlin"} {
			n.stopAsPlanned(node)
			time.Sleep(90 * time.Second)
			n.must(n.Restart(node))
			staff.expect(n, time.Minute, "")
		}
		n.restart("berlin") // the relays do not report again
		staff.expect(n, time.Minute, "")

		n.stopAsPlanned("hq")
		staff.expect(n, 2*time.Minute, "")
		staff.expect(n, time.Minute, "raised sim is hot 0")
		n.restart("berlin")
		n.set("berlin", "/devices/safe:step", "90")
		staff.expect(n, time.Minute, "raised safe is hot 0")
	})
}

func TestStandbyRouteInCoverageAndDrills(t *testing.T) {
	needs.Time(t)
	atHQ := newTold(t)
	onStandby(t, func(n *alertNetwork, staff *toldReceiver) {
		n.expectHoles("hq", berlinAtHQ+"/devices", "notified", "hole no-route 0; hole route-withholds 2")
		report := n.coverage("hq", berlinAtHQ+"/devices")
		n.same("the devices on standby", report.Standby, 2)
		n.same("the receiver", report.Devices[0].Standby[0].Target, berlinAtHQ+"/channels/staff")

		n.create("hq", "/channels/ops", "webhook", "url="+atHQ.URL)
		n.create("hq", "/routes/ops", "route", append(ofDeadDevices, "channel=/channels/ops")...)
		id := n.drill()
		atHQ.expect(n, 10*time.Second, drillRaised)
		n.contains("the explanation", n.explained("hq", id), "routes/staff held")
		staff.expect(n, 70*time.Second, "")
		atHQ.expect(n, 0, drillResolved)

		q := &apiv1.CallRequest{Path: berlinAtHQ + "/checks", Function: "drill", Texts: map[string]string{"path": berlinAtHQ + "/devices/sim", "cut_off": "true"}}
		_, err := n.at("hq").Tree.Call(n.Context(), q)
		n.must(err)
		staff.expect(n, 10*time.Second, drillRaised)
		atHQ.expect(n, 0, "")
	})
}

func TestStandbyRouteRefusesWhatWouldMisleadIt(t *testing.T) {
	needs.Time(t)
	onStandby(t, func(n *alertNetwork, _ *toldReceiver) {
		const route = berlinAtHQ + "/routes/staff"
		n.refusesSet("hq", route+":standby_after", "1s", "out of range")
		n.refusesSet("hq", route+":standby_way", "{}", "written by the node")
		n.refusesCreate("berlin", "/routes/own", "route", "which node must be unreachable", "channel=/channels/staff", "standby_after=1m")
		_, err := n.at("east").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/berlin/routes/staff", Function: "report_link", Texts: map[string]string{"up": "true"}})
		n.contains("the refusal", fmt.Sprint(err), "only the relays")

		n.set("berlin", "/routes/staff:standby_after", "1m")
		time.Sleep(2 * time.Minute)
		n.mentions("hq", route+":state", "off-duty")
		n.set("hq", route+":standby_after", "0s")
		time.Sleep(5 * time.Second)
		n.mentions("hq", route+":state", "ok")
	})
}

func (n *alertNetwork) refusesSet(place, address, text, want string) {
	n.Helper()
	_, err := n.at(place).Tree.Set(n.Context(), &apiv1.SetRequest{Address: address, Text: text})
	n.contains("the refusal", fmt.Sprint(err), want)
}

func (n *alertNetwork) refusesCreate(place, path, kind, want string, settings ...string) {
	n.Helper()
	q := &apiv1.CreateRequest{Path: path, Kind: kind, Texts: map[string]string{}}
	for _, s := range settings {
		name, text, _ := strings.Cut(s, "=")
		q.Texts[name] = text
	}
	_, err := n.at(place).Tree.Create(n.Context(), q)
	n.contains("the refusal", fmt.Sprint(err), want)
}
