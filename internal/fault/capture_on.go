//go:build faults

package fault

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
)

// captureDir is the directory for plaintext traffic captures. If it is empty, nothing is captured.
var captureDir = os.Getenv("BANYAN_FAULT_HEAR")

// captureCount numbers the captured connections, for their file names.
var captureCount atomic.Int64

// Overheard wraps conn so that its traffic is captured in two files, NUMBER-WHAT-PROCESS.in and
// .out. They hold the plaintext, above TLS. A third file, .shown, holds the peer's certificates.
// Outgoing bytes are captured before they are sent, so the capture cannot miss any.
func Overheard(conn net.Conn, what string) net.Conn {
	if captureDir == "" {
		return conn
	}
	name := filepath.Join(captureDir, fmt.Sprintf("%05d-%s-%d", captureCount.Add(1), what, os.Getpid()))
	o := &capturedConn{Conn: conn, in: openCapture(name + ".in"), out: openCapture(name + ".out")}
	if secured, ok := conn.(*tls.Conn); ok {
		shown := openCapture(name + ".shown")
		for _, certificate := range secured.ConnectionState().PeerCertificates {
			capture(shown, certificate.Raw)
		}
		_ = shown.Close()
	}
	return o
}

// capturedConn is a connection whose traffic is copied to files.
type capturedConn struct {
	net.Conn
	in, out *os.File
}

func (o *capturedConn) Read(p []byte) (int, error) {
	n, err := o.Conn.Read(p)
	capture(o.in, p[:n])
	return n, err
}

func (o *capturedConn) Write(p []byte) (int, error) {
	capture(o.out, p)
	return o.Conn.Write(p)
}

func openCapture(name string) *os.File {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		panic(fmt.Sprintf("BANYAN_FAULT_HEAR: %v", err))
	}
	return file
}

// capture appends p to a capture file. It panics if the write fails, because a test that searches
// an incomplete capture proves nothing.
func capture(file *os.File, p []byte) {
	if len(p) == 0 {
		return
	}
	if _, err := file.Write(p); err != nil {
		panic(fmt.Sprintf("BANYAN_FAULT_HEAR: %v", err))
	}
}
