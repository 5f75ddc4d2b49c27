package config

import (
	"net"
	"time"

	"banyan/internal/net/connlimit"

	"golang.org/x/time/rate"
)

// withProxyProtocol requires the PROXY protocol from the senders in listeners.proxy_protocol.
func withProxyProtocol(cfg *Config, name string, l net.Listener) net.Listener {
	senders, _ := ParseProxies(cfg.Listeners.ProxyProtocol) // Validate has checked it
	logs := &rate.Sometimes{Interval: time.Minute}
	return connlimit.WithProxyProtocol(l, senders, func(sender net.Addr, err error) {
		logs.Do(func() {
			cfg.Logger.Warn("a connection was refused: its sender is in listeners.proxy_protocol, but it does not begin with the PROXY protocol",
				"listener", name, "address", sender.String(), "error", err)
		})
	})
}

// logStrayProxyHeader returns the connlimit.Listener.StrayProxyHeader of a listener.
func logStrayProxyHeader(cfg *Config, name string) func(net.Addr) {
	logs := &rate.Sometimes{Interval: time.Minute}
	return func(sender net.Addr) {
		logs.Do(func() {
			cfg.Logger.Warn("a connection was refused: it begins with the PROXY protocol, but its sender is not in listeners.proxy_protocol",
				"listener", name, "address", sender.String())
		})
	}
}
