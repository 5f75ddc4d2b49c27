package main

import (
	"net"
	"sync"
	"time"
)

// cut is the fault that a relay injects into a link.
type cut int

const (
	passing   cut = iota
	silent        // nothing passes, and neither end is notified
	silentIn      // nothing passes to the node that listens
	silentOut     // nothing passes to the node that dials
	refusing      // connections end, and new ones end at once
)

func (c cut) String() string {
	return [...]string{"through", "silent", "silent one way", "silent the other way", "refusing"}[c]
}

// relay is a TCP proxy for a link, which can block traffic. As with a cable, data in transit during
// a silence arrives afterwards.
type relay struct {
	listener net.Listener
	target   func() string

	mu      sync.Mutex // guards the fields below
	fault   cut
	changed chan struct{} // closed when fault changes
	open    map[net.Conn]bool

	work sync.WaitGroup
}

func newRelay(target func() string) (*relay, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r := &relay{listener: listener, target: target, changed: make(chan struct{}), open: map[net.Conn]bool{}}
	r.work.Go(r.accept)
	return r, nil
}

func (r *relay) address() string { return r.listener.Addr().String() }

func (r *relay) set(c cut) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault = c
	close(r.changed)
	r.changed = make(chan struct{})
	if c == refusing {
		r.drop()
	}
}

// drop ends all connections. The caller holds mu.
func (r *relay) drop() {
	for conn := range r.open {
		if tcp, ok := conn.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0) // the other end sees a reset
		}
		_ = conn.Close()
	}
	clear(r.open)
}

func (r *relay) close() {
	_ = r.listener.Close()
	r.set(refusing)
	r.work.Wait()
}

func (r *relay) accept() {
	for {
		from, err := r.listener.Accept()
		if err != nil {
			return
		}
		r.work.Go(func() { r.serve(from) })
	}
}

// track registers a connection, or closes it if the relay is refusing.
func (r *relay) track(conn net.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fault == refusing {
		_ = conn.Close()
		return false
	}
	r.open[conn] = true
	return true
}

func (r *relay) forget(conns ...net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, conn := range conns {
		_ = conn.Close()
		delete(r.open, conn)
	}
}

func (r *relay) serve(from net.Conn) {
	if !r.track(from) || !r.wait(silentIn) {
		return
	}
	to, err := net.DialTimeout("tcp", r.target(), 5*time.Second)
	if err != nil || !r.track(to) {
		r.forget(from)
		return
	}
	var both sync.WaitGroup
	both.Go(func() { r.copyData(to, from, silentIn); r.forget(from, to) })
	both.Go(func() { r.copyData(from, to, silentOut); r.forget(from, to) })
	both.Wait()
}

// copyData copies in one direction.
func (r *relay) copyData(to, from net.Conn, stopped cut) {
	chunk := make([]byte, 32<<10)
	for {
		n, err := from.Read(chunk)
		if n > 0 && r.wait(stopped) {
			if _, err := to.Write(chunk[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// wait blocks until data may pass in one direction. It returns false if the relay is refusing.
func (r *relay) wait(stopped cut) bool {
	for {
		r.mu.Lock()
		now, changed := r.fault, r.changed
		r.mu.Unlock()
		if now != silent && now != stopped {
			return now != refusing
		}
		<-changed
	}
}
