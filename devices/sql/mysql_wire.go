package sql

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
)

// Parts of MySQL's protocol.
const (
	headerBytes     = 4    // of a packet: three of length, and a sequence number
	sslRequestBytes = 32   // an SSLRequest is the start of the handshake response
	flagLocalFiles  = 0x80 // in the first byte of the capabilities
	flagSSL         = 0x08 // in the second
	packetOK        = 0x00
	packetError     = 0xff
	maxColumns      = 250 // higher first bytes ask for a local file, or begin a longer number
)

var errNoTLS = errors.New("the server does not offer TLS; enable it there, or set tls to false")

// mysqlWire bounds what a server can make the client library allocate. The library trusts the column
// count of a result, so a reply of 13 bytes could exhaust the node's memory. To see the packets, the
// wire does TLS itself; the library treats the connection as unencrypted.
type mysqlWire struct {
	net.Conn
	from io.Reader
	to   io.Writer
	tls  *tls.Config // nil for none
	err  error       // the first failure, which the library does not pass on

	offersTLS bool
	greeted   bool
	responded bool
	shift     byte // 1 while signing in over TLS, because the SSLRequest took a sequence number
	atResult  bool // the next packet begins a result
	received  int  // bytes since the last command
	pending   []byte
}

func (w *mysqlWire) fail(err error) error {
	if w.err == nil {
		w.err = err
	}
	return err
}

// Read never goes beyond the end of a packet, so the library cannot buffer a packet before it is checked.
func (w *mysqlWire) Read(p []byte) (int, error) {
	if len(w.pending) == 0 {
		packet, err := w.next()
		if err != nil {
			return 0, w.fail(err)
		}
		w.pending = packet
	}
	n := copy(p, w.pending)
	w.pending = w.pending[n:]
	return n, nil
}

func (w *mysqlWire) next() ([]byte, error) {
	packet := make([]byte, headerBytes)
	if _, err := io.ReadFull(w.from, packet); err != nil {
		return nil, err
	}
	size := int(packet[0]) | int(packet[1])<<8 | int(packet[2])<<16
	w.received += headerBytes + size
	switch {
	case size == 0 || !w.greeted && packet[3] != 0:
		return nil, errors.New("the reply is not of MySQL's protocol")
	case w.received > maxReply:
		return nil, errTooLarge
	}
	packet = append(packet, make([]byte, size)...)
	body := packet[headerBytes:]
	if _, err := io.ReadFull(w.from, body); err != nil {
		return nil, err
	}
	packet[3] -= w.shift
	if !w.greeted { // the capabilities follow the version, an ID, 8 bytes of salt and a filler
		_, rest, _ := bytes.Cut(body, []byte{0})
		w.greeted, w.offersTLS = true, len(rest) > 14 && rest[14]&flagSSL != 0
	}
	if w.atResult && body[0] > maxColumns && body[0] != packetError {
		return nil, fmt.Errorf("the result has more than %d columns, or the server asks for a file", maxColumns)
	}
	w.atResult = w.atResult && body[0] == packetOK
	return packet, nil
}

// Write takes one whole packet.
func (w *mysqlWire) Write(p []byte) (int, error) {
	packet := slices.Clone(p)
	switch {
	case !w.responded:
		if err := w.startTLS(packet); err != nil {
			return 0, w.fail(err)
		}
		w.responded = true
	case packet[3] == 0: // a command
		w.shift, w.atResult, w.received = 0, true, 0
	}
	packet[3] += w.shift
	if _, err := w.to.Write(packet); err != nil {
		return 0, w.fail(err)
	}
	return len(p), nil
}

// startTLS adjusts the capabilities in the handshake response, and starts TLS before it is sent.
func (w *mysqlWire) startTLS(response []byte) error {
	if len(response) < headerBytes+sslRequestBytes {
		return errors.New("the handshake has failed")
	}
	response[headerBytes] &^= flagLocalFiles
	switch {
	case w.tls == nil:
		return nil
	case !w.offersTLS:
		return errNoTLS
	}
	response[headerBytes+1] |= flagSSL
	if _, err := w.Conn.Write(append([]byte{sslRequestBytes, 0, 0, response[3]}, response[headerBytes:][:sslRequestBytes]...)); err != nil {
		return err
	}
	secured := tls.Client(w.Conn, w.tls)
	w.from, w.to, w.shift = secured, secured, 1
	return secured.Handshake() //nolint:noctx // the library closes the connection when its context ends
}
