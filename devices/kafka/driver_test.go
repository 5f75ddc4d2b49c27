package kafka

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

func TestDeadMemberHoldsUpOnlyItsTopic(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t)
	b.Produce("a")
	b.Node(false).Crash()

	must(t, b.CreateTopic("other", 1, nil))
	other := b.Node(false)
	other.Settings["topic"] = model.String("other")
	other.Start().Await("partitions", 1)

	n := b.Node(false).Start()
	waittest.Until(t, "the device says that it waits", func() bool {
		err := n.Poll()
		return err != nil && strings.Contains(err.Error(), "waiting to join the group banyan-logs")
	})
}

func TestWrongPortIsExplained(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for greeting, want := range map[string]string{"": "tls=false", "INFO {}\r\n": "not Kafka's protocol"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		t.Cleanup(func() { _ = listener.Close() })
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				_, _ = io.WriteString(conn, greeting)
				_, _ = io.Copy(io.Discard, conn)
				_ = conn.Close()
			}
		}()

		n := startBroker(t).Node(false)
		n.Settings["address"], n.Settings["tls"] = model.String(listener.Addr().String()), model.Bool(greeting == "")
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		if err := n.Open().Poll(ctx, n); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		cancel()
	}
}
