package cabling

import (
	"encoding/binary"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
	"banyan/server/internal/core/controller"
)

// How the node knows where it is plugged in. Without cables, the attachment is empty.
const (
	attachedBySetting = "setting"
	attachedAsHost    = "host"
	attachedByGateway = "gateway"
	attachedUnknown   = "unknown"
)

// host describes the network configuration of the node's own machine.
type host struct {
	MACs     map[string]bool // as graph.MAC writes them
	Gateways []string
}

// thisHost reads the MAC addresses and, on Linux, the default IPv4 gateways. If a sandbox forbids
// reading either, that list is empty.
func thisHost() host {
	h := host{MACs: map[string]bool{}}
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		if mac := graph.MAC(i.HardwareAddr.String()); mac != "" {
			h.MACs[mac] = true
		}
	}
	routes, _ := os.ReadFile("/proc/net/route")
	h.Gateways = gateways(string(routes))
	return h
}

// gateways parses the kernel's routing table, in which addresses are in the byte order of the CPU.
func gateways(routes string) (all []string) {
	for line := range strings.Lines(routes) {
		if f := strings.Fields(line); len(f) >= 8 && f[1] == "00000000" && f[7] == "00000000" {
			if n, err := strconv.ParseUint(f[2], 16, 32); err == nil && n != 0 {
				all = append(all, netip.AddrFrom4([4]byte(binary.NativeEndian.AppendUint32(nil, uint32(n)))).String())
			}
		}
	}
	return all
}

// attach finds where the node is plugged into a network. It tries the setting, then the host's MAC
// addresses, then its gateways. A setting that names devices of this network is final, even if they
// have no cables.
func (n *network) attach(setting string, machine host) {
	n.attached = nil
	n.self = nil
	n.attachment = attachedUnknown
	named := false
	for _, text := range controller.SplitList(setting) {
		path, _ := model.ParsePath(text) // CheckSettings has refused what does not parse
		if node, exists := n.nodes[path]; exists {
			named = true
			if n.Cabled(node) {
				n.attached = append(n.attached, node)
				n.attachment = attachedBySetting
			}
		}
	}
	if len(n.Cables) == 0 {
		n.attachment = ""
	}
	if named || len(n.Cables) == 0 {
		return
	}
	if n.self = n.Host(machine.MACs); len(n.self) > 0 {
		n.attachment = attachedAsHost
		return
	}
	for _, gateway := range machine.Gateways {
		if node, found := n.ByAddress(gateway); found && n.Cabled(node) {
			n.attached = append(n.attached, node)
			n.attachment = attachedByGateway
		}
	}
}

// CheckSettings validates SystemSettings. It does not require the devices to exist: a settings file
// may create them later, and doctor reports an attachment that is unknown.
func CheckSettings(p *controller.Proposal) error {
	args, _ := p.Given(settingAttachedTo)
	for _, text := range controller.SplitList(args.Text()) {
		if path, err := model.ParsePath(text); err != nil || path.Depth() < 2 {
			return model.Errorf(model.KindInvalid, "%s: %.80q is not the path of a device, like /devices/core1", settingAttachedTo, text)
		}
	}
	return nil
}
