package peering

import (
	"slices"

	"banyan/pki"
)

// dialPlan says where to find a peer.
type dialPlan struct {
	link       string      // selects the fault injection and the byte counter; empty while joining
	addresses  []string    // as configured; an address may end in a URL path
	announced  []string    // the addresses that were announced by the peer rather than configured
	to         Destination // the addresses without paths, which only a WebSocket uses
	serverName bool        // as in LinkConfig

	// stalled, if not nil, is called when a handshake times out and the search continues.
	stalled func(error)
}

func newPlan(link string, addresses []string, proxy Proxy, serverName bool) dialPlan {
	p := dialPlan{link: link, addresses: addresses, to: Destination{Proxy: proxy}, serverName: serverName}
	for _, address := range addresses {
		if at, _ := pki.CutPath(address); !slices.Contains(p.to.Addresses, at) {
			p.to.Addresses = append(p.to.Addresses, at)
		}
	}
	return p
}

// pathsAt returns the paths of the addresses that begin with a HOST:PORT; "" stands for none.
func (p *dialPlan) pathsAt(hostPort string) (paths []string) {
	for _, address := range p.addresses {
		if at, path := pki.CutPath(address); at == hostPort {
			paths = append(paths, path)
		}
	}
	return paths
}

// configured returns the configured address that corresponds to a HOST:PORT and a connection method.
func (p *dialPlan) configured(hostPort string, w way) string {
	if paths := p.pathsAt(hostPort); !w.tunnel && len(paths) > 0 {
		return hostPort + paths[0]
	}
	return hostPort + w.path
}
