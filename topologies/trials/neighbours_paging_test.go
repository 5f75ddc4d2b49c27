package trials

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

// spur is a site that polls core-1, the switch access-001 and the UPS behind that.
type spur struct {
	*trial
	office *refsite.Site
	pages  func() []string
}

func startSpur(t *testing.T, interval string) spur {
	t.Helper()
	office, err := refsite.Start(refsite.Config{Switches: refsite.Office})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(office.Close)
	hook := newHookReceiver(t, nil)
	file := fmt.Sprintf(`network: spur
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin}
nodes:
  hq:
    contexts:
      /alerts/link-down: {enabled: false}
      /channels/pager: {kind: webhook, url: "%s/pager"}
      /routes/all: {kind: route, paths: "/sites/berlin/devices/**", group_wait: 0s, group_interval: 0s, channel: /channels/pager}
  berlin:
    contexts:
      /system: {attached_to: /devices/core-1}
      /alerts/device-down: {delay: 0s}
    devices:
`, hook.URL)
	for _, name := range []string{"core-1", "access-001", "ups-01"} {
		file += fmt.Sprintf("      /devices/%s: {kind: snmp, address: %q, community: public, poll_interval: %s, timeout: 5s}\n", name, office.Device(name).Address(), interval)
	}
	s := spur{start(t, file, nil), office, func() (lines []string) {
		for _, c := range hook.at("/pager") {
			for _, a := range c.Alerts {
				lines = append(lines, c.Event+" "+path.Base(a.Path))
			}
		}
		return lines
	}}
	s.call("/checks", "set", map[string]string{"check": "reboot", "enabled": "false"})
	s.call("/checks", "set", map[string]string{"check": "port-down", "delay": "3s"})
	s.until("the cables are known", 2*time.Minute, func() bool {
		for _, name := range []string{"core-1", "access-001", "ups-01"} {
			s.call("/devices/"+name, "poll_now", nil)
		}
		// The switch is the first end of its cables only once it is recognized as a monitored device.
		cables := regexp.MustCompile(`(?m)^access-001:\S+ (core-1|ups-01):`).FindAllString(strings.Join(s.cablesAt("berlin")(), "\n"), -1)
		return len(cables) == 2 && s.get("berlin", "/system:attachment").GetValue().GetStringValue() == "setting"
	})
	return s
}

func (s spur) call(at, function string, texts map[string]string) {
	s.Helper()
	if _, err := s.at("berlin").Tree.Call(s.Context(), &apiv1.CallRequest{Path: at, Function: function, Texts: texts}); err != nil && function != "poll_now" {
		s.Fatal(err)
	}
}

// power switches access-001 on or off.
func (s spur) power(on bool) {
	s.Helper()
	change := s.office.Inject
	if on {
		change = s.office.Repair
	}
	if err := change("access-001", refsite.Dead); err != nil {
		s.Fatal(err)
	}
}

// active lists "DEVICE SUPPRESSED" for the active alerts of devices.
func (s spur) active() (lines []string) {
	page, err := s.at("hq").Alerts.ListAlerts(s.Context(), &apiv1.ListAlertsRequest{})
	if err != nil {
		return []string{err.Error()}
	}
	for _, a := range page.GetAlerts() {
		if below, found := strings.CutPrefix(a.GetPath(), "/sites/berlin/devices/"); found && a.GetActive() {
			device, _, _ := strings.Cut(below, "/")
			lines = append(lines, strings.TrimSpace(device+" "+a.GetSuppressed()))
		}
	}
	return lines
}

// The devices are polled once an hour, so only polls that the node adds can tell cause from consequence.
func TestHeavyDeadSwitchIsOnePageWithRarePolls(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startSpur(t, "1h")
	s.power(false)
	s.call("/devices/ups-01", "poll_now", nil)
	s.expect("the outage", s.active, "access-001", "core-1 root-cause", "ups-01 root-cause")
	s.expect("its page", s.pages, "raised access-001")
	s.power(true)
	s.call("/devices/access-001", "poll_now", nil)
	s.expect("the recovery", s.active)
	s.expect("all pages", s.pages, "raised access-001", "resolved access-001")
}

func TestHeavyMaintenanceOfASwitchCoversItsConsequences(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for node, root := range map[string]string{"berlin": "", "hq": "/sites/berlin"} {
		t.Run(node, func(t *testing.T) {
			t.Parallel()
			s := startSpur(t, "2s")
			if _, err := s.at(node).Tree.Create(t.Context(), &apiv1.CreateRequest{Path: "/maintenance/work", Kind: "maintenance", Texts: map[string]string{
				"paths": root + "/devices/access-001", "until": "2099-01-01T00:00:00Z",
			}}); err != nil {
				t.Fatal(err)
			}
			s.power(false)
			s.expect("the outage", s.active, "access-001 maintenance", "core-1 maintenance", "ups-01 maintenance")
			if pages := s.pages(); len(pages) > 0 {
				t.Fatalf("the window let %q through", pages)
			}
			s.setText(node, "/maintenance/work:until", "2001-01-01T00:00:00Z")
			s.expect("after the window", s.active, "access-001", "core-1 root-cause", "ups-01 root-cause")
			s.power(true)
			s.until("the end is reported", 2*time.Minute, func() bool { return slices.Contains(s.pages(), "resolved access-001") })
			s.expect("all pages", s.pages, "raised access-001", "resolved access-001")
		})
	}
}
