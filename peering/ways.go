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

// How a link's connection is carried.
const (
	TransportDirect    = "direct"
	TransportWebSocket = "websocket"
)

// way is one way to get a link's TLS through to the peer at an address.
type way struct {
	named  bool   // the host's name is sent (SNI)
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
	ways := []way{{named: namedFirst}, {named: !namedFirst}}
	if hostName(address) == "" {
		ways = []way{{}}
	}
	for _, path := range paths {
		ways = append(ways, way{tunnel: true, path: path})
	}
	return ways
}

// wayLifetime is how long a way that has worked goes first. After that, the next reconnect finds out
// whether a better one works again.
const wayLifetime = time.Hour

// learnedWays has the way that last worked at each address, so that a link's further connections, and
// its first one after joining, do not repeat the search.
type learnedWays struct {
	mu sync.Mutex
	at map[string]learnedWay
}

type learnedWay struct {
	way
	since model.Time
}

func (l *learnedWays) remember(address string, w way, now model.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.at == nil {
		l.at = map[string]learnedWay{}
	}
	if known, there := l.at[address]; !there || known.way != w {
		l.at[address] = learnedWay{w, now}
	}
}

func (l *learnedWays) expire(now model.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.at, func(_ string, w learnedWay) bool { return time.Duration(now-w.since) > wayLifetime })
}

// order moves the way that has worked at an address to the front.
func (l *learnedWays) order(address string, ways []way) []way {
	l.mu.Lock()
	known, there := l.at[address]
	l.mu.Unlock()

	first := known.way
	first.small = false
	if !there || !slices.Contains(ways, first) {
		return ways
	}
	return append([]way{first}, slices.DeleteFunc(ways, func(w way) bool { return w == first })...)
}

// needSmall reports whether any of the addresses has needed small segments.
func (l *learnedWays) needSmall(addresses []string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(addresses, func(address string) bool { return l.at[address].small })
}
