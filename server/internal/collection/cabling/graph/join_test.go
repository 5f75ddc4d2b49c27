package graph

import (
	"fmt"
	"strings"
	"testing"

	"banyan/model"
)

func lines(g *Graph) string {
	name := func(n int) string {
		if n >= len(g.Devices) {
			return "(" + g.Others[n-len(g.Devices)] + ")"
		}
		return string(rune('a' + n))
	}
	var all []string
	for _, c := range g.Cables {
		all = append(all, fmt.Sprintf("%s:%s %s:%s %s", name(c.A.Node), c.A.Port, name(c.B.Node), c.B.Port, strings.Join(c.Protocols, "+")))
	}
	return strings.Join(all, "; ")
}

func TestJoin(t *testing.T) {
	ports := []Port{{Name: "Gi0/1", Description: "GigabitEthernet0/1", MAC: "00:00:5e:00:53:01"}, {Name: "Gi0/2", Description: "GigabitEthernet0/2"}}
	lldp := func(port, chassis, name, remote string, addresses ...string) Sighting {
		return Sighting{Protocol: "lldp", Port: port, Chassis: chassis, Name: name, RemotePort: remote, Addresses: addresses}
	}
	cdp := func(port, name, remote string, addresses ...string) Sighting {
		return Sighting{Protocol: "cdp", Port: port, Name: name, RemotePort: remote, Addresses: addresses}
	}
	sees := func(all ...Sighting) *Device {
		return &Device{Agent: true, Chassis: "00005e0053aa", Ports: ports, Sightings: all}
	}
	later := func(s Sighting) Sighting { s.Since = 9; return s }
	lost := func(s Sighting) Sighting { s.Lost = 5; return s }
	for _, c := range []struct {
		name    string
		devices []*Device
		want    string
	}{
		{"the chassis ID goes before address and name, in any spelling", []*Device{
			sees(lldp("Gi0/1", "00-00-5E-00-53-BB", "c", "00005e005301", "192.0.2.3")), {Chassis: "00005e0053bb", Ports: ports}, {Agent: true, Host: "192.0.2.3", Names: []string{"c"}},
		}, "a:Gi0/1 b:Gi0/1 lldp"},
		{"the address goes before the name", []*Device{
			sees(lldp("Gi0/1", "x", "b", "1", "192.0.2.3")), {Names: []string{"b"}}, {Ping: true, Host: "192.0.2.3"},
		}, "a:Gi0/1 c:1 lldp"},
		{"a name with a domain and a serial number", []*Device{sees(cdp("Gi0/1", "B.example.com(SSI123)", "GigabitEthernet0/2")), {Names: []string{"b"}, Ports: ports}}, "a:Gi0/1 b:Gi0/2 cdp"},
		{"another domain", []*Device{sees(cdp("Gi0/1", "b.example.com", "1")), {Names: []string{"b.example.net"}}}, "a:Gi0/1 (b.example.com):1 cdp"},
		{"a name that two devices have", []*Device{sees(cdp("Gi0/1", "Switch", "1")), {Names: []string{"switch"}}, {Names: []string{"Switch"}}}, "a:Gi0/1 (Switch):1 cdp"},
		{"a name that two neighbours announce", []*Device{
			sees(lldp("Gi0/1", "x", "ap", "1"), lldp("Gi0/2", "y", "ap", "1")), {Names: []string{"ap"}},
		}, "a:Gi0/1 (ap):1 lldp; a:Gi0/2 (ap):1 lldp"},
		{"the name and private address of another chassis", []*Device{
			sees(lldp("Gi0/1", "x", "b", "1", "172.17.0.1")), {Chassis: "y", Names: []string{"b"}, Addresses: []string{"172.17.0.1"}},
		}, "a:Gi0/1 (b):1 lldp"},
		{"parallel cables, from both ends and by both protocols", []*Device{
			sees(lldp("Gi0/1", "x", "", "Gi0/2"), lldp("Gi0/2", "x", "", "Gi0/1"), cdp("Gi0/1", "b", "GigabitEthernet0/2")),
			{Chassis: "x", Names: []string{"b"}, Ports: ports, Sightings: []Sighting{lldp("Gi0/2", "00005e0053aa", "", "Gi0/1"), lldp("Gi0/1", "00005e0053aa", "", "Gi0/2")}},
		}, "a:Gi0/1 b:Gi0/2 cdp+lldp; a:Gi0/2 b:Gi0/1 lldp"},
		{"neither end knows the other's port", []*Device{
			sees(lldp("Gi0/1", "x", "", "517")), {Chassis: "x", Sightings: []Sighting{lldp("ge-0/0/1", "00005e0053aa", "", "9")}},
		}, "a:Gi0/1 b:ge-0/0/1 lldp"},
		{"a neighbour that is not monitored, by both protocols", []*Device{
			sees(cdp("Gi0/1", "phone.example.com", "Port 1"), lldp("Gi0/1", "x", "phone", "P1"), lldp("Gi0/2", "00005e0053cc", "", "00005e0053cd")),
		}, "a:Gi0/1 (phone):Port 1 cdp+lldp; a:Gi0/2 (00:00:5e:00:53:cc):00:00:5e:00:53:cd lldp"},
		{"long and short port names, of devices without interfaces", []*Device{
			{Names: []string{"a"}, Sightings: []Sighting{lldp("Gi0/1", "y", "b", "Gi0/2"), cdp("GigabitEthernet0/1", "b", "GigabitEthernet0/2"), cdp("10103", "b", "GE0/4"), lldp("Gi0/3", "y", "b", "GigabitEthernet0/4")}},
			{Names: []string{"b"}, Sightings: []Sighting{lldp("GigabitEthernet0/4", "x", "a", "Gig 0/3"), lldp("GigabitEthernet0/2", "x", "a", "GigabitEthernet0/1")}},
		}, "a:Gi0/1 b:GigabitEthernet0/2 cdp+lldp; a:Gi0/3 b:GigabitEthernet0/4 cdp+lldp"},
		{"a port that was known by its short name before", []*Device{
			sees(lldp("GigabitEthernet0/1", "x", "phone", "P1"), lost(lldp("Gi0/1", "x", "phone", "P1"))),
		}, "a:GigabitEthernet0/1 (phone):P1 lldp"},
		{"a short name that fits two devices, of which one reports the cable", []*Device{
			{Names: []string{"a"}, Ports: ports, Sightings: []Sighting{cdp("Gi0/1", "b", "GigabitEthernet0/2")}},
			{Names: []string{"b.example.com"}, Ports: ports, Sightings: []Sighting{cdp("Gi0/2", "a.example.com", "GigabitEthernet0/1")}}, {Names: []string{"b.example.net"}},
		}, "a:Gi0/1 b:Gi0/2 cdp"},
		{"only the full name, by CDP, tells the device", []*Device{
			sees(lldp("Gi0/1", "x", "b", "Gi0/2"), cdp("Gi0/1", "b.example.com", "GigabitEthernet0/2")), {Names: []string{"b.example.com"}}, {Names: []string{"b.example.net"}},
		}, "a:Gi0/1 b:Gi0/2 cdp+lldp"},
		{"a pinged host by its short name", []*Device{sees(lldp("Gi0/1", "x", "b", "eth0")), {Ping: true, Host: "b.example.com"}}, "a:Gi0/1 b:eth0 lldp"},
		{"a neighbour that got a domain", []*Device{sees(cdp("Gi0/1", "ap.example.com", "Gi0"), lost(cdp("Gi0/1", "ap", "GigabitEthernet0")))}, "a:Gi0/1 (ap.example.com):Gi0 cdp"},
		{"a lost cable whose port has another neighbour", []*Device{
			sees(later(lldp("Gi0/1", "y", "", "1")), lost(lldp("Gi0/1", "x", "", "1")), lost(lldp("Gi0/2", "x", "", "2"))), {Chassis: "x"}, {Chassis: "y"},
		}, "a:Gi0/1 c:1 lldp; a:Gi0/2 b:2 lldp"},
		{"the cable of a dead switch is plugged in elsewhere", []*Device{
			{Down: true, Sightings: []Sighting{lldp("1", "x", "", "Gi0/1")}}, {Chassis: "x", Ports: ports}, {Sightings: []Sighting{later(lldp("7", "x", "", "Gi0/1"))}},
		}, "b:Gi0/1 c:7 lldp"},
	} {
		if got := lines(Join(c.devices)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestLocalPort(t *testing.T) {
	ports := []Port{
		{Index: 1, Name: "Vlan1", MAC: "00:00:5e:00:53:00"}, {Index: 10101, Name: "GigabitEthernet0/1", MAC: "00:00:5e:00:53:00"},
		{Index: 10102, Name: "GigabitEthernet0/2", Alias: "uplink", MAC: "00:00:5e:00:53:02"}, {Index: 584, Name: "xe-1/0/0"},
	}
	for _, c := range []struct {
		number                int64
		id, description, want string
	}{
		{1, "Gi0/2", "", "GigabitEthernet0/2"}, {1, "00005e005302", "", "GigabitEthernet0/2"}, {7, "7", "uplink", "GigabitEthernet0/2"},
		{1, "00005e005300", "", "GigabitEthernet0/1"}, {1, "", "", "GigabitEthernet0/1"}, {584, "584", "", "xe-1/0/0"}, {1, "Te1/1", "", "Te1/1"}, {9, "", "", "9"},
	} {
		if got, _ := LocalPort(ports, map[int64]int64{1: 10101}, c.number, c.id, c.description); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

// TestForgets: a cable that is no longer reported is kept until its far end shows that it lives.
func TestForgets(t *testing.T) {
	seen := []Sighting{{Port: "1", Chassis: "x"}, {Port: "2", Chassis: "laptop"}, {Port: "3", Chassis: "hub"}}
	near := &Device{Sightings: Remember(Remember(nil, seen, second), nil, 100*second)}
	g := Join([]*Device{near, {Chassis: "x", Sightings: []Sighting{{Port: "1", Chassis: "hub"}}}})
	at := func(state State, since, polled model.Time) Status {
		return Status{state, since * second, polled * second}
	}
	for _, c := range []struct {
		name           string
		far            Status
		portDown, want bool
	}{
		{"not polled since", at(Alive, 1, 99), true, false}, {"answers", at(Alive, 1, 101), false, true}, {"dead for long", at(Dead, 105, 9000), true, false},
		{"just back", at(Alive, 500, 520), false, false}, {"back, and the port stays down", at(Alive, 500, 520), true, true}, {"back for long", at(Alive, 500, 900), false, true},
	} {
		status := append([]Status{at(Alive, 1, 9000), c.far}, make([]Status, len(g.Others))...)
		if direct, laptop, hub := g.Forgets(status, 0, 0, c.portDown), g.Forgets(status, 0, 1, c.portDown), g.Forgets(status, 0, 2, c.portDown); direct != c.want || hub != c.want || !laptop {
			t.Errorf("%s: forgets the cable %t, the laptop %t, the hub %t", c.name, direct, laptop, hub)
		}
	}
}
