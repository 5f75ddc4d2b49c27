package snmp

import (
	"bytes"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// udpConn is the socket that gosnmp uses. It interrupts a read when the request's context is
// cancelled, which gosnmp itself notices only when it next sends. It also counts datagrams, to
// distinguish no response from mismatched responses.
//
// The socket is not connected, because routers and clusters may answer from another address than
// the one queried. Such a response must have the ID and community of a pending request.
type udpConn struct {
	net.Conn // the socket; gosnmp must not see it as a PacketConn
	socket   *net.UDPConn
	peer     netip.AddrPort

	// Used only by the current request.
	community []byte
	pending   []string // request IDs of the attempts sent
	answers   int      // datagrams received since the last attempt
	total     int      // datagrams received since begin was called
	report    byte     // the report in the last datagram; see reportedCounter

	mu        sync.Mutex // guards cancelled, and the order of deadlines
	cancelled bool       // the request is cancelled, so new deadlines are ignored
}

var past = time.Unix(1, 0)

// newUDPConn replaces a dialled socket, which has resolved the peer and the route, with an
// unconnected one, and closes the dialled one.
func newUDPConn(dialled net.Conn) (*udpConn, error) {
	local := *dialled.LocalAddr().(*net.UDPAddr)
	peer := dialled.RemoteAddr().(*net.UDPAddr).AddrPort()
	_ = dialled.Close() // nothing was sent
	local.Port = 0
	socket, err := net.ListenUDP("udp", &local)
	if err != nil {
		return nil, err
	}
	reportICMPErrors(socket, local.IP.To4() != nil)
	return &udpConn{Conn: socket, socket: socket, peer: netip.AddrPortFrom(peer.Addr().Unmap(), peer.Port())}, nil
}

// begin prepares for the next request.
func (w *udpConn) begin() {
	w.pending = w.pending[:0]
	w.answers = 0
	w.total = 0
	w.report = 0
	w.mu.Lock()
	w.cancelled = false
	w.mu.Unlock()
}

// cancel ends the request that is under way.
func (w *udpConn) cancel() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cancelled = true
	_ = w.Conn.SetDeadline(past) // a closed socket ends the read as well
}

// SetDeadline sets the socket's deadline, unless the request is cancelled.
func (w *udpConn) SetDeadline(t time.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cancelled {
		t = past
	}
	return w.Conn.SetDeadline(t)
}

// Write sends a request to the device.
func (w *udpConn) Write(request []byte) (int, error) {
	e := openEnvelope(request)
	w.community = append(w.community[:0], e.community...)
	w.pending = append(w.pending, string(e.id))
	w.answers = 0
	return w.socket.WriteToUDPAddrPort(request, w.peer)
}

// Read returns the next answer, without padding and with undecodable values isolated.
func (w *udpConn) Read(to []byte) (int, error) {
	for {
		n, from, err := w.socket.ReadFromUDPAddrPort(to)
		if err != nil {
			return 0, err
		}
		e := openEnvelope(to[:n])
		if from.Addr().Unmap() != w.peer.Addr() || from.Port() != w.peer.Port() {
			if !slices.Contains(w.pending, string(e.id)) || !bytes.Equal(e.community, w.community) {
				continue
			}
		}
		w.answers++
		w.total++
		if e.community == nil {
			w.report = reportedCounter(to[:n])
		}
		isolateBadValues(e.varbinds)
		return e.length, nil
	}
}
