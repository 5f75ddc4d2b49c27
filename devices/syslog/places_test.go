package syslog

import (
	"fmt"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// TestManyConnections checks that connections from one address beyond the limit are refused, that the
// others continue, and that closing one frees a slot.
func TestManyConnections(t *testing.T) {
	s := start(t, nil, nil)
	first := dial(t, "tcp", s.sockets.plain.Addr())
	for range maxPerSource - 1 {
		dial(t, "tcp", s.sockets.plain.Addr())
	}
	s.until(t, func() bool { return s.connections.count() == maxPerSource })
	over := dial(t, "tcp", s.sockets.plain.Addr())
	if n, err := over.Read(make([]byte, 1)); err == nil {
		t.Errorf("one more connection than there may be has %d bytes", n)
	}
	s.until(t, func() bool { return s.counts.refused.Load() == 1 })
	send(t, first, "<13>still here\n")
	s.await(t, 1)
	_ = first.Close()
	s.until(t, func() bool { return s.connections.count() == maxPerSource-1 })
	send(t, dial(t, "tcp", s.sockets.plain.Addr()), "<13>room again\n")
	s.await(t, 2)
}

// TestQuietConnection checks that a connection still works after a day of silence.
func TestQuietConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer func() { _ = theirs.Close() }()
		d, to, ended := &device{options: options{maxSize: 8192}}, make(chan delivery), make(chan struct{})
		go func() {
			defer close(ended)
			d.receive(&session{Conn: ours}, to)
		}()
		time.Sleep(24 * time.Hour) // of the bubble
		go func() {
			_, _ = io.WriteString(theirs, "<13>good morning\n")
			_ = theirs.Close()
		}()
		select {
		case got := <-to:
			if text := string(got.messages[0].text); text != "<13>good morning" {
				t.Errorf("got %q", text)
			}
			got.done()
		case <-ended:
			t.Fatal("the connection was closed, and its message is lost")
		}
		<-ended
	})
}

// TestQuietConnectionMakesRoom checks that when all slots are taken, the longest-idle connection is
// closed, but only if it has been idle long enough.
func TestQuietConnectionMakesRoom(t *testing.T) {
	s := start(t, nil, nil)
	for i := range maxPerSource {
		send(t, dial(t, "tcp", s.sockets.plain.Addr()), fmt.Sprintf("<13>m%d\n", i))
		s.await(t, i+1)
	}
	silent := func(long time.Duration) (quietest *session) {
		s.connections.mu.Lock()
		defer s.connections.mu.Unlock()
		for one := range s.connections.open {
			quietest = one
			one.idleSince.Store(time.Now().Add(-long).UnixNano())
			long += time.Second
		}
		return quietest
	}
	silent(idleAfter / 2)
	if _, err := dial(t, "tcp", s.sockets.plain.Addr()).Read(make([]byte, 1)); err == nil || s.counts.refused.Load() != 1 {
		t.Errorf("one more is told %v, %d are refused", err, s.counts.refused.Load())
	}
	quietest := silent(idleAfter)
	send(t, dial(t, "tcp", s.sockets.plain.Addr()), "<13>there is room\n")
	s.await(t, maxPerSource+1)
	s.connections.mu.Lock()
	defer s.connections.mu.Unlock()
	if s.connections.open[quietest] || len(s.connections.open) != maxPerSource || s.connections.perSource[quietest.source] != maxPerSource {
		t.Errorf("%d are open, among them the one that was silent for longest: %v", len(s.connections.open), s.connections.open[quietest])
	}
}
