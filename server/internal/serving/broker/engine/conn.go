package engine

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"
)

// conn is a client's connection.
type conn struct {
	net.Conn // the transport
	server   *Server
	socket   *connlimit.Conn // below TLS and WebSocket
	tls      *tls.Conn       // nil without TLS
	browser  bool
	detached chan struct{} // closed once the connection has detached from its session

	// Set at sign-in, under Server.mu.
	app       Client
	session   *sessions.Session
	encoder   packet.Encoder
	window    int // maximum number of unacknowledged messages to the client
	keepAlive time.Duration
	bridge    *bridge // nil for other clients

	// For whichever goroutine reads.
	will          *sessions.Will // nil once the client has withdrawn it
	clean         bool           // the client has sent a normal DISCONNECT, or was never accepted
	heard         bool           // the client has sent a packet after its CONNECT
	aliases       map[uint32]string
	subscriptions map[string]*Subscription
	feeds         sync.WaitGroup

	ended atomic.Bool
	output
}

var _ sessions.Conn = (*conn)(nil)

func newConn(s *Server, transport, socket net.Conn) *conn {
	c := &conn{Conn: transport, server: s, detached: make(chan struct{})}
	if secure, ok := socket.(*tls.Conn); ok {
		c.tls, socket = secure, secure.NetConn()
	}
	c.socket = connlimit.ConnOf(socket)
	return c
}

// serve runs one connection to its end.
func (s *Server) serve(running context.Context, c *conn) {
	ctx, cancel := context.WithCancel(running)
	stop := context.AfterFunc(running, func() { c.disconnect(packet.Reason{Code: packet.ShuttingDown, Text: "the broker is stopping"}) })
	err := c.onOwnStack(func() error { return c.connect(ctx) })
	if err == nil {
		err = c.receive(ctx)
	}
	stop()

	var why packet.Reason
	refused := errors.As(err, &why)
	c.disconnect(why)
	cancel()
	c.feeds.Wait()
	if c.session != nil {
		c.detachSession(running)
	}
	c.close(refused)
}

// onOwnStack runs a step in a goroutine of its own, and waits for it. Handling a packet grows a stack
// to 32 KiB, which 10,000 idle clients must not keep.
func (c *conn) onOwnStack(step func() error) error {
	result := make(chan error)
	go func() {
		err := net.ErrClosed
		defer func() {
			if cause := recover(); cause != nil { // it ends one connection instead of the node
				c.server.cfg.Log.Error("an MQTT connection failed", "client", c.socket.RemoteAddr(), "panic", cause)
			}
			result <- err
		}()
		err = step()
	}()
	return <-result
}

// locked runs a step under Server.mu.
func (c *conn) locked(step func()) {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	step()
}

// detachSession releases the session and handles the will. If the broker is stopping, the next run
// does that instead, and publishes the will.
func (c *conn) detachSession(running context.Context) {
	s, key := c.server, c.session.Key
	defer close(c.detached)
	defer c.locked(func() { delete(s.clients, key) })
	if running.Err() != nil && !c.clean {
		c.locked(func() { s.stopped = true })
		return
	}

	var persistent bool
	c.locked(func() { persistent = c.session.Persistent() })
	delayed := c.will != nil && c.will.Delay > 0 && persistent
	if c.will == nil || delayed {
		c.app.Disconnected(c.clean, nil)
	} else {
		c.reportWill()
	}

	rights, err := s.cfg.Absent(running, key.Owner)
	c.locked(func() {
		if err == nil && persistent { // a certificate may be renewed meanwhile
			c.session.Rights = rights
		}
		if delayed {
			c.will.Published = c.reportDelayedWill
		}
		withdrawn := c.will == nil && c.session.HasWill()
		c.session.Detach(c.will != nil)
		if withdrawn { // or a crash would publish it
			_ = s.awaitStored(running.Done(), s.state.Position()) // the write is repeated until it succeeds
		}
	})
}

func (c *conn) reportWill() {
	c.app.Disconnected(false, &Message{Topic: c.will.Message.Topic, Payload: c.will.Message.Payload})
}

// reportDelayedWill is called under Server.mu. The application must not be called with that lock
// held, so the will is reported from a new goroutine.
func (c *conn) reportDelayedWill() {
	s := c.server
	key := c.session.Key
	done := make(chan struct{})
	s.pendingWills[key] = done
	s.tasks.Go(func() {
		defer close(done)
		c.reportWill()
		c.locked(func() { delete(s.pendingWills, key) })
	})
}

// close waits for the last output. After a refusal it keeps reading for a moment. Otherwise a client
// that is still writing would get a write error and never see the reason.
func (c *conn) close(refused bool) {
	c.locked(func() {
		for c.flushing {
			c.progress.wait(&c.server.mu, nil)
		}
	})
	if refused && c.encoder.Version != 0 {
		c.drain()
	}
	_ = c.Close()
	_ = c.socket.Close()
	c.timer.Stop()
}

// drain discards input until the client pauses, or the timer closes the socket.
func (c *conn) drain() {
	buffer, _ := inputBuffers.Get().(*inputBuffer)
	defer inputBuffers.Put(buffer)
	for {
		_ = c.SetReadDeadline(time.Now().Add(closeTimeout / 4))
		if _, err := c.Read(buffer[:]); err != nil {
			return
		}
	}
}

// noteRefusal records a refusal for the operator.
func (c *conn) noteRefusal(reason string) {
	who := fmt.Sprint("from ", c.socket.RemoteAddr())
	if c.session != nil {
		who = fmt.Sprintf("client %.64q %s", c.session.Key.ClientID, who)
	}
	c.server.lastRefusal.Store(fmt.Sprintf("%.500s (%s)", reason, who))
}

// reasonOf maps an error of the application to an MQTT reason code. invalid is the code for bad input.
func reasonOf(err error, invalid packet.Code) packet.Reason {
	why := packet.Reason{Code: packet.ImplementationFail, Text: err.Error()}
	if errors.As(err, &why) {
		return why
	}
	switch model.KindOf(err) {
	case model.KindUnauthenticated, model.KindDenied, model.KindNotFound:
		why.Code = packet.NotAuthorized
	case model.KindExhausted:
		why.Code = packet.QuotaExceeded
	case model.KindInvalid:
		why.Code = invalid
	}
	return why
}
