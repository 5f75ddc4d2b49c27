package connlimit

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/big"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
)

// writes counts what is written to a connection, and fails once it is told to.
type writes struct {
	net.Conn
	count  atomic.Int64
	failed atomic.Bool
}

var errPulled = errors.New("the cable is out")

func (w *writes) Write(p []byte) (int, error) {
	w.count.Add(1)
	if w.failed.Load() {
		return len(p) / 2, errPulled
	}
	return w.Conn.Write(p)
}

func selfSigned(t *testing.T) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// Data longer than a TLS record goes out in one write and arrives intact. After a partial write
// nothing more is written, since the peer could not decode it.
func TestRecordsGoOutTogether(t *testing.T) {
	here, there := net.Pipe()
	below := &writes{Conn: here}
	server := tls.Server(Gather(below), &tls.Config{Certificates: []tls.Certificate{selfSigned(t)}, MinVersion: tls.VersionTLS13})
	client := tls.Client(there, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13}) //nolint:gosec // nobody is there but the test
	arrived := make(chan []byte)
	go func() {
		defer close(arrived)
		for _, n := range []int{1, 100_000, 5} {
			p := make([]byte, n)
			if _, err := io.ReadFull(client, p); err != nil {
				return
			}
			arrived <- p
		}
		_, _ = io.Copy(io.Discard, client)
	}()
	framed := NewFrames().Wrap(server, "someone", false, nil)
	for _, n := range []int{1, 100_000, 5} { // the first one with the handshake
		sent := make([]byte, n)
		_, _ = rand.Read(sent)
		before := below.count.Load()
		if _, err := framed.Write(sent); err != nil {
			t.Fatal(err)
		}
		if times := below.count.Load() - before; n > 1 && times != 1 {
			t.Errorf("%d bytes were written in %d parts", n, times)
		}
		if got := <-arrived; !bytes.Equal(got, sent) {
			t.Errorf("%d bytes came as %d others", n, len(got))
		}
	}
	below.failed.Store(true)
	if n, err := framed.Write(make([]byte, 100_000)); n != 0 || !errors.Is(err, errPulled) {
		t.Errorf("wrote %d bytes to nobody: %v", n, err)
	}
	below.failed.Store(false)
	before := below.count.Load()
	if _, err := framed.Write([]byte("more")); err == nil || below.count.Load() != before {
		t.Errorf("wrote behind half a record: %v", err)
	}
	_, _ = there.Close(), here.Close()
	<-arrived
}

// A connection whose other end reads no more is closed at once, also while something longer than a record is written to it.
func TestCloseDoesNotWaitForWhoIsGone(t *testing.T) {
	here, there := net.Pipe()
	gathered := Gather(here)
	server := tls.Server(gathered, &tls.Config{Certificates: []tls.Certificate{selfSigned(t)}, MinVersion: tls.VersionTLS13})
	client := tls.Client(there, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13}) //nolint:gosec // nobody is there but the test
	plaintextHintConn := make(chan error, 1)
	go func() {
		_, err := io.ReadFull(client, make([]byte, 1))
		plaintextHintConn <- err
	}()
	framed := NewFrames().Wrap(server, "someone", false, nil)
	if _, err := framed.Write([]byte{1}); err != nil {
		t.Fatal(err)
	}
	if err := <-plaintextHintConn; err != nil {
		t.Fatal(err)
	}
	written := make(chan error, 1)
	go func() {
		_, err := framed.Write(make([]byte, 100_000))
		written <- err
	}()
	for !gathered.writing.Load() {
		runtime.Gosched()
	}
	began := time.Now()
	if err := framed.Close(); err != nil {
		t.Error(err)
	}
	if took := time.Since(began); took > 3*time.Second {
		t.Errorf("closing took %s", took)
	}
	if err := <-written; err == nil {
		t.Error("what nobody read counts as written")
	}
}
