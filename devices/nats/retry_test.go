package nats

import (
	"bytes"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// lossy drops what a client sends from its first acknowledgement up to its next request for the
// consumer, inclusive, as a cluster without a leader does.
type lossy struct {
	io.Writer
	dropping bool
	dropped  *atomic.Bool
}

func (l *lossy) Write(p []byte) (int, error) {
	l.dropping = l.dropping || bytes.Contains(p, []byte("$JS.ACK")) && !l.dropped.Swap(true)
	if !l.dropping {
		return l.Writer.Write(p)
	}
	l.dropping = !bytes.Contains(p, []byte("CONSUMER.INFO"))
	return len(p), nil
}

func TestLostRequestsAreRepeated(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	address := b.server.Addr().String()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	var dropped atomic.Bool
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			server, err := net.Dial("tcp", address)
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(client, server); _ = client.Close() }()
			go func() { _, _ = io.Copy(&lossy{Writer: server, dropped: &dropped}, client); _ = server.Close() }()
		}
	}()

	b.Produce(numbers(0, 10)...)
	n := b.Node(false)
	n.Settings["address"] = model.String(listener.Addr().String())
	n.Start().Expect(numbers(0, 10))
	if !dropped.Load() {
		t.Error("nothing was dropped")
	}
}
