package engine

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"
)

// libraryBuffer is the size of the library's read buffer, the smallest that package bufio has.
const libraryBuffer = 16

type inputBuffer [16 << 10]byte

var inputBuffers = sync.Pool{New: func() any { return new(inputBuffer) }}

// receive takes the place of the library's read loop, until the connection has ended. Handling a
// packet grows a stack to 32 KiB, which 10,000 idle clients must not keep, so each burst of packets
// gets a goroutine and a buffer of its own.
func (c *conn) receive() {
	var first [256]byte
	result := make(chan error)
	for !c.client.Closed() {
		err := c.fill(first[:])
		if err == nil {
			go func() { result <- c.burst() }()
			err = <-result
		}
		var code packets.Code
		switch {
		case err == nil:
			continue
		case errors.Is(err, packets.ErrPacketTooLarge):
			c.server.refused.Add(1)
			c.oversized = true
			c.disconnect(packets.ErrPacketTooLarge, fmt.Sprintf("the packet is larger than %d bytes, which is the broker's max_packet", c.server.cfg.MaxPacket))
		case errors.As(err, &code) && code.Code >= packets.ErrUnspecifiedError.Code:
			c.disconnect(code, code.Reason)
		}
		c.end()
		c.input = nil
		return
	}
}

// burst handles packets until the input ends with one.
func (c *conn) burst() (err error) {
	defer c.recoverInto(&err)
	c.buffer, _ = inputBuffers.Get().(*inputBuffer)
	defer func() {
		inputBuffers.Put(c.buffer)
		c.buffer, c.input = nil, nil
	}()
	for len(c.input) > 0 && !c.client.Closed() {
		var header packets.FixedHeader
		if err := c.client.ReadFixedHeader(&header); err != nil {
			return err
		}
		pk, err := c.client.ReadPacket(&header)
		if err != nil {
			return err
		}
		if err := c.server.mochi.InjectPacket(c.client, pk); err != nil {
			return err
		}
	}
	return nil
}

// recoverInto lets a panic end one connection instead of the node.
func (c *conn) recoverInto(err *error) {
	if cause := recover(); cause != nil {
		c.server.cfg.Log.Error("an MQTT connection failed", "client", c.socket.RemoteAddr(), "panic", cause)
		*err = errors.New("the connection failed")
	}
}

// Read never lets the library read ahead into its own buffer, so that c.input is all that is pending.
func (c *conn) Read(p []byte) (int, error) {
	if len(c.input) == 0 {
		into := p[:1] // for the CONNECT
		if c.buffer != nil {
			into = c.buffer[:]
		} else if len(p) > libraryBuffer {
			into = p
		}
		if err := c.fill(into); err != nil {
			return 0, err
		}
	}
	if len(p) == libraryBuffer {
		p = p[:1]
	}
	n := copy(p, c.input)
	c.input = c.input[n:]
	return n, nil
}

// fill waits for input. It first sends the acknowledgements for what was read before.
func (c *conn) fill(into []byte) error {
	c.flushSoon()
	if c.keepAlive > 0 {
		_ = c.SetReadDeadline(time.Now().Add(c.keepAlive)) // it fails only if the read does
	}
	if c.ended.Load() {
		return net.ErrClosed
	}
	n, err := c.Conn.Read(into)
	if c.input = into[:n]; n > 0 {
		return nil
	}
	return err
}
