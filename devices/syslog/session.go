package syslog

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/net/connlimit"
)

// A connection's buffer doubles whenever a read fills it. The largest holds the longest piece of a
// message with its framing.
const (
	firstBuffer = 4 << 10
	lastBuffer  = 128 << 10
	perDelivery = 1000 // maximum messages per delivery
)

// accept serves the connections of a listener until ctx ends. tlsConfig is nil for plain TCP.
func (d *device) accept(ctx context.Context, l net.Listener, tlsConfig *tls.Config, to chan<- delivery) error {
	var sessions sync.WaitGroup
	defer sessions.Wait()
	if tlsConfig != nil {
		l = connlimit.New(l, connlimit.Config{})
	}
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		conn, err := l.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				_ = conn.Close()
			}
			return nil
		case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, syscall.ENOBUFS), errors.Is(err, syscall.ENOMEM):
			backoff.Sleep(ctx, 50*time.Millisecond) // temporary resource shortage
			continue
		case err != nil:
			return err
		}
		sessions.Go(func() {
			defer func() { _ = conn.Close() }()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			if !d.serve(ctx, conn, tlsConfig, to) {
				d.counts.refused.Add(1)
			}
		})
	}
}

// serve receives from a connection until it ends. It returns false if the connection was refused.
func (d *device) serve(ctx context.Context, conn net.Conn, tlsConfig *tls.Config, to chan<- delivery) bool {
	source := connlimit.Source(conn.RemoteAddr())
	if limited, isTLS := conn.(*connlimit.Conn); isTLS {
		tlsConn := tls.Server(conn, tlsConfig)
		err := tlsConn.HandshakeContext(ctx)
		if hasExpired(err, tlsConfig.ClientCAs) {
			d.counts.expired.Add(1)
		}
		if err != nil || !limited.LetIn() {
			return ctx.Err() != nil
		}
		conn = tlsConn
	}
	s := d.connections.add(source, conn)
	if s == nil {
		return false
	}
	defer d.connections.leave(s)
	d.receive(s, to)
	return true
}

// receive delivers a connection's messages, and does not read on until they are stored.
func (d *device) receive(s *session, to chan<- delivery) {
	from := addressOf(s.RemoteAddr())
	framer := framing{maxSize: d.options.maxSize}
	stored := make(chan struct{}, 1)
	done := func() { stored <- struct{}{} }
	buffer, filled := make([]byte, firstBuffer), 0
	var messages []message
	for {
		s.idleSince.Store(time.Now().UnixNano())
		n, err := s.Read(buffer[filled:])
		s.idleSince.Store(0)
		filled += n
		at := 0
		for more := true; more; {
			messages = messages[:0]
			for more && len(messages) < perDelivery {
				m, n := framer.next(buffer[at:filled], err != nil)
				at, more = at+n, n > 0
				if len(m.text) > 0 {
					m.from = from
					messages = append(messages, m)
				}
			}
			if len(messages) > 0 {
				to <- delivery{messages: messages, done: done}
				<-stored
			}
		}
		if err != nil {
			return
		}
		full := filled == len(buffer)
		filled = copy(buffer, buffer[at:filled])
		if full && len(buffer) < lastBuffer {
			buffer = append(buffer, make([]byte, len(buffer))...)
		}
	}
}
