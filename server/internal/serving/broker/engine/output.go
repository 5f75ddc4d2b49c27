package engine

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"
)

const (
	writeChunk   = 64 << 10
	writeTimeout = 30 * time.Second // for each chunk
	closeTimeout = time.Second      // for the last packets of a connection
)

// output is what a connection has yet to send, beside the messages in its session. Server.mu guards it.
type output struct {
	out     []byte                        // answers to the client's packets
	needs   sessions.Position             // must be on disk before out is sent
	awaited []func(context.Context) error // must have returned before out is sent

	accepted bool // the CONNACK is queued
	paused   bool // messages wait for a SUBACK
	pullDue  bool // messages that had to wait may now be sent
	flushing bool
	mute     bool // nothing more is sent
	progress signal
	timer    *time.Timer // closes the socket
}

// Wake implements sessions.Conn. The caller holds Server.mu.
func (c *conn) Wake() {
	if !c.flushing {
		c.flushing = true
		go c.flush() // close waits for it
	}
}

// flush sends batches. It runs only while there is output, so an idle client has no buffer.
func (c *conn) flush() {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	var batch []byte
	for {
		batch, c.out = c.out, batch[:0]
		if c.canDeliver() {
			batch = c.session.Pull(batch, c.encoder, c.window, len(batch)+writeChunk)
		}
		c.progress.raise()
		if len(batch) == 0 || c.mute {
			break
		}

		if err := c.awaitDurable(); err != nil {
			batch = c.abortWithoutAcks(err)
		}
		s.mu.Unlock()
		err := c.send(batch)
		s.mu.Lock()
		if err != nil { // what the client has sent may still be read
			c.mute = true
			c.closeSoon()
		}
	}

	c.out, c.flushing = nil, false
	if c.ended.Load() {
		_ = c.SetReadDeadline(time.Now()) // it interrupts the reader
	}
}

func (c *conn) canDeliver() bool {
	open := !c.mute && !c.ended.Load()
	return open && c.accepted && !c.paused
}

// awaitDurable waits until everything that a batch acknowledges is stored. Reading goes on meanwhile,
// so the messages that a client has in flight share a write to the disk.
func (c *conn) awaitDurable() error {
	if !c.accepted {
		return nil
	}
	awaited := c.awaited
	c.awaited = nil
	if err := c.server.awaitStored(c.socket.Gone(), max(c.needs, c.session.Needs())); err != nil || len(awaited) == 0 {
		return err
	}

	c.server.mu.Unlock()
	defer c.server.mu.Lock()
	for _, stored := range awaited {
		if err := stored(context.Background()); err != nil { // the application limits the wait
			return err
		}
	}
	return nil
}

// abortWithoutAcks ends the connection without its pending acknowledgements, so that the client sends
// those messages again. It returns the last packet.
func (c *conn) abortWithoutAcks(err error) []byte {
	c.mute = true
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	why := packet.Reason{Code: packet.ServerBusy, Text: err.Error()}
	c.server.refused.Add(1)
	c.End(why)
	return c.encoder.Disconnect(nil, why)
}

func (c *conn) send(batch []byte) error {
	for chunk := range slices.Chunk(batch, writeChunk) {
		_ = c.SetWriteDeadline(time.Now().Add(writeTimeout)) // it fails only if the write does
		if _, err := c.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}

// ifOpen runs a step that queues output, under Server.mu, unless the connection has ended. Nothing may
// follow a DISCONNECT.
func (c *conn) ifOpen(step func()) {
	c.locked(func() {
		if !c.ended.Load() {
			step()
		}
	})
}

// sendAnswers starts to send the responses to the packets that were read. It blocks while the client
// or the disk is behind.
func (c *conn) sendAnswers() {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(c.out) > 0 || c.pullDue {
		c.pullDue = false
		c.Wake()
	}
	for len(c.out) > writeChunk {
		c.progress.wait(&s.mu, nil)
	}
	if s.state.Unwritten() > maxUnwritten {
		_ = s.awaitStored(c.socket.Gone(), s.state.Position()) // a failure is reported to the clients that wait for the write
	}
}

func (c *conn) disconnect(why packet.Reason) { c.locked(func() { c.End(why) }) }

// End ends the connection once its answers are sent. The operator and an MQTT 5 client get to see the
// reason, if there is one. The caller holds Server.mu.
func (c *conn) End(why packet.Reason) {
	if c.ended.Swap(true) {
		return
	}
	switch why.Code {
	case packet.Success, packet.TakenOver, packet.ShuttingDown, packet.KeepAliveTimeout:
	default:
		c.noteRefusal(why.Text)
	}
	if why.Code != packet.Success && c.accepted {
		c.out = c.encoder.Disconnect(c.out, why)
	}
	c.closeSoon()
	c.Wake()
}

func (c *conn) closeSoon() {
	if c.timer == nil {
		c.timer = time.AfterFunc(closeTimeout, func() { _ = c.socket.Close() })
	}
}
