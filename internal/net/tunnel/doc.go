// Package tunnel carries TCP connections to a device over function calls, and reads the list of
// addresses that a site allows for that. It does not decide who may open a tunnel, and does not send
// the calls.
//
// A session is one stream of bytes in each direction, which the user's program moves with calls that
// write and read. The stream is HTTP/2 without TLS, and each connection is a CONNECT request. The body
// of an answer has the chunked encoding of HTTP/1.1, so that the device can end its side first.
//
// Calls were chosen over a new stream of the link protocol because every node authorizes each call
// anew, and because the time that a call takes tells how full the links are.
package tunnel

import (
	"io"
	"net"
	"net/http"
	"time"
)

// The functions that every device has for tunnels, without declaring them.
const (
	FunctionOpen  = "tunnel_open"
	FunctionRead  = "tunnel_read"
	FunctionWrite = "tunnel_write"
	FunctionClose = "tunnel_close"
)

// Limits of a session.
const (
	Lanes          = 6         // calls in flight in each direction
	MaxChunk       = 128 << 10 // bytes in one call
	MaxConnections = 32        // further ones wait
	// PollTime is how long a read waits for data.
	PollTime = 3 * time.Second
	// IdleTime is how long a session lasts without a call, and so after a right was withdrawn.
	IdleTime = 8 * time.Second
)

// connectionWindow is how much either end buffers for a slow receiver. The session's window is the
// sum for all connections, because otherwise a few stalled ones would block the rest.
const connectionWindow = 256 << 10

func settings() (*http.Protocols, *http.HTTP2Config) {
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	return &protocols, &http.HTTP2Config{
		MaxConcurrentStreams: MaxConnections, StrictMaxConcurrentRequests: true, MaxReadFrameSize: 16 << 10,
		MaxReceiveBufferPerStream: connectionWindow, MaxReceiveBufferPerConnection: (MaxConnections + 1) * connectionWindow,
	}
}

// Conn is either end of a carried connection, such as a *net.TCPConn.
type Conn interface {
	io.ReadWriteCloser
	CloseWrite() error
}

// abort resets a connection, so that its peer does not mistake truncated data for a complete stream.
func abort(c Conn) {
	if tcp, is := c.(*net.TCPConn); is {
		_ = tcp.SetLinger(0) // it may be closed already
	}
	_ = c.Close() // likewise
}
