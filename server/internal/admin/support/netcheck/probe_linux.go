package netcheck

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// probe sends one datagram with a hop limit, and reads the ICMP error about it from the socket's error queue.
func probe(to netip.AddrPort, hops int) (Step, error) {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(to))
	if errors.Is(err, unix.ENETUNREACH) || errors.Is(err, unix.EHOSTUNREACH) {
		return Step{Outcome: "this machine has no route to it"}, nil
	}
	if err != nil {
		return Step{}, err
	}
	defer conn.Close()
	raw, err := conn.SyscallConn()
	if err != nil {
		return Step{}, err
	}

	level := unix.IPPROTO_IP
	limit := unix.IP_TTL
	queue := unix.IP_RECVERR
	if to.Addr().Is6() {
		level = unix.IPPROTO_IPV6
		limit = unix.IPV6_UNICAST_HOPS
		queue = unix.IPV6_RECVERR
	}
	var refused error
	err = raw.Control(func(fd uintptr) {
		refused = errors.Join(unix.SetsockoptInt(int(fd), level, limit, hops), unix.SetsockoptInt(int(fd), level, queue, 1))
	})
	if err := errors.Join(err, refused); err != nil {
		return Step{}, err
	}

	began := time.Now()
	if err := conn.SetDeadline(began.Add(replyTimeout)); err != nil {
		return Step{}, err
	}
	if _, err := conn.Write([]byte("banyan")); err != nil {
		return Step{Outcome: err.Error()}, nil
	}

	_, err = conn.Read(make([]byte, 1))
	step := Step{Address: to.Addr().String(), Took: time.Since(began), Outcome: hopReached}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return Step{Outcome: hopSilent}, nil
	case err == nil, errors.Is(err, unix.ECONNREFUSED):
		return step, nil
	}
	err = raw.Control(func(fd uintptr) { step.Address, step.Outcome = queuedError(int(fd)) })
	return step, err
}

// queuedError reads a struct sock_extended_err, which is followed by the address of its sender.
func queuedError(fd int) (sender, outcome string) {
	const (
		atOrigin, atType             = 4, 5
		atIPv4, atIPv6               = 16 + 4, 16 + 8
		timeExceeded4, timeExceeded6 = 11, 3
	)
	control := make([]byte, 256)
	_, n, _, _, err := unix.Recvmsg(fd, nil, control, unix.MSG_ERRQUEUE)
	if err != nil {
		return "", hopUnreachable
	}
	messages, _ := unix.ParseSocketControlMessage(control[:n]) // the kernel wrote them

	for _, message := range messages {
		data, expired := message.Data, false
		switch {
		case len(data) >= atIPv4+4 && data[atOrigin] == unix.SO_EE_ORIGIN_ICMP:
			sender = netip.AddrFrom4([4]byte(data[atIPv4:])).String()
			expired = data[atType] == timeExceeded4
		case len(data) >= atIPv6+16 && data[atOrigin] == unix.SO_EE_ORIGIN_ICMP6:
			sender = netip.AddrFrom16([16]byte(data[atIPv6:])).String()
			expired = data[atType] == timeExceeded6
		}
		if expired {
			return sender, hopRouter
		}
	}
	return sender, hopUnreachable
}
