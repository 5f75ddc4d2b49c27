package syslog

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
)

// mixed are records of all sorts that fit.
func (g generator) mixed(records int, fits func(sent string) bool) []record {
	makers := []func(generator, int) record{generator.current, generator.legacy, generator.router, generator.firewall, generator.nexus, generator.nearly}
	var all []record
	for len(all) < records {
		r := makers[g.IntN(len(makers))](g, len(all))
		if fits(r.sent) {
			all = append(all, r)
		}
	}
	return all
}

// chopped writes a text in parts that end anywhere.
func (g generator) chopped(t *testing.T, conn net.Conn, text string) {
	t.Helper()
	for len(text) > 0 {
		n := min(len(text), 1+g.IntN(1<<g.IntN(16)))
		send(t, conn, text[:n])
		text = text[n:]
	}
}

// TestGeneratedCarried sends a thousand varied messages over each transport, and checks that none
// changes a message or their order.
func TestGeneratedCarried(t *testing.T) {
	given, ca, certificate, key := secured(t)
	given["max_message"] = model.Int64(maxMessage)
	known, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))

	stream := func(frame func(string) string, over func(*server) net.Conn) func(*testing.T, *server, generator, []record) {
		return func(t *testing.T, s *server, g generator, all []record) {
			var text strings.Builder
			for i := range all {
				text.WriteString(frame(all[i].sent))
			}
			g.chopped(t, over(s), text.String())
		}
	}
	anything := func(string) bool { return true }
	oneLine := func(m string) bool { return !strings.ContainsAny(m, "\n\x00") }
	prioritized := func(m string) bool { return m[0] == '<' } // else the length before it is none
	counted := func(m string) string { return fmt.Sprintf("%d %s", len(m), m) }
	plain := func(s *server) net.Conn { return dial(t, "tcp", s.sockets.plain.Addr()) }
	for _, way := range []struct {
		name string
		fits func(string) bool
		put  func(*testing.T, *server, generator, []record)
	}{
		{"UDP", anything, func(t *testing.T, s *server, _ generator, all []record) {
			conn := dial(t, "udp", s.sockets.datagrams.LocalAddr())
			for i := range all {
				send(t, conn, all[i].sent)
				if i%50 == 0 {
					s.await(t, i) // so that the kernel has room for them
				}
			}
		}},
		{"TCP by lines", oneLine, stream(func(m string) string { return m + "\n" }, plain)},
		{"TCP by bytes", prioritized, stream(counted, plain)},
		{"TLS by bytes", prioritized, stream(counted, func(s *server) net.Conn {
			return tls.Client(dial(t, "tcp", s.sockets.encrypted.Addr()), &tls.Config{RootCAs: roots, ServerName: "localhost", Certificates: []tls.Certificate{known}})
		})},
	} {
		t.Run(way.name, func(t *testing.T) { compareCarried(t, given, way.fits, way.put) })
	}
}

func compareCarried(t *testing.T, given devices.Settings, fits func(string) bool, put func(*testing.T, *server, generator, []record)) {
	s := start(t, given, nil)
	g := seeded(t, time.Now())
	all := g.mixed(1000, fits)
	put(t, s, g, all)
	events := s.await(t, len(all))
	for i := range all {
		r, e := &all[i], &events[i]
		if got, want := said(e), strings.ReplaceAll(r.wants(), sender, "127.0.0.1"); got != want || string(e.Raw) != r.sent {
			t.Fatalf("%d: %q\n says     %q\n expected %q\n raw      %q", i, r.sent, got, want, e.Raw)
		}
	}
	if n := s.counts.received.Load(); n != int64(len(all)) || s.counts.unparsed.Load()+s.counts.lost.Load()+s.counts.split.Load() != 0 {
		t.Errorf("of %d messages %d were received, %d not parsed", len(all), n, s.counts.unparsed.Load())
	}
}
