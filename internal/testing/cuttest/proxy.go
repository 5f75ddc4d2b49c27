package cuttest

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

// fault is what the proxy does at the chosen offset. The first two faults truncate a datagram.
type fault string

const (
	none   fault = "does nothing wrong"
	stall  fault = "stalls"
	hangUp fault = "hangs up"
	damage fault = "sends a wrong value"
)

// proxy serves one exchange, and counts the bytes of the answers over all its connections.
type proxy struct {
	server   Server
	address  string
	fault    fault
	offset   int
	endTimer *time.Timer // ends the exchange's context
	work     sync.WaitGroup

	mu     sync.Mutex // guards the rest
	sent   int
	began  time.Time // when the server began to answer
	open   []io.Closer
	closed bool
}

func listen(t *testing.T, server Server, f fault, offset int, end func()) (*proxy, error) {
	p := &proxy{server: server, fault: f, offset: offset, address: "127.0.0.1:0", endTimer: time.AfterFunc(returnWithin, end)}
	if server.Network == "udp" {
		socket, err := net.ListenPacket("udp", p.address)
		if err != nil {
			return nil, err
		}
		p.address = socket.LocalAddr().String()
		p.track(socket)
		p.work.Go(func() { p.relayDatagrams(socket) })
		return p, nil
	}

	if server.Network == "unix" {
		dir, err := os.MkdirTemp("", "") // the name of a test's own folder is too long for a socket
		if err != nil {
			return nil, err
		}
		t.Cleanup(func() { _ = os.Remove(dir) })
		p.address = filepath.Join(dir, "s")
	}
	listener, err := net.Listen(server.Network, p.address)
	if err != nil {
		return nil, err
	}
	p.address = listener.Addr().String()
	p.track(listener)
	p.work.Go(func() { p.relayStreams(listener) })
	return p, nil
}

func (p *proxy) relayStreams(listener net.Listener) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		p.track(client)
		if server := p.dial(client); server != nil {
			p.work.Go(func() {
				_, _ = io.Copy(server, client) // it ends with either connection
				_ = server.Close()
			})
		}
	}
}

// replies writes to the sender of a datagram.
type replies struct {
	socket net.PacketConn
	to     net.Addr
}

func (r replies) Write(datagram []byte) (int, error) { return r.socket.WriteTo(datagram, r.to) }
func (replies) Close() error                         { return nil }

func (p *proxy) relayDatagrams(socket net.PacketConn) {
	servers := map[string]net.Conn{}
	for buffer := make([]byte, 64<<10); ; {
		n, from, err := socket.ReadFrom(buffer)
		if err != nil {
			return
		}
		if servers[from.String()] == nil {
			servers[from.String()] = p.dial(replies{socket, from})
		}
		if server := servers[from.String()]; server != nil {
			_, _ = server.Write(buffer[:n]) // a datagram may be lost
		}
	}
}

// dial connects to the server, and passes its answers to a client. It returns nil if it cannot.
func (p *proxy) dial(client io.WriteCloser) net.Conn {
	server, err := net.Dial(p.server.Network, p.server.Address)
	if err != nil {
		_ = client.Close()
		return nil
	}
	p.track(server)

	p.work.Go(func() {
		for buffer := make([]byte, 64<<10); ; {
			n, err := server.Read(buffer)
			answer, broken := p.pass(buffer[:n])
			if len(answer) > 0 {
				_, _ = client.Write(answer) // the client may have gone
			}
			if broken && p.fault == stall {
				return
			}
			if broken || err != nil {
				_ = client.Close()
				return
			}
		}
	})
	return server
}

// pass returns what the client gets of an answer, and whether it gets no more.
func (p *proxy) pass(answer []byte) (_ []byte, broken bool) {
	if p.server.Rewrite != nil {
		answer = p.server.Rewrite(answer, p.address)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sent == 0 {
		p.began = time.Now()
	}
	at := p.offset - p.sent
	p.sent += len(answer)

	switch {
	case p.fault == none, at >= len(answer):
		if time.Since(p.began) < maxStreamTime {
			p.endTimer.Reset(idleTime)
		}
		return answer, false
	case at >= 0:
		p.endTimer.Reset(settleTime)
	}

	if p.fault != damage {
		return answer[:max(at, 0)], true
	}
	if at >= 0 {
		answer[at] ^= 0x7f // in the first byte of a length, this gives a huge positive number
	}
	return answer, false
}

func (p *proxy) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sent
}

// track registers c to be closed with the proxy.
func (p *proxy) track(c io.Closer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open = append(p.open, c)
	if p.closed {
		_ = c.Close()
	}
}

func (p *proxy) close() {
	p.mu.Lock()
	p.closed = true
	for _, c := range p.open {
		_ = c.Close()
	}
	p.mu.Unlock()

	p.work.Wait()
	p.endTimer.Stop()
}
