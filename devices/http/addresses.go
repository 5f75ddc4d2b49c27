package http

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
)

const (
	// untriedPolls is how long an address counts as dead without being tried again. A name server that
	// rotates its answers puts it first again well within that.
	untriedPolls = 30
	maxDead      = 16
)

// deadAddresses has the addresses of a site that take no connections while another does, each with the
// polls since it was last tried. Clients fall back to the next address, so the site only seems slow.
type deadAddresses map[netip.AddrPort]int

// update takes the outcomes of a poll's connection attempts. An address counts only beside a working one
// of its IP version, since many networks have no route for IPv6.
func (d deadAddresses) update(connected map[netip.AddrPort]bool) {
	if len(connected) == 0 { // the connection was kept
		return
	}
	for address := range d {
		d[address]++
	}

	works := map[bool]bool{} // by whether it is IPv4
	for address, ok := range connected {
		works[address.Addr().Is4()] = works[address.Addr().Is4()] || ok
	}
	for address, ok := range connected {
		if ok {
			delete(d, address)
		} else if _, known := d[address]; works[address.Addr().Is4()] && (known || len(d) < maxDead) {
			d[address] = 0
		}
	}
	maps.DeleteFunc(d, func(_ netip.AddrPort, polls int) bool { return polls > untriedPolls })
}

func (d deadAddresses) String() string {
	var all []string
	for _, address := range slices.SortedFunc(maps.Keys(d), netip.AddrPort.Compare) {
		all = append(all, address.String())
	}
	return strings.Join(all, ", ")
}
