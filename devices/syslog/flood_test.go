package syslog

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/model"
)

// slowDisk is a publisher whose events are kept once it is open.
type slowDisk struct {
	devices.Publisher
	open chan struct{}
}

func (s *slowDisk) Record(ctx context.Context, events []model.Event, mark []byte) error {
	select {
	case <-s.open:
		return s.Publisher.Record(ctx, events, mark)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TestFlood sends more than fits into the backlog and the kernel's buffer, while nothing can be kept: each datagram is kept, or lost and counted.
func TestFlood(t *testing.T) {
	for name, opens := range map[string]bool{"the disk comes back": true, "the device ends": false} {
		t.Run(name, func(t *testing.T) {
			disk := &slowDisk{open: make(chan struct{})}
			s := start(t, nil, func(to devices.Publisher) devices.Publisher {
				disk.Publisher = to
				return disk
			})
			const sent = 8000
			flood(t, s.sockets.datagrams.LocalAddr(), sent)
			if opens {
				close(disk.open)
				s.until(t, func() bool { return s.counts.stored.Load()+s.kernel.current() == sent })
			}
			if err := s.stop(); err != nil {
				t.Fatal(err)
			}
			kept, lost, kernel := s.counts.stored.Load(), s.counts.lost.Load(), s.kernel.current()
			t.Logf("%d sent = %d kept + %d lost + %d lost by the kernel", sent, kept, lost, kernel)
			if kept+lost+kernel != sent || kept != int64(len(s.Events())) || kernel == 0 || opens != (lost == 0) || opens != (kept > 0) {
				t.Errorf("%d were sent: %d kept, %d events, %d lost, %d lost by the kernel", sent, kept, len(s.Events()), lost, kernel)
			}
		})
	}
}

func flood(t testing.TB, to net.Addr, messages int) {
	t.Helper()
	conn := dial(t, "udp", to)
	text := strings.Repeat("x", 8000) // large ones: a few thousand fill all buffers
	for i := range messages {
		send(t, conn, fmt.Sprintf("<14>Jan 10 12:00:00 host app: %d %s", i, text))
	}
}
