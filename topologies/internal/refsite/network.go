package refsite

import (
	"fmt"
	"net/netip"
)

func (d *Device) switchObjects(m *mib) {
	m.row("1.3.6.1.2.1.17.1", 0, cells{1: d.mac(0), 2: len(d.ports), 3: 2}) // BRIDGE-MIB
	d.chassisObjects(m)
	d.neighbourObjects(m)
}

// chassisObjects adds ENTITY-MIB, and Cisco's MIBs for CPU, memory and environment.
func (d *Device) chassisObjects(m *mib) {
	m.row("1.3.6.1.2.1.47.1.1.1.1", 1, cells{
		2: "Simulated " + string(d.Kind), 4: 0, 5: 3, 6: -1, 7: "Chassis", 8: "V01", 9: "1.0", 10: "1.0",
		11: fmt.Sprintf("SIM%06d", d.seed>>16), 12: "Simulated", 13: "SIM-1",
	})
	m.row("1.3.6.1.4.1.9.9.109.1.1.1.1", 1, cells{2: 1, 6: d.cpu(tagGauge32, 1), 7: d.cpu(tagGauge32, 1), 8: d.cpu(tagGauge32, 1)})
	const memory = 512 << 20
	used := uint64(d.memoryUsed() * memory)
	m.row("1.3.6.1.4.1.9.9.48.1.1.1", 1, cells{2: "Processor", 4: 1, 5: gauge(used), 6: gauge(memory - used), 7: gauge((memory - used) / 2)})

	const environment, normal, critical, shutdown = "1.3.6.1.4.1.9.9.13.1", 1, 3, 4
	hot := pick(d.has(Overheated), 45.0, 0)
	m.row(environment+".3.1", 1, cells{2: "Inlet", 3: d.wander(tagGauge32, 2, 22, 27), 4: 56, 5: 0, 6: normal})
	m.row(environment+".3.1", 2, cells{2: Overheated.Part(), 3: d.wander(tagGauge32, 3, 41+hot, 46+hot), 4: 85, 5: 0, 6: pick(hot > 0, critical, normal)})
	m.row(environment+".4.1", 1, cells{2: "Fan 1", 3: normal})
	m.row(environment+".4.1", 2, cells{2: FanFailed.Part(), 3: pick(d.has(FanFailed), critical, normal)})
	m.row(environment+".5.1", 1, cells{2: "Power Supply A", 3: normal, 4: 2})
	m.row(environment+".5.1", 2, cells{2: PowerSupplyFailed.Part(), 3: pick(d.has(PowerSupplyFailed), shutdown, normal), 4: 2})
}

// neighbourObjects adds LLDP-MIB (IEEE 802.1AB) and CISCO-CDP-MIB.
func (d *Device) neighbourObjects(m *mib) {
	const lldp, cdp = "1.0.8802.1.1.2.1", "1.3.6.1.4.1.9.9.23.1"
	const chassisByMAC, portByName = 4, 5
	capabilities := func(k Kind) string { return pick(k == Switch, "\x20", pick(k == Router, "\x08", "\x01")) }
	m.row(lldp+".3", 0, cells{1: chassisByMAC, 2: d.mac(0), 3: d.Name, 4: models[d.Kind].description, 5: capabilities(d.Kind), 6: capabilities(d.Kind)})
	m.row(cdp+".3", 0, cells{1: 1, 4: d.Name})
	for _, p := range d.ports {
		m.row(lldp+".3.7.1", p.index, cells{2: portByName, 3: p.name, 4: p.description})
		index := fmt.Sprintf("0.%d.1", p.index)
		if p.poller != "" {
			m.row(lldp+".4.1.1", index, cells{4: chassisByMAC, 5: "\x02\xba\xff\x00\x00\x00", 6: portByName, 7: fmt.Sprint("eth", d.seed>>16-1), 8: "", 9: p.poller, 10: "Linux"})
		}
		if !p.linked() {
			continue
		}
		far := p.peer.device
		description := models[far.Kind].description
		m.row(lldp+".4.1.1", index, cells{
			4: chassisByMAC, 5: far.mac(0), 6: portByName, 7: p.peer.name, 8: p.peer.description, 9: far.Name, 10: description,
			11: capabilities(far.Kind), 12: capabilities(far.Kind),
		})
		m.row(lldp+".4.2.1", fmt.Sprintf("%s.1.4.%s", index, far.ip), cells{3: 2, 4: len(far.ports), 5: identifier("0.0")})
		if far.Kind == Switch || far.Kind == Router {
			m.row(cdp+".2.1.1", fmt.Sprintf("%d.1", p.index), cells{
				3: 1, 4: string(far.ip.AsSlice()), 5: description, 6: far.Name, 7: p.peer.description, 8: "SIM-1",
				9: pick(far.Kind == Switch, "\x00\x00\x00\x08", "\x00\x00\x00\x01"),
			})
		}
	}
}

// routerObjects adds a voltage sensor (RFC 3433), BGP4-MIB (RFC 4273) and OSPF-MIB (RFC 4750).
func (d *Device) routerObjects(m *mib) {
	d.chassisObjects(m)
	d.neighbourObjects(m)
	failed := d.has(SensorFailed)
	m.row("1.3.6.1.2.1.47.1.1.1.1", 2, cells{2: "Voltage sensor", 4: 1, 5: 8, 6: 1, 7: SensorFailed.Part()})
	m.row("1.3.6.1.2.1.99.1.1.1", 2, cells{1: 4, 2: 8, 3: 0, 4: pick(failed, number(tagInteger, 0), d.wander(tagInteger, 4, 11950, 12100)), 5: pick(failed, 3, 1), 6: "mV"})

	const active, established, start = 3, 6, 2
	m.row("1.3.6.1.2.1.15", 0, cells{1: "\x10", 2: 64496, 4: d.ip})
	for i, address := range []string{BGPDown.Part(), "192.0.2.5"} {
		peer := netip.MustParseAddr(address)
		down := i == 0 && d.has(BGPDown)
		m.row("1.3.6.1.2.1.15.3.1", peer, cells{
			1: pick(down, netip.IPv4Unspecified(), peer), 2: pick(down, active, established), 3: start, 4: pick(down, 0, 4), 5: peer.Next(), 7: peer, 9: 64500 + i,
			10: d.counter(10, 2), 11: d.counter(11, 0.01), 14: pick(down, "\x04\x00", "\x00\x00"), 15: number(tagCounter32, 1),
		})
	}

	const down, full = 1, 8
	m.row("1.3.6.1.2.1.14.1", 0, cells{1: d.ip, 2: 1, 3: 2})
	for _, address := range []string{OSPFDown.Part(), OSPFGone.Part(), "198.51.100.10"} {
		if peer := netip.MustParseAddr(address); address != OSPFGone.Part() || !d.has(OSPFGone) {
			m.row("1.3.6.1.2.1.14.10.1", address+".0", cells{
				1: peer, 2: 0, 3: peer, 4: 2, 5: 1, 6: pick(address == OSPFDown.Part() && d.has(OSPFDown), down, full), 7: number(tagCounter32, 6), 8: gauge(0), 9: 1, 10: 1,
			})
		}
	}
}
