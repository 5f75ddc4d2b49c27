package ping

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"banyan/model"
)

// bufferSize is the socket's buffer size in each direction. It must hold the bursts of thousands of
// targets, and the packets that wait for ARP replies from dead hosts: with the default 208 KiB,
// about 270 dead hosts block all others.
const bufferSize = 8 << 20

// socket sends and receives ICMP for one address family. With the privilege it is a raw socket,
// which also sees other programs' messages. Without, it is a ping socket, for which the kernel
// chooses the identifier.
type socket struct {
	ipv6 bool
	raw  bool
	id   uint16
	file *os.File
	conn syscall.RawConn
}

// packet is a message that came in.
type packet struct {
	from     netip.Addr // the sender; for a queued error, the probe's destination
	data     []byte     // starts at the ICMP header
	hops     int        // TTL or hop limit; 0 if unknown
	at       time.Time
	report   string     // for a queued ICMP error, its description; data is then the probe
	reporter netip.Addr // for a queued ICMP error, its sender
}

// openSocket opens a raw socket, or else an unprivileged ping socket.
func openSocket(ipv6 bool, id uint16) (*socket, error) {
	family, protocol := unix.AF_INET, unix.IPPROTO_ICMP
	if ipv6 {
		family, protocol = unix.AF_INET6, unix.IPPROTO_ICMPV6
	}
	s := &socket{ipv6: ipv6, raw: true, id: id}
	fd, err := unix.Socket(family, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, protocol)
	if errors.Is(err, unix.EPERM) || errors.Is(err, unix.EACCES) {
		s.raw = false
		fd, err = unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, protocol)
	}
	switch {
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.EACCES):
		return nil, errPrivilege
	case errors.Is(err, unix.EAFNOSUPPORT):
		return nil, model.Errorf(model.KindUnsupported, "this IP version is disabled on this machine")
	case err != nil:
		return nil, os.NewSyscallError("socket for pings", err)
	}
	if err = s.configure(fd); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	s.file = os.NewFile(uintptr(fd), "icmp")
	if s.conn, err = s.file.SyscallConn(); err != nil {
		return nil, errors.Join(err, s.file.Close())
	}
	return s, nil
}

var errPrivilege = &model.Error{
	Kind: model.KindDenied, Detail: "this node may not send pings",
	Remedy: "give the program the capability: AmbientCapabilities=CAP_NET_RAW in its systemd unit, or setcap cap_net_raw+ep on its file; " +
		"or allow its group: sysctl net.ipv4.ping_group_range=\"0 2147483647\"",
}

// configure sets the buffer sizes, asks for timestamps and hop limits, and selects the ICMP messages
// to receive.
func (s *socket) configure(fd int) error {
	for _, o := range []struct{ force, plain int }{{unix.SO_RCVBUFFORCE, unix.SO_RCVBUF}, {unix.SO_SNDBUFFORCE, unix.SO_SNDBUF}} {
		if unix.SetsockoptInt(fd, unix.SOL_SOCKET, o.force, bufferSize) != nil {
			_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, o.plain, bufferSize) // the kernel caps this at the system's maximum
		}
	}
	err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1)
	if s.ipv6 {
		err = errors.Join(err, unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVHOPLIMIT, 1))
	} else {
		err = errors.Join(err, unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVTTL, 1))
	}
	switch {
	case s.raw && s.ipv6:
		filter := unix.ICMPv6Filter{}
		for i := range filter.Data {
			filter.Data[i] = ^uint32(0)
		}
		for _, kind := range []int{echoReply6, unreachable6, packetTooBig6, timeExceeded6, badParameter6} {
			filter.Data[kind/32] &^= 1 << (kind % 32)
		}
		err = errors.Join(err, unix.SetsockoptICMPv6Filter(fd, unix.IPPROTO_ICMPV6, unix.ICMPV6_FILTER, &filter))
	case s.raw:
		const icmpFilter = 1 // linux/icmp.h
		wanted := 1<<echoReply4 | 1<<unreachable4 | 1<<timeExceeded4 | 1<<badParameter4
		err = errors.Join(err, unix.SetsockoptInt(fd, unix.SOL_RAW, icmpFilter, int(int32(^uint32(wanted)))))
	case s.ipv6:
		err = errors.Join(err, unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVERR, 1), unix.Bind(fd, &unix.SockaddrInet6{}), s.readID(fd))
	default:
		err = errors.Join(err, unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1), unix.Bind(fd, &unix.SockaddrInet4{}), s.readID(fd))
	}
	return err
}

// readID asks the kernel which identifier it chose.
func (s *socket) readID(fd int) error {
	name, err := unix.Getsockname(fd)
	switch at := name.(type) {
	case *unix.SockaddrInet4:
		s.id = uint16(at.Port)
	case *unix.SockaddrInet6:
		s.id = uint16(at.Port)
	}
	return err
}

