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
)

const resolveTimeout = 2 * time.Second

// EgressSparingNodes is Egress without this host and the nodes above it, such as a worker's front node,
// unless the provider has listed one address and port there. It resolves their names, and so may block.
func EgressSparingNodes(in controller.View, path model.Path) *egress.List {
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()

	var nodes []netip.Addr
	for _, link := range controller.DirectlyBelow(in, controller.LinksPath) {
		if link.SettingNamed("role").Text() != "provider" {
			continue
		}
		for _, address := range controller.SplitList(link.SettingNamed("addresses").Text() + "," + link.SettingNamed("peer_members").Text()) {
			if !strings.Contains(address, "://") {
				address = "//" + address
			}
			if parsed, err := url.Parse(address); err == nil {
				found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", parsed.Hostname()) // the link reports a name that fails
				nodes = append(nodes, found...)
			}
		}
	}
	return Egress(in, path).SparingHosts(nodes...)
}
