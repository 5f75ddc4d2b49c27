package isolation

import (
	"context"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const resolveTimeout = 2 * time.Second

// EgressSparingNodes is Egress without this host, the nodes above it, its workers and the hosts of more,
// unless the provider has listed one address and port there. It resolves their names, and so may block.
func EgressSparingNodes(in *tree.Tree, path model.Path, more ...string) *egress.List {
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()

	var nodes []netip.Addr
	for _, address := range append(nodeAddresses(in), more...) {
		if ip, err := netip.ParseAddr(address); err == nil {
			nodes = append(nodes, ip)
			continue
		}
		if !strings.Contains(address, "://") {
			address = "//" + address
		}
		if parsed, err := url.Parse(address); err == nil {
			found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", parsed.Hostname()) // the link reports a name that fails
			nodes = append(nodes, found...)
		}
	}
	return Egress(in, path).SparingHosts(nodes...)
}

// nodeAddresses returns the known addresses of the nodes above this one, and of its workers. The link of a
// worker that dials has none, so those that the worker reports count too.
func nodeAddresses(in *tree.Tree) (addresses []string) {
	toWorker := map[string]bool{}
	for _, mount := range controller.DirectlyBelow(in, controller.MountsPath) {
		point, err := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text())
		if err != nil || point.IsRoot() || point.Parent() != Workers {
			continue
		}
		toWorker[mount.SettingNamed("link").Text()] = true
		system, _ := point.Join(controller.SystemPath) // three segments always fit
		if reading, _ := in.Read(model.Address{Path: system, Name: "addresses"}); reading.Sample.Value.Type() == model.TypeString {
			addresses = append(addresses, controller.SplitList(strings.TrimSuffix(reading.Sample.Value.Text(), ", ..."))...)
		}
	}

	for _, link := range controller.DirectlyBelow(in, controller.LinksPath) {
		if link.SettingNamed("role").Text() == "provider" || toWorker[link.Path.Base()] {
			addresses = append(addresses, controller.SplitList(link.SettingNamed("addresses").Text()+","+link.SettingNamed("peer_members").Text())...)
		}
	}
	return addresses
}
