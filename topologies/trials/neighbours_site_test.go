package trials

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

// TestHeavyCablesOfSitesAndTenants monitors one office from two sites, of which one gives a switch to
// a tenant. Every cable is listed once for each site that has both of its ends, and to a user only as
// far as they may see it.
func TestHeavyCablesOfSitesAndTenants(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	office, err := refsite.Start(refsite.Config{Switches: refsite.Office})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(office.Close)
	device := func(folder, name string) string {
		return fmt.Sprintf("      %s/%s: {kind: snmp, address: %q, community: public, poll_interval: 2s, timeout: 1m}\n", folder, name, office.Device(name).Address())
	}
	tr := start(t, `network: offices
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /sites/berlin}
  - {provider: rome, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /sites/rome}
users:
  hq: {bob: [{pattern: "/sites/berlin/devices/access-001/**", right: none}, {pattern: "/sites/rome/**", right: none}, {pattern: "/**", right: view}]}
  berlin: {eve: [{pattern: "/devices/access-001/**", right: none}, {pattern: "/devices/core-1/cdp_neighbours/**", right: none}, {pattern: "/**", right: view}]}
nodes:
  hq: {}
  rome:
    devices:
`+device("/devices", "access-002")+`  berlin:
    contexts:
      /tenants/acme: {kind: tenant, allow: 127.0.0.0/8}
    devices:
`+device("/devices", "core-1")+device("/devices", "access-001"), nil)
	if _, err := tr.at("berlin").Tree.Create(t.Context(), &apiv1.CreateRequest{Path: "/tenants/acme/devices/access-002", Kind: "snmp", Texts: map[string]string{
		"address": office.Device("access-002").Address(), "community": "public", "poll_interval": "2s", "timeout": "1m",
	}}); err != nil {
		t.Fatal(err)
	}
	// Only the cables between switches are compared. The ports are those of the agents.
	between := func(node, user string) func() []string {
		client, err := tr.network.Client(t.Context(), node, user)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return func() (lines []string) {
			answer, err := client.Tree.Call(t.Context(), &apiv1.CallRequest{Path: "/system", Function: "neighbours"})
			if err != nil {
				return []string{err.Error()}
			}
			for _, row := range answer.GetResults()[0].GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues() {
				cell := func(i int) string { return row.GetListValue().GetValues()[i].GetStringValue() }
				if b, _, _ := strings.Cut(cell(3), "."); strings.Contains(b, "core-") || strings.Contains(b, "access-") {
					lines = append(lines, cell(1)+" "+b+" "+cell(6))
				}
			}
			return lines
		}
	}
	berlin := func(root string) []string {
		return []string{root + "/devices/access-001 " + root + "/devices/core-1 cdp,lldp", root + "/devices/core-1 access-002 cdp,lldp", root + "/tenants/acme/devices/access-002 core-1 cdp,lldp"}
	}
	tr.expect("berlin", between("berlin", "admin"), berlin("")...)
	tr.expect("hq", between("hq", "admin"), slices.Concat(berlin("/sites/berlin"), []string{"/sites/rome/devices/access-002 core-1 cdp,lldp"})...)
	tr.expect("bob", between("hq", "bob"), slices.Concat(berlin("/sites/berlin")[1:], []string{"/sites/berlin/devices/core-1 access-001 cdp,lldp"})...)
	tr.expect("eve", between("berlin", "eve"), "/devices/core-1 access-001 lldp", "/devices/core-1 access-002 lldp", berlin("")[2])

	attachment := func() []string { return []string{tr.get("berlin", "/system:attachment").GetValue().GetStringValue()} }
	tr.expect("without a setting", attachment, "unknown")
	tr.setText("berlin", "/system:attached_to", "/devices/core-1")
	tr.expect("with the setting", attachment, "setting")
}

// expect waits until a list is as wanted, in any order.
func (t *trial) expect(what string, list func() []string, want ...string) {
	t.Helper()
	slices.Sort(want)
	var got []string
	defer func() { t.Logf("%s %s: %q", time.Now().Format(time.TimeOnly), what, got) }()
	t.until(fmt.Sprintf("%s: %q", what, want), 2*time.Minute, func() bool {
		if got = slices.Sorted(slices.Values(list())); slices.Equal(got, want) {
			return true
		}
		<-time.After(200 * time.Millisecond)
		return false
	})
}
