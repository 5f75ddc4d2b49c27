package cabling

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
)

func TestGateways(t *testing.T) {
	hex := func(a ...byte) string { return fmt.Sprintf("%08X", binary.NativeEndian.Uint32(a)) }
	routes := "Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\n" +
		"eth0\t00000000\t" + hex(192, 0, 2, 1) + "\t0003\t0\t0\t0\t00000000\n" +
		"tun0\t00000000\t00000000\t0001\t0\t0\t0\t00000000\n" +
		"eth0\t" + hex(10, 0, 0, 0) + "\t" + hex(192, 0, 2, 9) + "\t0003\t0\t0\t0\t" + hex(255, 0, 0, 0) + "\n"
	if got := gateways(routes); !slices.Equal(got, []string{"192.0.2.1"}) {
		t.Errorf("got %q", got)
	}
}

// TestAttachment has a dead router with a dead switch on it, which sees a host.
func TestAttachment(t *testing.T) {
	router, sw, lone := model.MustPath("/devices/router"), model.MustPath("/devices/sw"), model.MustPath("/devices/lone")
	g := graph.Join([]*graph.Device{
		{Path: router, Chassis: "r", Addresses: []string{"192.0.2.1"}},
		{Path: sw, Sightings: []graph.Sighting{{Port: "1", Chassis: "r"}, {Port: "2", Chassis: "00005e005301"}}},
		{Path: lone},
	})
	dead := graph.Status{State: graph.Dead, Since: 5}
	gateway := host{Gateways: []string{"192.0.2.1"}}
	both := host{MACs: map[string]bool{"00005e005301": true}, Gateways: gateway.Gateways}
	for _, c := range []struct {
		setting string
		host    host
		want    string // the attachment, and the causes of the router and the switch
	}{
		{"", host{}, "unknown / /"},
		{"", gateway, "gateway / /devices/router"},
		{"", both, "host /devices/sw /"},
		{"/devices/router", both, "setting / /devices/router"},
		{"/devices/router, /devices/sw", both, "setting / /"},
		{"/devices/lone", both, "unknown / /"},
	} {
		n := &network{Graph: g, nodes: map[model.Path]int{router: 0, sw: 1, lone: 2}, status: []graph.Status{dead, dead, {}, {}}}
		n.attach(c.setting, c.host)
		n.verdicts = n.Outage(n.status, n.attached, n.self)
		first, _ := n.explainDevice(0, dead)
		second, _ := n.explainDevice(1, dead)
		if got := fmt.Sprint(n.attachment, " ", first, " ", second); got != c.want {
			t.Errorf("%q, %v: got %s, want %s", c.setting, c.host, got, c.want)
		}
		for node := range 2 {
			if cause, doubt := n.explainDevice(node, graph.Status{State: graph.Alive, Since: 9}); doubt || !cause.IsRoot() {
				t.Errorf("a device that answers is behind %s", cause)
			}
		}
	}
}
