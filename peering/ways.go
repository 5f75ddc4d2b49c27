package peering

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"banyan/model"
)

// The transports of a link's connection.
const (
	TransportDirect    = "direct"
	TransportWebSocket = "websocket"
)

// way is a connection method: how a link's TLS is carried to the peer at an address.
type way struct {
	sni    bool   // the host's name is sent (SNI)
	tunnel bool   // inside a WebSocket
	path   string // of the WebSocket, before TunnelPath
	small  bool   // in small TCP segments
}

func (w way) transport() string {
	text := TransportDirect
	if w.tunnel {
		text = TransportWebSocket
	}
	if w.small {
		text += ", small packets"
	}
	return text
}

// hostName returns the host of an address if it is a name, and "" for an IP address.
func hostName(address string) string {
	host, _, _ := net.SplitHostPort(address)
	if _, err := netip.ParseAddr(host); err == nil {
		return ""
	}
	return host
}

// waysTo lists the ways to an address in the order of preference. Some load balancers route by the
// server name, and others by its absence.
func waysTo(address string, paths []string, namedFirst bool) []way {
	ways := []way{{sni: namedFirst}, {sni: !namedFirst}}
	if hostName(address) == "" {
		ways = []way{{}}
	}
	for _, path := range paths {
		ways = append(ways, way{tunnel: true, path: path})
	}
	return ways
}

// wayLifetime is how long a way that has worked is tried first. After that, the next reconnect
// checks whether a preferred one works again.
const wayLifetime = time.Hour

// wayCache holds the way that last worked at each address, so that a link's further connections,
// and its first one after joining, do not repeat the search.
type wayCache struct {
	mu        sync.Mutex
	byAddress map[string]cachedWay
}

type cachedWay struct {
	way
	since model.Time
}

func (l *wayCache) remember(address string, w way, now model.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byAddress == nil {
		l.byAddress = map[string]cachedWay{}
	}
	if known, exists := l.byAddress[address]; !exists || known.way != w {
		l.byAddress[address] = cachedWay{w, now}
	}
}

func (l *wayCache) expire(now model.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.byAddress, func(_ string, w cachedWay) bool { return time.Duration(now-w.since) > wayLifetime })
}

// order moves the way that has worked at an address to the front.
func (l *wayCache) order(address string, ways []way) []way {
	l.mu.Lock()
	known, exists := l.byAddress[address]
	l.mu.Unlock()

	first := known.way
	first.small = false
	if !exists || !slices.Contains(ways, first) {
		return ways
	}
	return append([]way{first}, slices.DeleteFunc(ways, func(w way) bool { return w == first })...)
}

// needSmall reports whether any of the addresses has needed small segments.
func (l *wayCache) needSmall(addresses []string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(addresses, func(address string) bool { return l.byAddress[address].small })
}