// errFull means that the send buffer is full.
var errFull = errors.New("the socket's buffer is full")

// send never blocks, because that would delay the pings to all other targets.
func (s *socket) send(to netip.Addr, b []byte) error {
	var address unix.Sockaddr = &unix.SockaddrInet4{}
	if s.ipv6 {
		address = &unix.SockaddrInet6{Addr: to.As16(), ZoneId: zoneOf(to)}
	} else {
		address = &unix.SockaddrInet4{Addr: to.As4()}
	}
	var err error
	failed := s.conn.Control(func(fd uintptr) {
		err = unix.Sendto(int(fd), b, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, address)
		if err != nil && !s.raw && !errors.Is(err, unix.EAGAIN) {
			// The error may belong to an earlier probe: the kernel returns it to the next call.
			err = unix.Sendto(int(fd), b, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, address)
		}
	})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.ENOBUFS) {
		return errFull
	}
	return errors.Join(failed, err)
}

func zoneOf(a netip.Addr) uint32 {
	if a.Zone() == "" {
		return 0
	}
	if n, err := strconv.ParseUint(a.Zone(), 10, 32); err == nil {
		return uint32(n)
	}
	if i, err := net.InterfaceByName(a.Zone()); err == nil {
		return uint32(i.Index)
	}
	return 0
}

// watch calls step whenever there may be input, until it returns true. It fails once the socket is closed.
func (s *socket) watch(step func() bool) error {
	return s.conn.Read(func(uintptr) bool { return step() })
}

// receive returns the next message, or errEmpty. The packet's data points into buf.
func (s *socket) receive(buf []byte) (packet, error) {
	var p packet
	var err error
	control := make([]byte, 512)
	failed := s.conn.Control(func(fd uintptr) {
		var n, controlLen int
		var from unix.Sockaddr
		n, controlLen, _, from, err = unix.Recvmsg(int(fd), buf, control, 0)
		queued := false
		if err != nil && !s.raw {
			if q, x, _, f, e := unix.Recvmsg(int(fd), buf, control, unix.MSG_ERRQUEUE); e == nil {
				n = q
				controlLen = x
				from = f
				err = nil
				queued = true
			}
		}
		if errors.Is(err, unix.EAGAIN) {
			err = errEmpty
			return
		}
		p = packet{from: addressOf(from), data: buf[:max(n, 0)], at: time.Now()}
		if err == nil {
			p.parseControl(control[:controlLen], s.ipv6)
		}
		if s.raw && !s.ipv6 {
			p.data = withoutHeader(p.data)
		}
		if queued && p.report == "" {
			p.data = nil
		}
	})
	if failed != nil {
		return p, os.ErrClosed // the only reason why Control can fail
	}
	return p, err
}

func addressOf(from unix.Sockaddr) netip.Addr {
	switch at := from.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrFrom4(at.Addr)
	case *unix.SockaddrInet6:
		return netip.AddrFrom16(at.Addr)
	}
	return netip.Addr{}
}

// parseControl parses a packet's control messages.
func (p *packet) parseControl(control []byte, ipv6 bool) {
	all, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return
	}
	for _, m := range all {
		level, kind := int(m.Header.Level), int(m.Header.Type)
		ipOption := func(v4, v6 int) bool {
			return level == unix.IPPROTO_IP && kind == v4 || level == unix.IPPROTO_IPV6 && kind == v6
		}
		switch {
		case level == unix.SOL_SOCKET && kind == unix.SO_TIMESTAMPNS && len(m.Data) >= 16:
			stamp := time.Unix(int64(binary.NativeEndian.Uint64(m.Data)), int64(binary.NativeEndian.Uint64(m.Data[8:])))
			p.at = receiveTime(stamp, p.at)
		case ipOption(unix.IP_TTL, unix.IPV6_HOPLIMIT) && len(m.Data) >= 4:
			p.hops = int(binary.NativeEndian.Uint32(m.Data))
		case ipOption(unix.IP_RECVERR, unix.IPV6_RECVERR) && len(m.Data) >= 16:
			// linux/errqueue.h: errno, origin, type, code, ..., then the reporter's address
			p.report = reasonOf(ipv6, m.Data[5], m.Data[6])
			if ipv6 && len(m.Data) >= 16+24 {
				p.reporter = netip.AddrFrom16([16]byte(m.Data[24:40]))
			} else if !ipv6 && len(m.Data) >= 16+8 {
				p.reporter = netip.AddrFrom4([4]byte(m.Data[20:24]))
			}
		}
	}
}

// receiveTime returns the kernel's receive timestamp if it is plausible. That comes from the wall
// clock, which can be set, so it must lie within the last second. The result has a monotonic
// reading, derived from that of now.
func receiveTime(stamp, now time.Time) time.Time {
	if before := now.Round(0).Sub(stamp); before >= 0 && before < time.Second {
		return now.Add(-before)
	}
	return now
}

func (s *socket) close() error { return s.file.Close() }
