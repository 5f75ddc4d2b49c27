package devicehub

import (
	"net/netip"

	"banyan/devices"
)

var _ devices.Prompter = (*contextSink)(nil)

// Prompt requests early polls of the devices with these addresses. Tenants may use the same addresses,
// so it reaches only the devices in this device's folder: its tenant's, or the node's own.
func (p *contextSink) Prompt(addresses map[netip.Addr]bool) {
	s := p.slots.Load()
	if s == nil {
		return
	}
	p.hub.Manager.Prompt(addresses, folderOf(p.hub.tree, s.path).Contains)
}
