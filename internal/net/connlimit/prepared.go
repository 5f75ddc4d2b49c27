package connlimit

import (
	"context"
	"errors"
	"net"
	"sync"
)

// maxPreparing limits the connections whose first bytes are awaited. Further ones wait in the
// system's queue.
const maxPreparing = 1024

// preparingListener reads the first bytes of each connection before Accept returns it. Each is read
// in its own goroutine, so that a silent client holds up no other.
type preparingListener struct {
	net.Listener
	// prepare returns the connection to accept, or nil if it has closed it or passed it on.
	prepare func(net.Conn) net.Conn

	start  func()
	ready  chan accepted
	closed context.Context //nolint:containedctx // it ends with Close
	close  context.CancelFunc
}

type accepted struct {
	conn net.Conn
	err  error
}

func newPreparingListener(l net.Listener, prepare func(net.Conn) net.Conn) *preparingListener {
	p := &preparingListener{Listener: l, prepare: prepare, ready: make(chan accepted)}
	p.closed, p.close = context.WithCancel(context.Background())
	p.start = sync.OnceFunc(func() { go p.run() })
	return p
}

// Accept implements net.Listener.
func (p *preparingListener) Accept() (net.Conn, error) {
	p.start()
	select {
	case next := <-p.ready:
		return next.conn, next.err
	case <-p.closed.Done():
		return nil, net.ErrClosed
	}
}

// Close also closes the connections that Accept has not returned yet.
func (p *preparingListener) Close() error {
	p.close()
	return p.Listener.Close()
}

func (p *preparingListener) run() {
	slots := make(chan struct{}, maxPreparing)
	for p.closed.Err() == nil {
		conn, err := p.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			p.close()
		}
		if err != nil {
			p.deliver(accepted{err: err}) // the caller decides how long to back off
			continue
		}

		slots <- struct{}{}
		go func() {
			defer func() { <-slots }()
			stop := context.AfterFunc(p.closed, func() { _ = conn.Close() })
			ready := p.prepare(conn)
			if stop() && ready != nil {
				p.deliver(accepted{conn: ready})
			}
		}()
	}
}

func (p *preparingListener) deliver(next accepted) {
	select {
	case p.ready <- next:
	case <-p.closed.Done():
		if next.conn != nil {
			_ = next.conn.Close()
		}
	}
}
