package config

import (
	"net"
	"net/netip"
	"sync"

	"banyan/model"
)

// OnePort reports whether the API and links have the same address. The API's listener then serves both.
func (l *Listeners) OnePort() bool {
	_, port, _ := net.SplitHostPort(l.API)
	return l.API == l.Links && port != "0"
}

// CheckPorts refuses two listeners that the system would not open side by side.
func (l *Listeners) CheckPorts() error {
	apiHost, apiPort, _ := net.SplitHostPort(l.API)
	linksHost, linksPort, _ := net.SplitHostPort(l.Links)
	samePort := apiPort == linksPort && apiPort != "0"
	hostsOverlap := isWildcard(apiHost) || isWildcard(linksHost)
	if !samePort || !hostsOverlap || l.OnePort() {
		return nil
	}
	return &model.Error{
		Kind: model.KindInvalid, Detail: "the API on " + l.API + " and links on " + l.Links + " would both take port " + apiPort,
		Remedy: "give both exactly the same address to serve them on one port, or give links another port",
	}
}

func isWildcard(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.IsUnspecified()
}

// servedElsewhere is a placeholder for the links listener when the API's listener serves both. It
// accepts no connections.
type servedElsewhere struct {
	address net.Addr
	closed  chan struct{}
	once    sync.Once
}

// Accept implements net.Listener.
func (s *servedElsewhere) Accept() (net.Conn, error) {
	<-s.closed
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (s *servedElsewhere) Close() error {
	s.once.Do(func() { close(s.closed) })
	return nil
}

// Addr implements net.Listener.
func (s *servedElsewhere) Addr() net.Addr { return s.address }
