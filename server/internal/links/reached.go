package links

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/config"
	"banyan/server/internal/controller"
)

// ReachedAt is where other nodes reach this one, as far as it knows: where it listens for links. Where that stands for all addresses of the machine, it is by the names that
// people have for the node, and by the machine's own addresses.
func (l *Links) ReachedAt() string {
	if l.Config.Cluster != nil {
		return strings.Join(l.Config.Cluster.LinkAddresses(), ",")
	}
	at := l.Config.Doors.Address(config.DoorLinks)
	host, port, err := net.SplitHostPort(at)
	if err != nil || !isEverywhere(host) {
		return at
	}
	var all []string
	add := func(host string) {
		if at := net.JoinHostPort(host, port); len(all) < pki.MaxAddresses && !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	for _, name := range controller.APIHosts(l.Tree) {
		if ip, err := netip.ParseAddr(name); name != "localhost" && (err != nil || ip.IsGlobalUnicast()) {
			add(name)
		}
	}
	own, _ := net.InterfaceAddrs() // without them there are the names
	for _, a := range own {
		if network, err := netip.ParsePrefix(a.String()); err == nil && network.Addr().IsGlobalUnicast() {
			add(network.Addr().String())
		}
	}
	if len(all) == 0 {
		add("localhost")
	}
	return strings.Join(all, ",")
}

// isEverywhere reports whether a host to listen at stands for all addresses of the machine. Nobody can dial that.
func isEverywhere(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.IsUnspecified()
}

func CheckAddresses(text string) error {
	list := controller.SplitList(text)
	if len(list) > pki.MaxAddresses {
		return model.Errorf(model.KindInvalid, "%d addresses, at most %d are allowed", len(list), pki.MaxAddresses)
	}
	for _, address := range list {
		host, port, err := net.SplitHostPort(address)
		if err != nil || host == "" || port == "" {
			return model.Errorf(model.KindInvalid, "%q is no address: write host:port", strings.ToValidUTF8(address, "?"))
		}
		if isEverywhere(host) {
			return model.Errorf(model.KindInvalid, "%s stands for all addresses of a machine: write the one at which the other node reaches it", address)
		}
	}
	return nil
}
