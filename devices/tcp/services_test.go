package tcp

import (
	"context"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
)

// The replies of Redis are those of redis-server 7.0.
func TestDiscoveryExpectsAHealthyService(t *testing.T) {
	for _, c := range []struct {
		port                   uint16
		healthy, faulty, cause string
	}{
		{25, "220-mx\r\n220 ESMTP\r\n", "421 4.3.2 try in 220 s\r\n", "status 421"},
		{22, "Welcome\r\nSSH-2.0-OpenSSH_9.2\r\n", "Exceeded MaxStartups\r\n", "not what is expected"},
		{110, "+OK ready\r\n", "-ERR busy\r\n", "status -ERR"},
		{143, "* OK ready\r\n", "* BYE busy\r\n", "not what is expected"},
		{6379, "+OK\r\n+QUEUED\r\n*1\r\n+PONG\r\n+OK\r\n", "+OK\r\n-OOM command not allowed\r\n-EXECABORT Transaction discarded\r\n+OK\r\n", "status -OOM"},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		at := netip.MustParseAddrPort(l.Addr().String())
		services[at.Port()] = services[c.port]
		done := make(chan struct{})
		go func() {
			defer close(done)
			for _, reply := range []string{c.healthy, c.faulty, c.faulty} {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				_, _ = io.ReadFull(conn, make([]byte, len(services[c.port]["send"].Text())))
				_, _ = io.WriteString(conn, reply)
				conn.Close()
			}
		}()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		discover := func() devices.Settings {
			found, is, err := Driver{}.Discover(ctx, at.Addr(), devices.Settings{"address": model.String(at.String())})
			if !is || err != nil {
				t.Fatalf("port %d: found %v, %v", c.port, is, err)
			}
			return found.Settings
		}

		settings, _ := devices.Resolve(devices.Complete(schema), discover())
		o, _ := parse(settings)
		err = (&conversation{options: o}).run(ctx)
		if err == nil || !strings.Contains(err.Error(), c.cause) {
			t.Errorf("port %d: the fault gives %v, want %q", c.port, err, c.cause)
		}
		if got := discover(); len(got) != 1 {
			t.Errorf("port %d: a server without a healthy reply gets %v", c.port, got)
		}

		cancel()
		l.Close()
		<-done
		delete(services, at.Port())
	}
}
