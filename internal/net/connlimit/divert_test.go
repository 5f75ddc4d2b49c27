package connlimit

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pires/go-proxyproto"
)

// come opens a connection from an address without waiting for it to be accepted.
func (s *street) come(ip string) net.Conn {
	here, there := net.Pipe()
	s.comes <- from{there, &net.TCPAddr{IP: net.ParseIP(ip), Port: 1}}
	return here
}

func isGone(c *Conn) bool {
	synctest.Wait()
	select {
	case <-c.Gone():
		return true
	default:
		return false
	}
}

func TestDivertedHelloIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, taken := newHouse(t, Config{}), make(chan *Conn, 1)
		l := h.listener.SecureOr(func(c *Conn, protocols []string) bool {
			if slices.Contains(protocols, "link") {
				taken <- c
			}
			return slices.Contains(protocols, "link")
		}, &tls.Config{}, NewFrames())
		others := make(chan net.Conn, 3)
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				others <- conn
			}
		}()

		mute := h.street.come("10.0.0.1") // it must hold up nobody
		for _, protocol := range []string{"h2", "link"} {
			client := tls.Client(h.street.come("10.0.0.2"), &tls.Config{ServerName: "hq", NextProtos: []string{protocol}})
			go func() { _ = client.Handshake() }()
		}
		synctest.Wait()
		if len(taken) != 1 || len(others) != 1 {
			t.Fatalf("%d were diverted, and %d accepted", len(taken), len(others))
		}

		diverted := <-taken
		if again := (&Conn{Conn: diverted, listener: h.listener, bytesLeft: Bytes}).peekProtocols(); !slices.Equal(again, []string{"link"}) {
			t.Errorf("the next reader finds %q", again)
		}
		_ = errors.Join(diverted.Close(), ConnOf(<-others).Close(), l.Close())
		if _, err := mute.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("a connection outlives its listener: %v", err)
		}
	})
}

func TestAdoptedConnectionKeepsItsLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, links := newHouse(t, Config{Bytes: 10, Most: 1}), newHouse(t, Config{})
		_, late := api.visit("10.0.0.1", 1)
		<-time.After(Within - time.Second)
		adopted := links.listener.Adopt(late, late)
		if a, l := api.listener.Stats(), links.listener.Stats(); a.Standing != 0 || l.Standing != 1 {
			t.Errorf("the API counts %+v, and links %+v", a, l)
		}
		<-time.After(time.Second)
		if !isGone(adopted) || !isGone(late) {
			t.Error("adopting gave it more time")
		}

		visitor, outer := api.visit("10.0.0.1", 2)
		adopted = links.listener.Adopt(outer, outer)
		defer adopted.Close()
		go func() { _, _ = visitor.Write(make([]byte, 20)) }()
		read := make(chan error, 1)
		go func() {
			_, err := io.ReadFull(adopted, make([]byte, 20))
			read <- err
		}()
		synctest.Wait()
		if len(read) > 0 {
			t.Error("adopting gave it more bytes")
		}

		adopted.LetIn()
		<-time.After(time.Hour)
		if err := <-read; err != nil || isGone(outer) || api.listener.Stats().Inside != 0 {
			t.Errorf("after it was let in: %v, and the API counts %+v", err, api.listener.Stats())
		}
	})
}

// A reverse proxy may send an upgrade over a connection on which somebody else has signed in.
func TestAdoptedConnectionIsUnauthenticatedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, links := newHouse(t, Config{}), newHouse(t, Config{})
		_, outer := api.visit("10.0.0.1", 1)
		outer.LetIn()
		<-time.After(time.Hour)

		links.listener.Adopt(outer, outer)
		<-time.After(Within - time.Second)
		if isGone(outer) {
			t.Error("it got no time")
		}
		<-time.After(time.Second)
		if !isGone(outer) || api.listener.Stats().Inside != 0 {
			t.Errorf("it has stayed; the API counts %+v", api.listener.Stats())
		}
	})
}

func TestClientsBehindAProxyAreCountedApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t, Config{Room: 8, OfSource: 2})
		_, honest := h.visit("10.0.0.9", 1)
		honest.CountAs("192.0.2.1")
		for port := range 100 {
			_, flood := h.visit("10.0.0.9", 2+port)
			flood.CountAs("192.0.2.66")
		}
		if isGone(honest) || h.listener.Stats().Standing != 3 {
			t.Errorf("the honest one is gone: %v; %+v", isGone(honest), h.listener.Stats())
		}
		<-time.After(Within)
	})
}

func TestProxyProtocol(t *testing.T) {
	client := &net.TCPAddr{IP: net.ParseIP("192.0.2.7"), Port: 5}
	header := func(version byte) string {
		text, err := proxyproto.HeaderProxyFromAddrs(version, client, &net.TCPAddr{IP: net.ParseIP("10.0.0.2"), Port: 443}).Format()
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	const balancer, other = "10.0.0.1", "10.0.0.3"
	for name, c := range map[string]struct {
		sender, sends string
		remote        string // if it is accepted
		answer        string // if it is not
	}{
		"version 1":                {sender: balancer, sends: header(1), remote: client.String()},
		"version 2":                {sender: balancer, sends: header(2), remote: client.String()},
		"the balancer itself":      {sender: balancer, sends: "PROXY UNKNOWN\r\n", remote: balancer + ":1"},
		"none from another sender": {sender: other, remote: other + ":1"},
		"none from the balancer":   {sender: balancer, answer: MissingProxyHeader},
		"a broken one":             {sender: balancer, sends: "PROXY TCP4 nonsense\r\n", answer: MissingProxyHeader},
		"one from another sender":  {sender: other, sends: header(2), answer: UnexpectedProxyHeader},
		"two":                      {sender: balancer, sends: header(1) + header(1), answer: UnexpectedProxyHeader},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, refusals := newStreet(), make(chan net.Addr, 2)
				proxied := WithProxyProtocol(s, []netip.Prefix{netip.MustParsePrefix(balancer + "/32")}, func(a net.Addr, _ error) { refusals <- a })
				l := New(proxied, Config{})
				l.StrayProxyHeader = func(a net.Addr) { refusals <- a }
				defer l.Close()
				go func() {
					for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
						first := make([]byte, 100)
						if n, err := conn.Read(first); err == nil && IsProxied(conn.RemoteAddr()) == (c.sender == balancer) {
							_, _ = io.WriteString(conn, string(first[:n])+" from "+conn.RemoteAddr().String())
						}
						_ = conn.Close()
					}
				}()

				defer s.come(balancer).Close() // it sends nothing, and must hold up nobody
				conn, began := s.come(c.sender), time.Now()
				go func() { _, _ = io.WriteString(conn, c.sends+"hello, this is no header") }()
				got, _ := io.ReadAll(conn)

				want, refused := "hello, this is no header from "+c.remote, 0
				if c.answer != "" {
					want, refused = c.answer, 1
				}
				if string(got) != want || len(refusals) != refused || time.Since(began) > lingerTime {
					t.Errorf("after %s and %d refusals: %q, want %q", time.Since(began), len(refusals), got, want)
				}
			})
		})
	}
}

// Whatever a client sends first, the next reader gets all of it after the peek.
func FuzzPeek(f *testing.F) {
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n"))
	f.Add([]byte("\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00 and more"))
	f.Fuzz(func(t *testing.T, sent []byte) {
		sent = sent[:min(len(sent), Bytes-1)]
		here, there := net.Pipe()
		go func() {
			_, _ = here.Write(sent)
			_ = here.Close()
		}()

		l := New(newStreet(), Config{})
		c := l.limit(there)
		l.admit(c)
		defer c.Close()
		c.peekProtocols()
		got := make([]byte, len(sent))
		n, _ := io.ReadFull(c, got)
		if more, _ := c.readLimited(make([]byte, 1)); more > 0 || !slices.Equal(got[:n], sent) {
			t.Errorf("%q was read as %q", sent, got[:n])
		}
	})
}
