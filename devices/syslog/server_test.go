package syslog

import (
	"context"
	cryptotls "crypto/tls"
	"fmt"
	"maps"
	"net"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

func TestDriver(t *testing.T) {
	udp, tcp, tls := porttest.ReserveUDP(t), porttest.Reserve(t), porttest.Reserve(t)
	own := devicetest.NewAuthority(t).Server(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "127.0.0.1")
	devicetest.Run(t, Driver{Certificate: func(*cryptotls.ClientHelloInfo) (*cryptotls.Certificate, error) { return &own.Certificates[0], nil }},
		devices.Settings{"udp": model.String(udp), "tcp": model.String(tcp), "tls": model.String(tls)})
}

// server is a running device.
type server struct {
	*device
	*devicetest.Recorder
	sockets sockets
	stop    func() error
}

// start runs a device on ports that the kernel chooses, for UDP, TCP and TLS. What it publishes goes to a recorder, through what is given as between.
func start(t testing.TB, given devices.Settings, between func(devices.Publisher) devices.Publisher) *server {
	t.Helper()
	settings := devices.Settings{"udp": model.String("127.0.0.1:1"), "timezone": model.String("UTC")}
	maps.Copy(settings, given)
	resolved, err := devices.Resolve(devices.Complete(schema), settings)
	if err != nil {
		t.Fatal(err)
	}
	opened, err := Driver{}.Open(resolved)
	if err != nil {
		t.Fatal(err)
	}
	s := &server{device: opened.(*device), Recorder: devicetest.NewRecorder(schema)}
	s.options.udp, s.options.tcp = "127.0.0.1:0", "127.0.0.1:0"
	if len(s.options.tlsConfig.Certificates) > 0 {
		s.options.tls = "127.0.0.1:0"
	}
	if s.sockets, err = s.listen(t.Context()); err != nil {
		t.Fatal(err)
	}
	var publish devices.Publisher = s.Recorder
	if between != nil {
		publish = between(publish)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ran := make(chan error, 1)
	go func() { ran <- s.run(ctx, s.sockets, publish) }()
	s.stop = func() error {
		cancel()
		err := <-ran
		ran <- err
		return err
	}
	t.Cleanup(func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
		for _, c := range s.Complaints() {
			t.Error(c)
		}
	})
	return s
}

// await waits until there are so many events, and returns them.
func (s *server) await(t testing.TB, events int) []model.Event {
	t.Helper()
	s.until(t, func() bool { return len(s.Events()) >= events })
	return s.Events()
}

// until waits for something that other goroutines and the kernel do.
func (s *server) until(t testing.TB, holds func() bool) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if !holds() {
			return fmt.Errorf("%d events; received %d, kept %d, lost %d, by the kernel %d, refused %d", len(s.Events()),
				s.counts.received.Load(), s.counts.stored.Load(), s.counts.lost.Load(), s.kernel.current(), s.counts.refused.Load())
		}
		return nil
	})
}

func dial(t testing.TB, network string, to net.Addr) net.Conn {
	t.Helper()
	conn, err := net.Dial(network, to.String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func send(t testing.TB, conn net.Conn, text string) {
	t.Helper()
	if _, err := conn.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
}
