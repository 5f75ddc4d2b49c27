package peering

import (
	"slices"

	"banyan/pki"
)

// dialPlan says where to find a peer.
type dialPlan struct {
	link       string      // selects the fault injection and the byte counter; empty while joining
	addresses  []string    // as configured, some perhaps with a path
	announced  []string    // those of them that only the peer has named
	to         Destination // the same without paths, which only a WebSocket uses
	serverName bool        // as in LinkConfig

	// stalled, if not nil, is told of a handshake that got no answer, after which the search goes on.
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

// configured returns the configured address that a way to a HOST:PORT has used.
func (p *dialPlan) configured(hostPort string, w way) string {
	if paths := p.pathsAt(hostPort); !w.tunnel && len(paths) > 0 {
		return hostPort + paths[0]
	}
	return hostPort + w.path
}
