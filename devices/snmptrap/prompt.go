package snmptrap

import (
	"net/netip"

	"banyan/devices"
	"banyan/model"
)

// promptingTraps are the traps after which a device's last poll is out of date.
var promptingTraps = map[string]bool{
	"1.3.6.1.6.3.1.1.5.1": true, // coldStart
	"1.3.6.1.6.3.1.1.5.2": true, // warmStart
	"1.3.6.1.6.3.1.1.5.3": true, // linkDown
	"1.3.6.1.6.3.1.1.5.4": true, // linkUp
}

// changedAgents returns the addresses that have sent one of promptingTraps. It includes both the sender
// and the source, because an agent behind NAT names an address at which it is not polled.
func changedAgents(events []model.Event) map[netip.Addr]bool {
	addresses := map[netip.Addr]bool{}
	for i := range events {
		e := &events[i]
		if !promptingTraps[devices.Argument(e.Fields, "trap_oid").Text()] {
			continue
		}
		for _, text := range []string{e.Source, devices.Argument(e.Fields, "network.peer.address").Text()} {
			if address, err := netip.ParseAddr(text); err == nil {
				addresses[address.Unmap().WithZone("")] = true
			}
		}
	}
	return addresses
}
