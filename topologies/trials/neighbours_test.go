package trials

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// cablesAt lists "A:PORT B:PORT STATE" for each cable.
func (t *trial) cablesAt(node string) func() []string {
	return func() (lines []string) {
		answer, err := t.at(node).Tree.Call(t.Context(), &apiv1.CallRequest{Path: "/system", Function: "neighbours"})
		if err != nil {
			return []string{err.Error()}
		}
		for _, row := range answer.GetResults()[0].GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues() {
			cell := func(i int) string { return path.Base(row.GetListValue().GetValues()[i].GetStringValue()) }
			lines = append(lines, fmt.Sprintf("%s:%s %s:%s %s", cell(1), cell(2), cell(3), cell(4), cell(5)))
		}
		return lines
	}
}

// TestRingWithASpur runs real lldpd and snmpd on bridges that form a ring with a spur:
//
//	berlin - s1 - s2 - head - mid - leaf
//	           \  /
//	            s3
func TestRingWithASpur(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	names := []string{"s1", "s2", "s3", "head", "mid", "leaf"}
	s := newSwitches(t, names, [][2]string{{"s1", "s2"}, {"s1", "s3"}, {"s2", "s3"}, {"s2", "head"}, {"head", "mid"}, {"mid", "leaf"}})
	hook := newHookReceiver(t, nil)
	listener, err := net.Listen("tcp", s.subnet+".1:0") // the loopback address is out of HQ's reach
	if err != nil {
		t.Fatal(err)
	}
	receiver := &http.Server{Handler: hook.Config.Handler, ReadHeaderTimeout: time.Minute}
	go func() { _ = receiver.Serve(listener) }()
	t.Cleanup(func() { _ = receiver.Close() })
	file := fmt.Sprintf(`network: ring
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin}
nodes:
  hq:
    listeners: {links: "%[1]s.10:7443", api: "%[1]s.10:8443"}
    contexts:
      /alerts/link-down: {enabled: false}
      /channels/pager: {kind: webhook, url: "http://%[2]s/pager"}
      /channels/leaf: {kind: webhook, url: "http://%[2]s/leaf"}
      /routes/all: {kind: route, paths: "/sites/berlin/devices/**", group_wait: 0s, group_interval: 0s, channel: /channels/pager}
      /routes/leaf: {kind: route, paths: /sites/berlin/devices/leaf, group_wait: 0s, group_interval: 0s, channel: /channels/leaf}
  berlin:
    listeners: {api: "%[1]s.11:8443"}
    contexts:
      /checks/new-switches: {kind: check-override, check: port-down, delay: 13s} # by default it waits for ports after a boot
      /alerts/uplink: {kind: alert, watch: "/devices/*/interfaces/*:oper_status", when: value != "up", delay: 5s, severity: critical}
    devices:
      /devices/leaf-ping: {kind: ping, host: %[3]s, poll_interval: 2s, timeout: 5s}
`, s.subnet, listener.Addr(), s.address("leaf"))
	for _, name := range names {
		file += fmt.Sprintf("      /devices/%s: {kind: snmp, address: %s, community: public, interfaces: \"to-*\", poll_interval: 1s, timeout: 3s}\n", name, s.address(name))
	}
	tr := start(t, file, s.command)
	const devices = "/sites/berlin/devices/"
	subject := func(at, definition string) string {
		return strings.Replace(strings.TrimPrefix(at, devices), "/interfaces/", ":", 1) + " " + path.Base(definition)
	}
	alerts := func() (lines []string) {
		page, err := tr.at("hq").Alerts.ListAlerts(t.Context(), &apiv1.ListAlertsRequest{})
		if err != nil {
			return []string{err.Error()}
		}
		subjects := map[string]string{}
		for _, a := range page.GetAlerts() {
			subjects[a.GetId()] = " behind " + path.Base(a.GetPath())
		}
		for _, a := range page.GetAlerts() {
			if a.GetActive() && strings.HasPrefix(a.GetPath(), devices) {
				lines = append(lines, subject(a.GetPath(), a.GetDefinition())+subjects[a.GetCause()]+map[bool]string{true: " unknown"}[a.GetUnknown()])
			}
		}
		return lines
	}
	// A message may be repeated after a kill, with the same ID.
	pages := func(to string, skip int) func() []string {
		return func() (lines []string) {
			calls := map[string]hookCall{}
			for _, c := range hook.at(to)[skip:] {
				calls[c.ID] = c
			}
			for c := range maps.Values(calls) {
				for _, a := range c.Alerts {
					lines = append(lines, c.Event+" "+subject(a.Path, a.Definition))
				}
			}
			return lines
		}
	}
	in := func(state string, cables ...string) (lines []string) {
		for _, c := range cables {
			lines = append(lines, c+" "+state)
		}
		return lines
	}
	ring := []string{"s1:to-berlin berlin:to-s1", "s1:to-s2 s2:to-s1", "s2:to-s3 s3:to-s2"}
	spur := []string{"head:to-s2 s2:to-head", "head:to-mid mid:to-head", "leaf:to-mid mid:to-leaf"}
	for _, node := range []string{"berlin", "hq"} {
		tr.expect("the cables at "+node, tr.cablesAt(node), in("seen", slices.Concat(ring, spur, []string{"s1:to-s3 s3:to-s1"})...)...)
	}
	tr.expect("the attachment", func() []string { return []string{tr.get("berlin", "/system:attachment").GetValue().GetStringValue()} }, "host")

	tr.until("the checks have learned that the 13 ports are up", 2*time.Minute, func() bool {
		answer, err := tr.at("berlin").Tree.Call(t.Context(), &apiv1.CallRequest{Path: "/checks", Function: "list"})
		if err != nil {
			t.Fatal(err)
		}
		learned := 0
		for _, row := range answer.GetResults()[0].GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues() {
			if cells := row.GetListValue().AsSlice(); slices.Contains(cells, any("port-down")) && slices.Contains(cells, any("ok")) {
				learned++
			}
		}
		return learned == 13
	})

	s.ip("s3", "link set to-s1 down") // the shipped check ignores this end, which is shut down
	cut := []string{"s1:to-s3 uplink", "s3:to-s1 uplink", "s1:to-s3 checks"}
	tr.expect("one cut suppresses nothing", alerts, cut...)
	tr.expect("the pages of the cut", pages("/pager", 0), "raised "+cut[0], "raised "+cut[1], "raised "+cut[2])
	tr.expect("the cut cable is forgotten", tr.cablesAt("berlin"), in("seen", slices.Concat(ring, spur)...)...)

	before := len(hook.at("/pager"))
	power := func(state string) {
		s.ip("head", "link set to-s2 "+state)
		s.ip("head", "link set to-mid "+state)
	}
	power("down")
	outage := slices.Concat(cut, []string{
		"head device-down", "s2:to-head checks behind head", "mid device-down behind head", "leaf device-down behind head", "leaf-ping device-down behind head",
		"s2:to-head uplink", // it is worse than its cause, so it stays in the list, and makes the page critical
	})
	tr.expect("a dead switch is the cause", alerts, outage...)
	tr.expect("a dead switch is one page", pages("/pager", before), "raised head device-down")
	tr.expect("a route that is not told of the cause", pages("/leaf", 0), "raised leaf device-down")

	tr.kill(tr.pid("berlin"))
	tr.expect("the cables of an unreachable site", tr.cablesAt("hq"), in("stale", slices.Concat(ring, spur)...)...)
	tr.restart("berlin")
	tr.expect("the cables after a restart", tr.cablesAt("berlin"), slices.Concat(in("seen", ring...), in("remembered", spur...))...)
	tr.expect("the cause after a restart", alerts, outage...)

	power("up")
	tr.expect("the switch is back", alerts, cut...)
	tr.expect("all pages of the outage", pages("/pager", before), "raised head device-down", "resolved head device-down")
}
