package amqp

import (
	"bufio"
	"encoding/binary"
	"net"
)

// A frame begins with its type, its channel and the length of its payload, and ends with one more byte.
const (
	frameHeaderBytes = 7
	heartbeatFrame   = 8
)

// safeHeartbeats moves a broker's heartbeats to channel 0, where they belong. For one on another
// channel the library panics in a goroutine of its own, which would end the node.
type safeHeartbeats struct {
	net.Conn
	frames *bufio.Reader
	left   int64 // of the current frame
}

func withSafeHeartbeats(conn net.Conn) net.Conn {
	return &safeHeartbeats{Conn: conn, frames: bufio.NewReader(conn)}
}

func (c *safeHeartbeats) Read(into []byte) (int, error) {
	if c.left == 0 {
		header, err := c.frames.Peek(frameHeaderBytes)
		if err != nil {
			return 0, err
		}
		if header[0] == heartbeatFrame {
			clear(header[1:3])
		}
		c.left = frameHeaderBytes + int64(binary.BigEndian.Uint32(header[3:])) + 1
	}

	n, err := c.frames.Read(into[:min(int64(len(into)), c.left)])
	c.left -= int64(n)
	return n, err
}
