package modbus

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/internal/command"
	"banyan/internal/net/egress"
	"banyan/model"
)

// port is a TCP connection or a serial device.
type port interface {
	io.ReadWriteCloser
	SetDeadline(time.Time) error
}

// endpoint is where and how units are reached.
type endpoint struct {
	address string     // HOST:PORT, or the path of a serial device
	rtu     bool       // frames have a CRC instead of an MBAP header
	serial  serialMode // zero for TCP
}

func (e endpoint) isSerial() bool { return e.serial.baud != 0 }

// connection is the one connection to a gateway or a serial port, shared by all devices behind it.
// Gateways accept few connections and a bus carries one request at a time, so devices take turns in
// order of arrival, with commands first.
type connection struct {
	users int // guarded by openConnections.mu

	turn     command.Turn  // held for one request and its response
	suspects chan struct{} // capacity 1: only one unit that timed out last time may queue, and holds this
	waiting  atomic.Int32  // requests that wait for the turn

	// Guarded by turn.
	port        port // nil while closed
	openedFor   endpoint
	openedAt    time.Time
	idleSince   time.Time     // when the last exchange ended
	pause       time.Duration // delay that the last exchange's unit needs before the next request
	received    []byte        // read and not yet parsed
	transaction uint16
	echoes      bool // the adapter echoes what is sent, as some RS-485 adapters do
}

// openConnections holds the connections in use, by address. It is global because a port can be opened
// only once per process.
var openConnections = struct {
	mu        sync.Mutex
	byAddress map[string]*connection
}{byAddress: map[string]*connection{}}

func newConnection() *connection {
	return &connection{suspects: make(chan struct{}, 1)}
}

// acquireConnection returns the connection for an address, and a function that releases it. It does
// not connect.
func acquireConnection(address string, shared bool) (l *connection, release func()) {
	openConnections.mu.Lock()
	defer openConnections.mu.Unlock()
	if l = openConnections.byAddress[address]; l == nil || !shared {
		l = newConnection()
	}
	if shared {
		openConnections.byAddress[address] = l
	}
	l.users++
	return l, sync.OnceFunc(func() {
		openConnections.mu.Lock()
		defer openConnections.mu.Unlock()
		l.users--
		if l.users > 0 {
			return
		}
		l.drop() // safe without the turn: no other user of the connection is left
		if shared {
			delete(openConnections.byAddress, address)
		}
	})
}

func (l *connection) isShared() bool {
	openConnections.mu.Lock()
	defer openConnections.mu.Unlock()
	return l.users > 1
}

// acquire waits for the turn. Suspects, the units that timed out last time, queue one at a time, so
// that several dead units delay a healthy one no more than a single one does.
func (l *connection) acquire(ctx context.Context, suspect bool) (release func(), err error) {
	if suspect {
		select {
		case l.suspects <- struct{}{}:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	l.waiting.Add(1)
	defer l.waiting.Add(-1)
	if err := l.turn.Take(ctx); err != nil {
		if suspect {
			<-l.suspects
		}
		return nil, err
	}
	began := time.Now()
	return func() {
		delayedOthers := l.waiting.Load() > 0
		l.turn.Free()
		switch {
		case suspect && delayedOthers: // give the waiting units as much time as the unresponsive one took
			time.AfterFunc(min(time.Since(began), suspectTurn), func() { <-l.suspects })
		case suspect:
			<-l.suspects
		}
	}, nil
}

// open opens the port unless it is open with these parameters.
func (l *connection) open(ctx context.Context, e endpoint) (fresh bool, err error) {
	if l.port != nil && l.openedFor.serial == e.serial {
		if conn, is := l.port.(net.Conn); is { // a device with another allow-list may have opened it
			return false, egress.Check(ctx, conn.RemoteAddr().String())
		}
		return false, nil
	}
	l.drop()
	var opened port
	if e.isSerial() {
		if opened, err = openSerial(e.address, e.serial); err != nil {
			return true, model.Errorf(model.KindUnavailable, "the serial port cannot be opened: %w", err)
		}
	} else if opened, err = egress.Dial(ctx, "tcp", e.address); err != nil {
		return true, devices.NetworkError("connecting to "+e.address, err)
	}
	l.port = opened
	l.openedFor = e
	l.openedAt = time.Now()
	return true, nil
}

// drop closes the port; the next request opens it again.
func (l *connection) drop() {
	if l.port != nil {
		_ = l.port.Close() // the port is being discarded, so a close error does not matter
	}
	l.port, l.received = nil, nil
}

// readSlice limits one blocking read, so that a cancelled context or a waiting request is noticed soon.
const readSlice = 25 * time.Millisecond

// fill appends what arrives within wait to received, and reports whether anything did.
func (l *connection) fill(wait time.Duration) (bool, error) {
	if err := l.port.SetDeadline(time.Now().Add(wait)); err != nil {
		return false, err
	}
	var buffer [2 * (headerBytes + maxPDU)]byte
	n, err := l.port.Read(buffer[:])
	l.received = append(l.received, buffer[:n]...)
	if n > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		err = nil
	}
	return n > 0, err
}

// drain discards input until the given time has passed and no more arrives.
func (l *connection) drain(ctx context.Context, until time.Time) error {
	for ctx.Err() == nil {
		some, err := l.fill(min(max(time.Until(until), time.Millisecond), readSlice))
		l.received = nil
		if err != nil || !some && !time.Now().Before(until) {
			return err
		}
	}
	return ctx.Err()
}

func (l *connection) send(frame []byte) error {
	const sendTimeout = 5 * time.Second // a frame fits any buffer, so this never passes on a working port
	if err := l.port.SetDeadline(time.Now().Add(sendTimeout)); err != nil {
		return err
	}
	_, err := l.port.Write(frame)
	return err
}
