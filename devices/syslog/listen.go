package syslog

import (
	"context"
	"errors"
	"net"
	"syscall"

	"banyan/model"
)

// receiveBuffer is the size of the UDP socket's buffer. The kernel charges several times the size
// of a short message, so it holds about 40,000. It covers scheduling pauses; the backlog covers the
// disk.
const receiveBuffer = 16 << 20

// sockets are a device's listening sockets. Unused ones are nil.
type sockets struct {
	datagrams        *net.UDPConn
	plain, encrypted net.Listener
}

// listen opens all sockets, or none.
func listen(ctx context.Context, o *options) (s sockets, err error) {
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	var config net.ListenConfig
	if o.udp != "" {
		conn, err := config.ListenPacket(ctx, "udp", o.udp)
		if err != nil {
			return s, cannotListen("udp", o.udp, err)
		}
		s.datagrams = conn.(*net.UDPConn)
		enlarge(s.datagrams)
	}
	for _, l := range []struct {
		name, address string
		to            *net.Listener
	}{{"tcp", o.tcp, &s.plain}, {"tls", o.tls, &s.encrypted}} {
		if l.address == "" {
			continue
		}
		if o.listen != nil {
			*l.to, err = o.listen(l.address)
		} else {
			*l.to, err = config.Listen(ctx, "tcp", l.address)
		}
		if err != nil {
			return s, cannotListen(l.name, l.address, err)
		}
	}
	return s, nil
}

func (s *sockets) close() {
	if s.datagrams != nil {
		_ = s.datagrams.Close()
	}
	for _, l := range []net.Listener{s.plain, s.encrypted} {
		if l != nil {
			_ = l.Close()
		}
	}
}

func cannotListen(setting, address string, err error) error {
	e := &model.Error{Kind: model.KindUnavailable, Detail: "cannot listen on " + address + ", the setting " + setting, Err: err}
	for _, c := range []struct {
		cause        error
		text, remedy string
	}{
		{syscall.EADDRINUSE, "another program or device on this machine uses this port", "stop it, for example with systemctl disable --now rsyslog, or use another port"},
		{syscall.EACCES, "this node may not use ports below 1024", "grant it the capability CAP_NET_BIND_SERVICE, or use a higher port"},
		{syscall.EADDRNOTAVAIL, "this machine does not have that address", "use one of its addresses, 0.0.0.0 for all IPv4 addresses, or [::] for all"},
	} {
		if errors.Is(err, c.cause) {
			e.Err, e.Remedy = errors.New(c.text), c.remedy
		}
	}
	return e
}
