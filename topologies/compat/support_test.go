package compat

import (
	"net"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// TestSupportThroughAReleasedRelay grants support, channels and tunnels at the site and at the top. They
// pass a relay of the previous release that grants them too. An older one cannot, and passes none.
func TestSupportThroughAReleasedRelay(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	relay, site := newPair(t, release, current)
	top := newNode(t, current, "top")
	relay.cli("join", top.cli("invite", "north", "--as", "consumer", "--mount", "/north"), "--export", "/**", "--right", "administer")
	works := release.isPrevious(t, current)
	if works {
		relay.cli("set", "/exports/top:allow_support", "true")
		relay.cli("set", "/exports/top:secrets", "true")
		relay.cli("set", "/exports/top:allow_tunnel", "below")
	}

	listener, err := net.Listen("tcp", anyPort)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			_, _ = conn.Write([]byte("hello from the device"))
			_ = conn.Close()
		}
	}()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	site.cli("create", "/devices/plc", "tcp", "address=127.0.0.1:1", "enabled=false")
	site.cli("set", "/exports/hq:allow_tunnel", listener.Addr().String())
	site.cli("set", "/exports/hq:allow_support", "true")
	site.cli("set", "/exports/hq:secrets", "true")
	top.cli("set", "/users/admin:allow_tunnels", "true")
	const far = "/north/sites/site"
	top.await(`^127\.0\.0\.1:1 +good`, "get", far+"/devices/plc:address")

	for _, command := range []string{
		"create " + far + "/channels/staff webhook url=https://127.0.0.1:1", "tunnel " + far + "/devices/plc " + port + " --stdio", "fleet logs " + far,
	} {
		if works {
			top.await("", strings.Fields(command)...)
		} else if _, err := current.run(top.home, "", strings.Fields(command)...); err == nil {
			t.Errorf("%s passes an older relay", command)
		}
	}
}
