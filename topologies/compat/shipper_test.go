package compat

import (
	"fmt"
	"net"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestUpgradeKeepsTheReadingOfLogs: what a release has created reads logs as before, until a user says otherwise.
func TestUpgradeKeepsTheReadingOfLogs(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	n := newNode(t, release, "site")
	if _, err := release.run(n.home, "", "get", "/events:shipper_formats"); err == nil {
		t.Log("this release has the setting")
		return
	}
	addresses := map[string]string{}
	create := func(device string) {
		addresses[device] = "127.0.0.1:" + porttest.ReservePort(t)
		n.cli("create", device, "syslog", "tcp="+addresses[device])
	}
	reads := func(device, want string) {
		t.Helper()
		eventually(t, func() error {
			conn, err := net.Dial("tcp", addresses[device])
			if err != nil {
				return err
			}
			defer conn.Close()
			_, err = fmt.Fprintln(conn, "<13>Jan 15 13:10:01 web1 shop: one#012two")
			return err
		})
		n.await("web1", "events", "--path", device, "--where", fmt.Sprintf("message == %q", want))
	}
	restart := func() {
		n.stop()
		n.start(current)
	}

	create("/devices/old")
	restart()
	create("/devices/new")
	n.await(`^ok `, "get", "/devices/old:state")
	restart()
	n.await(`^false `, "get", "/events:shipper_formats")
	reads("/devices/old", "one#012two")
	reads("/devices/new", "one\ntwo")

	n.cli("set", "/devices/old:shipper_formats", "true")
	restart()
	reads("/devices/old", "one\ntwo")
}
