package snmptrap

import (
	"context"
	"encoding/binary"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

const (
	readAtOnce    = 32
	maxDatagram   = 65535
	kernelBuffer  = 8 << 20
	controlLength = 128 // control messages of one datagram: drop counter and local address
)

// socket reads datagrams in batches, together with the kernel's drop counter.
type socket struct {
	conn   *net.UDPConn
	batch  *ipv4.PacketConn // the same socket; batch reads work for IPv6 too
	slots  []ipv4.Message
	losses uint32 // the kernel's drop counter at the last read
}

func openSocket(ctx context.Context, address string) (*socket, error) {
	config := net.ListenConfig{Control: func(network, _ string, raw syscall.RawConn) error { return prepare(network, raw) }}
	conn, err := config.ListenPacket(ctx, "udp", address)
	if err != nil {
		return nil, err
	}
	s := &socket{conn: conn.(*net.UDPConn), slots: make([]ipv4.Message, readAtOnce)}
	s.batch = ipv4.NewPacketConn(s.conn)
	for i := range s.slots {
		s.slots[i].Buffers = [][]byte{make([]byte, maxDatagram)}
		s.slots[i].OOB = make([]byte, controlLength)
	}
	return s, nil
}

// prepare enlarges the receive buffer, and enables the drop counter and each datagram's local
// address. On a host with several addresses, a response must come from the one that was addressed.
func prepare(network string, raw syscall.RawConn) error {
	var err error
	failed := raw.Control(func(fd uintptr) {
		at := int(fd)
		if unix.SetsockoptInt(at, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, kernelBuffer) != nil { // needs CAP_NET_ADMIN, and can exceed net.core.rmem_max
			_ = unix.SetsockoptInt(at, unix.SOL_SOCKET, unix.SO_RCVBUF, kernelBuffer) // a smaller buffer is no reason to fail
		}
		if err = unix.SetsockoptInt(at, unix.SOL_SOCKET, unix.SO_RXQ_OVFL, 1); err != nil {
			return
		}
		if network == "udp6" {
			err = unix.SetsockoptInt(at, unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1)
		} else {
			err = unix.SetsockoptInt(at, unix.IPPROTO_IP, unix.IP_PKTINFO, 1)
		}
	})
	if failed != nil {
		return failed
	}
	return err
}

// read waits for datagrams and returns copies of them, with the number that the kernel has dropped
// since the last call.
func (s *socket) read(into []datagram) (received []datagram, dropped int64, err error) {
	n, err := s.batch.ReadBatch(s.slots, 0)
	if err != nil {
		return nil, 0, err
	}
	size := 0
	for i := range s.slots[:n] {
		size += s.slots[i].N + s.slots[i].NN
	}
	memory := make([]byte, 0, size)
	for i := range s.slots[:n] {
		m := &s.slots[i]
		from, ok := m.Addr.(*net.UDPAddr)
		if !ok {
			continue
		}
		at := len(memory)
		memory = append(memory, m.Buffers[0][:m.N]...)
		d := datagram{bytes: memory[at:len(memory):len(memory)], sender: from.AddrPort()}
		at = len(memory)
		var losses uint32
		memory, losses = appendReplyControl(memory, m.OOB[:m.NN])
		d.replyControl = memory[at:len(memory):len(memory)]
		if losses != 0 {
			dropped += int64(losses - s.losses) // correct even when the counter wraps
			s.losses = losses
		}
		into = append(into, d)
	}
	return into, dropped, nil
}

// appendReplyControl extracts a datagram's local address from its control messages, in the form that
// sets the source of a response, and returns the drop counter. Routing chooses the interface, except
// for link-local addresses.
func appendReplyControl(to, control []byte) (replyControl []byte, losses uint32) {
	for len(control) > 0 {
		head, data, rest, err := unix.ParseOneSocketControlMessage(control)
		if err != nil {
			break
		}
		whole := control[:len(control)-len(rest)]
		control = rest
		switch {
		case head.Level == unix.SOL_SOCKET && head.Type == unix.SO_RXQ_OVFL && len(data) >= 4:
			losses = binary.NativeEndian.Uint32(data)
		case head.Level == unix.IPPROTO_IP && head.Type == unix.IP_PKTINFO && len(data) >= unix.SizeofInet4Pktinfo:
			clear(data[:4])
			to = append(to, whole...)
		case head.Level == unix.IPPROTO_IPV6 && head.Type == unix.IPV6_PKTINFO && len(data) >= unix.SizeofInet6Pktinfo:
			if at, _ := netip.AddrFromSlice(data[:16]); !at.IsLinkLocalUnicast() {
				clear(data[16:20])
			}
			to = append(to, whole...)
		}
	}
	return to, losses
}

// answer sends a response to a datagram's sender, from the address that it was sent to.
func (s *socket) answer(d *datagram, message []byte) error {
	_, _, err := s.conn.WriteMsgUDPAddrPort(message, d.replyControl, d.sender)
	return err
}

// interrupt ends current and future reads. Responses can still be sent.
func (s *socket) interrupt() { _ = s.conn.SetReadDeadline(time.Unix(1, 0)) } // fails only on a closed socket

func (s *socket) address() string { return s.conn.LocalAddr().String() }

func (s *socket) close() { _ = s.conn.Close() } // closing a UDP socket loses nothing
