package netcheck

import (
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
)

func outcomes(r Result) string {
	text := fmt.Sprint(r.OK)
	for _, step := range r.Steps {
		text += "; " + strings.TrimSpace(step.Address+" "+step.Outcome)
	}
	return text
}

func TestPortAndLookup(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := uint16(listener.Addr().(*net.TCPAddr).Port)
	if got := outcomes(Port(t.Context(), "127.0.0.1", port)); got != "true; "+listener.Addr().String()+" open" {
		t.Errorf("an open port: %s", got)
	}
	listener.Close()
	if got := outcomes(Port(t.Context(), "127.0.0.1", port)); got != "false; closed" {
		t.Errorf("a closed port: %s", got)
	}
	if got := outcomes(Lookup(t.Context(), "localhost")); !strings.Contains(got, "; 127.0.0.1 found") {
		t.Errorf("localhost: %s", got)
	}
	if r := Lookup(t.Context(), "no name"); r.OK || !strings.Contains(r.Summary, "no such host") {
		t.Errorf("an invalid name: %+v", r)
	}
}

// TestPingAndTraceThroughARouter runs in a network of its own: this machine, a router, and a host.
func TestPingAndTraceThroughARouter(t *testing.T) {
	needs.Root(t)
	needs.Program(t, "ip")
	if !devicetest.InNamespace(t) {
		return
	}
	machine := func() string {
		cmd := exec.CommandContext(t.Context(), "unshare", "--net", "sh", "-c", "echo; exec sleep 60")
		ready, _ := cmd.StdoutPipe()
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Wait() })
		_, _ = ready.Read(make([]byte, 1))
		return strconv.Itoa(cmd.Process.Pid)
	}
	setUp := exec.Command("sh", "-ec", `
		router="nsenter -n -t $1" host="nsenter -n -t $2"
		ip link add v1 type veth peer name v2 netns $1
		$router ip link add v3 type veth peer name v4 netns $2
		up() { $1 ip address add 10.0.$3.$4/24 dev $2; $1 ip address add fd00:$3::$4/64 dev $2 nodad; $1 ip link set $2 up; }
		up env v1 1 1; up "$router" v2 1 2; up "$router" v3 2 1; up "$host" v4 2 2
		ip route add 10.0.0.0/16 via 10.0.1.2; ip route add fd00::/16 via fd00:1::2
		$host ip route add default via 10.0.2.1; $host ip -6 route add default via fd00:2::1
		$router sh -ec 'cd /proc/sys/net; echo 1 >ipv4/ip_forward; echo 1 >ipv6/conf/all/forwarding; echo 0 >ipv4/icmp_ratelimit'
		`, "sh", machine(), machine())
	if output, err := setUp.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}

	for _, host := range []string{"10.0.2.2", "fd00:2::2", "10.0.3.1"} {
		if r, err := Ping(t.Context(), host); err != nil || r.OK == (host == "10.0.3.1") || len(r.Steps) != pings {
			t.Errorf("ping %s: %+v, %v", host, r, err)
		}
	}
	for host, want := range map[string]string{
		"10.0.2.2":  "true; 10.0.1.2 router; 10.0.2.2 reached",
		"fd00:2::2": "true; fd00:1::2 router; fd00:2::2 reached",
		"fd00:3::1": "false; fd00:1::2 " + hopUnreachable,
		"10.1.0.1":  "false; this machine has no route to it",
	} {
		if r, err := Trace(t.Context(), host); err != nil || outcomes(r) != want {
			t.Errorf("trace %s: %s, %v", host, outcomes(r), err)
		}
	}
}
