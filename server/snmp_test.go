package server

import (
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"banyan/internal/testing/needs"

	"github.com/gosnmp/gosnmp"
)

// TestHeavyTrapPollsItsSender: a trap polls the node's device at the sender's address, and neither
// one at another address nor a tenant's at the same.
func TestHeavyTrapPollsItsSender(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	acme := c.addTenant("acme", "allow=127.0.0.1")
	_, port, _ := trap(t, nil) // an agent that never answers: a poll counts all the same

	for path, host := range map[string]string{"/devices/switch": "127.0.0.1", "/devices/other": "127.0.0.2", acme.home + "/devices/switch": "127.0.0.1"} {
		c.ok(c.token, "create "+path+" snmp", "address="+host+":"+port, "poll_interval=720h", "timeout=50ms")
		c.until(path+":polls", "2") // a first failure is followed by one retry
	}
	c.ok(c.token, "create /devices/traps snmptrap", "listen=127.0.0.1:0", "communities=public")
	c.until("/devices/traps:state", "ok")
	receiver := netip.MustParseAddrPort(c.textAt("/devices/traps:address"))
	sender := &gosnmp.GoSNMP{Target: "127.0.0.1", Port: receiver.Port(), Version: gosnmp.Version2c, Community: "public", Timeout: gosnmp.Default.Timeout}
	if err := sender.Connect(); err != nil {
		t.Fatal(err)
	}
	defer sender.Close()
	for n := 1; n <= 4; n++ { // coldStart, warmStart, linkDown, linkUp
		name := gosnmp.SnmpPDU{Name: ".1.3.6.1.6.3.1.1.4.1.0", Type: gosnmp.ObjectIdentifier, Value: ".1.3.6.1.6.3.1.1.5." + strconv.Itoa(n)}
		if _, err := sender.SendTrap(gosnmp.SnmpTrap{Variables: []gosnmp.SnmpPDU{name}}); err != nil {
			t.Fatal(err)
		}
		c.until("/devices/switch:polls", strconv.Itoa(n+2))
	}
	for _, path := range []string{"/devices/other", acme.home + "/devices/switch"} {
		if polls := c.textAt(path + ":polls"); polls != "2" {
			t.Errorf("%s has had %s polls", path, polls)
		}
	}
}

// TestHeavyProfileWaitsForItsMIB: a profile with names becomes usable when their module arrives.
func TestHeavyProfileWaitsForItsMIB(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := startNode(t)
	write := func(folder, name, text string) string {
		file := filepath.Join(r.cfg.Data, folder, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	const profile = "kind: snmp\nmatch: {has: pump}\npoints:\n  speed: {oid: [PUMP-MIB::pumpSpeed.0], type: int64}\n"
	file := write("profiles", "pump.yaml", profile)
	refusal := ""
	create := func(want string) {
		t.Helper()
		r.eventually(func() string { return refusal }, func() bool {
			_, refusal = r.command(r.token, "create /devices/pump snmp", "address=127.0.0.1", "enabled=false", "profile=pump")
			return refusal == want || want != "" && strings.Contains(refusal, want)
		})
	}
	create("nor a name in a loaded MIB module")
	write("mibs", "pump.txt", "PUMP-MIB DEFINITIONS ::= BEGIN\npump OBJECT IDENTIFIER ::= { enterprises 99999 }\npumpSpeed OBJECT-TYPE SYNTAX INTEGER ::= { pump 1 }\nEND\n")
	create("")
	if _, err := CheckProfile(file, []byte(profile)); err != nil {
		t.Error(err)
	}
}
