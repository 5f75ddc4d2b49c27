package peering

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/pki"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/test/bufconn"
)

// box is what listens at an IP address: a node, or something in front of one.
type box func(conn net.Conn, small bool)

// wan is a network in memory between a probe and HQ.
type wan struct {
	clientAuth tls.ClientAuthType // of the web servers that are made next

	t         *testing.T
	hq, probe *linked
	known     pins
	boxes     map[string][]box // the IP addresses of each address

	mu    sync.Mutex
	dials int
	conns []net.Conn
	logs  bytes.Buffer
}

func newWAN(t *testing.T, beat time.Duration) *wan {
	<-time.After(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))) // a root is not made in the year 2000
	w := &wan{t: t, known: pins{}, boxes: map[string][]box{}}
	t.Cleanup(func() {
		w.cut()
		<-time.After(time.Minute) // for the timers of closed connections
	})
	w.hq, w.probe = w.newNode("hq", beat), w.newNode("probe", beat)
	w.hq.hub.Reconcile([]LinkConfig{consume(w.hq, w.probe, false)})
	return w
}

func (w *wan) newNode(name string, beat time.Duration) *linked {
	n := &linked{node: newNode(name)}
	authority, err := pki.Create(w.t.TempDir(), name, time.Now())
	if err != nil {
		w.t.Fatal(err)
	}
	n.hop.Node, w.known[authority.ID()] = authority.ID(), authority.Root()
	leaf, err := authority.LinkLeaf(pki.LeafConfig{})
	if err != nil {
		w.t.Fatal(err)
	}
	n.hub = NewHub(HubConfig{
		Self: n.hop, Epoch: n.epoch, Chain: n.chain, Tree: n.tree, Certificate: leaf.Current, Pins: w.known, Beat: beat, Dial: w,
		Logger: hclog.New(&hclog.LoggerOptions{Name: name, Output: &w.logs, Mutex: &w.mu, DisableTime: true}),
	})

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = n.hub.Run(ctx, nil) })
	n.stop = func() {
		cancel()
		running.Wait()
	}
	w.t.Cleanup(n.stop)
	return n
}

func (w *wan) Dial(_ context.Context, to Destination) (Dialled, error) {
	for _, address := range to.Addresses {
		for i, serve := range w.boxes[address] {
			ip := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), 443)
			if slices.Contains(to.Skip, Endpoint{address, ip}) || to.IP.IsValid() && to.IP != ip {
				continue
			}
			here, there := w.pipe()
			go serve(there, to.SmallSegments)
			return Dialled{Conn: here, Address: address, Route: ip.String(), IP: ip}, nil
		}
	}
	if len(to.Skip) > 0 {
		return Dialled{}, ErrAllTried
	}
	return Dialled{}, model.Errorf(model.KindUnavailable, "no route to host")
}

func (w *wan) pipe() (here, there net.Conn) {
	l := bufconn.Listen(1 << 16)
	accepted := make(chan net.Conn)
	go func() {
		conn, _ := l.Accept()
		accepted <- conn
	}()
	here, _ = l.Dial()
	there = <-accepted

	w.mu.Lock()
	defer w.mu.Unlock()
	w.dials++
	w.conns = append(w.conns, here, there)
	return here, &likeTCP{Conn: there}
}

// likeTCP makes a timeout temporary, which net/http relies on when it hands over a connection.
type likeTCP struct {
	net.Conn
	hasDeadline atomic.Bool
}

func (c *likeTCP) SetDeadline(t time.Time) error {
	c.hasDeadline.Store(!t.IsZero())
	return c.Conn.SetDeadline(t)
}

func (c *likeTCP) SetReadDeadline(t time.Time) error {
	c.hasDeadline.Store(!t.IsZero())
	return c.Conn.SetReadDeadline(t)
}

func (c *likeTCP) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !os.IsTimeout(err) {
		return n, err
	}
	if c.hasDeadline.Load() {
		return n, os.ErrDeadlineExceeded
	}

	// The timer of bufconn can still fire after its deadline was lifted.
	_ = c.Conn.SetReadDeadline(time.Time{})
	return c.Read(p)
}

func (w *wan) cut() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, conn := range w.conns {
		_ = conn.Close()
	}
}

func (w *wan) dialled() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dials
}

func (w *wan) logged(text string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Count(w.logs.String(), text)
}

func (w *wan) direct(n *linked) box {
	return func(conn net.Conn, _ bool) { n.hub.Accept(context.Background(), conn, TransportDirect) }
}

// web ends TLS with a certificate that nobody trusts.
func (w *wan) web(handle func(http.ResponseWriter, *http.Request, net.Conn)) box {
	authority, err := pki.Create(w.t.TempDir(), "Inspector", time.Now())
	if err != nil {
		w.t.Fatal(err)
	}
	leaf, err := authority.LinkLeaf(pki.LeafConfig{})
	if err != nil {
		w.t.Fatal(err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{*leaf.Current()}, NextProtos: []string{"http/1.1"}, ClientAuth: w.clientAuth}
	return func(conn net.Conn, _ bool) {
		one := newConnListener()
		go func() {
			one.deliver(tls.Server(conn, config))
			_ = one.Close()
		}()
		handler := http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) { handle(out, r, conn) })
		_ = (&http.Server{Handler: handler, ErrorLog: log.New(io.Discard, "", 0)}).Serve(one)
	}
}

func (w *wan) ingress(n *linked) box {
	return w.web(func(out http.ResponseWriter, r *http.Request, below net.Conn) {
		if conn := AcceptTunnel(out, r, below); conn != nil {
			n.hub.Accept(r.Context(), conn, TransportWebSocket)
		}
	})
}

func (w *wan) answering(status int) box {
	return w.web(func(out http.ResponseWriter, _ *http.Request, _ net.Conn) {
		out.Header().Set("Location", "https://sso.example.org/?state=secret")
		http.Error(out, "no leader", status)
	})
}

type replayed struct {
	net.Conn
	from io.Reader
}

func (r replayed) Read(p []byte) (int, error) { return r.from.Read(p) }

// byName routes by whether the ClientHello has HQ's name.
func byName(named, nameless box) box {
	return func(conn net.Conn, small bool) {
		hello := make([]byte, 1<<14)
		n, _ := conn.Read(hello)
		to := nameless
		if bytes.Contains(hello[:n], []byte("hq.example.org")) {
			to = named
		}
		to(replayed{conn, io.MultiReader(bytes.NewReader(hello[:n]), conn)}, small)
	}
}

func hangUp(conn net.Conn, _ bool) {
	_, _ = conn.Read(make([]byte, 1<<14))
	_ = conn.Close()
}

func silent(conn net.Conn, _ bool) { _, _ = io.Copy(io.Discard, conn) }

func saying(text string) box {
	return func(conn net.Conn, _ bool) {
		_, _ = io.WriteString(conn, text)
		silent(conn, false)
	}
}

func losingLargePackets(behind box) box {
	return func(conn net.Conn, small bool) {
		if small {
			behind(conn, small)
		} else {
			silent(conn, small)
		}
	}
}

// hangingUpOnLargePackets is a server whose own time limit ends the wait for them.
func hangingUpOnLargePackets(behind box) box {
	return func(conn net.Conn, small bool) {
		if !small {
			time.AfterFunc(9*time.Second, func() { _ = conn.Close() })
		}
		losingLargePackets(behind)(conn, small)
	}
}

func after(delay time.Duration, behind box) box {
	return func(conn net.Conn, small bool) {
		<-time.After(delay)
		behind(conn, small)
	}
}

const hqAddress = "hq.example.org:443"

func (w *wan) link(serverName bool, addresses ...string) *link {
	cfg := provide(w.probe, w.hq, true, addresses...)
	cfg.ServerName = serverName
	return newLink(w.probe.hub, cfg)
}

func TestWayIsFound(t *testing.T) {
	for name, c := range map[string]struct {
		boxes     func(w *wan) []box
		old       bool // a link from before server names were sent
		transport string
		dials     int
		took      time.Duration
	}{
		"nothing in between": {boxes: func(w *wan) []box { return []box{w.direct(w.hq)} }, transport: "direct", dials: 1},
		"routed by name":     {boxes: func(w *wan) []box { return []box{byName(w.direct(w.hq), hangUp)} }, transport: "direct", dials: 1},
		"routed by name, an old link": {
			boxes: func(w *wan) []box { return []box{byName(w.direct(w.hq), hangUp)} }, old: true, transport: "direct", dials: 2,
		},
		"routed by having no name, an old link": {
			boxes: func(w *wan) []box { return []box{byName(w.ingress(w.hq), w.direct(w.hq))} }, old: true, transport: "direct", dials: 1,
		},
		"the name leads to another node": {
			boxes: func(w *wan) []box { return []box{byName(w.direct(w.newNode("other", 0)), w.direct(w.hq))} }, transport: "direct", dials: 2,
		},
		"TLS ends on the way": {boxes: func(w *wan) []box { return []box{w.ingress(w.hq)} }, transport: "websocket", dials: 3},
		"the second IP address of the name": {
			boxes: func(w *wan) []box { return []box{w.answering(http.StatusNotFound), w.direct(w.hq)} }, transport: "direct", dials: 2,
		},
		"large packets vanish": {
			boxes: func(w *wan) []box { return []box{losingLargePackets(w.direct(w.hq))} }, transport: "direct, small packets", dials: 2, took: 10 * time.Second,
		},
		"large packets vanish, and the other end gives up first": {
			boxes: func(w *wan) []box { return []box{hangingUpOnLargePackets(w.direct(w.hq))} }, transport: "direct, small packets", dials: 2, took: 9 * time.Second,
		},
		"large packets vanish, and TLS ends on the way": {
			boxes: func(w *wan) []box { return []box{losingLargePackets(w.ingress(w.hq))} }, transport: "websocket, small packets", dials: 4, took: 10 * time.Second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWAN(t, 0)
				w.boxes[hqAddress] = c.boxes(w)
				l, began := w.link(!c.old, hqAddress), time.Now()
				conn, err := l.dial(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				if got := l.statusNow().Transport; got != c.transport || w.dialled() != c.dials || time.Since(began) != c.took {
					t.Errorf("%s after %d connections and %s", got, w.dialled(), time.Since(began))
				}

				if len(w.boxes[hqAddress]) == 1 {
					second, err := l.dial(t.Context())
					if err != nil || w.dialled() != c.dials+1 {
						t.Fatalf("the second connection took %d: %v", w.dialled()-c.dials, err)
					}
					defer second.Close()
				}
			})
		})
	}
}

// A reverse proxy may serve a node below a path, which a link learns beside an address without it.
func TestWebSocketBelowAPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, 0)
		w.boxes[hqAddress] = []box{w.web(func(out http.ResponseWriter, r *http.Request, below net.Conn) {
			if r.URL.Path != "/banyan/link" {
				http.NotFound(out, r)
			} else if conn := AcceptTunnel(out, r, below); conn != nil {
				w.hq.hub.Accept(r.Context(), conn, TransportWebSocket)
			}
		})}
		l := w.link(true, hqAddress, hqAddress+"/banyan")
		conn, err := l.dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if conn.peer.Address != hqAddress+"/banyan" {
			t.Errorf("it is connected at %s", conn.peer.Address)
		}
		if found := w.probe.hub.probe(t.Context(), l.plan(l.addresses()), l.pkiConfig()); len(found) != 1 || found[0].Address != conn.peer.Address {
			t.Errorf("the diagnosis finds %+v", found)
		}

		_, err = w.link(true, hqAddress+"/other").dial(t.Context())
		if !strings.Contains(fmt.Sprint(err), "passes on the path /other/link") {
			t.Errorf("a wrong path gives %v", err)
		}
	})
}

// Trying every way at a silent address takes most of a minute, and the link must not look unexplained.
func TestStallShowsWhileTheSearchGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, 0)
		w.boxes[hqAddress] = []box{silent}
		l := w.link(true, hqAddress)
		l.recordDisconnect(io.ErrUnexpectedEOF)

		for _, want := range []string{"other ways are being tried", "not even in small packets"} {
			ended := make(chan error)
			go func() {
				_, err := l.connect(t.Context())
				ended <- err
			}()
			<-time.After(11 * time.Second)
			if got := l.statusNow().Detail; !strings.Contains(got, want) {
				t.Errorf("the link says %q, want %q", got, want)
			}
			l.recordDisconnect(<-ended)
		}
	})
}

func TestSlowPeerGetsTheFullTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, 0)
		w.boxes[hqAddress] = []box{after(6*time.Second, w.direct(w.hq))}
		l := w.link(true, hqAddress, "gone.example.org:443")
		conn, err := l.dial(t.Context())
		if err != nil || conn.transport != TransportDirect {
			t.Fatalf("%+v, %v", conn, err)
		}
		_ = conn.Close()
	})
}

// Dialling and the diagnosis give one cause and one remedy.
func TestCauseIsNamed(t *testing.T) {
	needs.Time(t)
	fixed := func(b box) func(*wan) box { return func(*wan) box { return b } }
	status := func(code int) func(*wan) box { return func(w *wan) box { return w.answering(code) } }
	for name, c := range map[string]struct {
		box  func(w *wan) box
		says []string
	}{
		"links are off": {
			func(w *wan) box {
				return w.web(func(out http.ResponseWriter, _ *http.Request, _ net.Conn) { RefuseTunnel(out) })
			},
			[]string{"does not accept links on its HTTPS port", "/links:accept_on_api true"},
		},
		"upgrades are dropped": {
			func(w *wan) box {
				return w.web(func(out http.ResponseWriter, r *http.Request, below net.Conn) {
					r.Header.Del("Upgrade")
					AcceptTunnel(out, r, below)
				})
			},
			[]string{"inspects TLS, does not pass WebSocket upgrades", "signed by CN=", "Inspector", "Upgrade and Connection"},
		},
		"a sign-in page":       {status(http.StatusFound), []string{"asks to sign in: HTTP 302", "to https://sso.example.org/;", "exempt the path /link"}},
		"an unknown host name": {status(http.StatusMisdirectedRequest), []string{"does not know its host name: HTTP 421", "/system:api_hosts"}},
		"HTTP/1.0 to the node": {
			func(w *wan) box {
				return w.web(func(out http.ResponseWriter, r *http.Request, below net.Conn) {
					r.Proto, r.ProtoMinor = "HTTP/1.0", 0
					AcceptTunnel(out, r, below)
				})
			},
			[]string{"does not pass WebSocket upgrades", "use HTTP/1.1"},
		},
		"Squid distrusts the certificate": {
			func(w *wan) box {
				return w.web(func(out http.ResponseWriter, _ *http.Request, _ net.Conn) {
					out.Header().Set("X-Squid-Error", "ERR_SECURE_CONNECT_FAIL 71")
					out.WriteHeader(http.StatusServiceUnavailable)
				})
			},
			[]string{"does not trust its certificate: HTTP 503, ERR_SECURE_CONNECT_FAIL", "that proxy's administrator"},
		},
		"a client certificate is asked for": {
			func(w *wan) box {
				w.clientAuth = tls.RequestClientCert
				return w.answering(http.StatusBadRequest)
			},
			[]string{"demands a client certificate: HTTP 400"},
		},
		"a client certificate is required": {
			func(w *wan) box {
				w.clientAuth = tls.RequireAnyClientCert
				return w.answering(http.StatusOK)
			},
			[]string{"demands a client certificate", "path /link without one"},
		},
		"a forbidding proxy": {status(http.StatusForbidden), []string{"forbids the link's WebSocket", "allow WebSockets"}},
		"another web server": {status(http.StatusNotFound), []string{"no node accepts links behind it: HTTP 404"}},
		"a crowd":            {status(http.StatusTooManyRequests), []string{"too many connections", "api.trusted_proxies"}},
		"no backend":         {status(http.StatusServiceUnavailable), []string{"cannot reach a node that is serving: HTTP 503, no leader"}},
		"no rule for a name": {fixed(hangUp), []string{"closes the connection without answering", "has a rule for hq.example.org"}},
		"silence":            {fixed(silent), []string{"gets no answer, not even in small packets"}},
		"plain HTTP":         {fixed(saying("HTTP/1.1 400 Bad Request\r\n")), []string{"plaintext, not TLS", "HTTP/1.1 400"}},
		"a stray PROXY header": {
			fixed(saying(connlimit.UnexpectedProxyHeader)), []string{"sends the PROXY protocol", "add the balancer's address to listeners.proxy_protocol"},
		},
		"a missing PROXY header": {fixed(saying(connlimit.MissingProxyHeader)), []string{"expects the PROXY protocol"}},
		"another node behind an ingress": {
			func(w *wan) box { return w.ingress(w.newNode("other", 0)) }, []string{"the node that answers is"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWAN(t, 0)
				w.boxes[hqAddress] = []box{c.box(w)}
				l := w.link(true, hqAddress)
				_, dialling := l.dial(t.Context())
				diagnosis := w.probe.hub.probe(t.Context(), l.plan(l.addresses()), l.pkiConfig())[0].Wrong
				for _, text := range c.says {
					if !strings.Contains(fmt.Sprint(dialling), text) || !strings.Contains(fmt.Sprint(diagnosis), text) {
						t.Errorf("%q is missing in\n%v\nor in\n%v", text, dialling, diagnosis)
					}
				}
			})
		})
	}
}

func TestRefusalByThePeerEndsTheSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, 0)
		w.boxes[hqAddress] = []box{w.direct(w.hq)}
		w.hq.hub.Reconcile([]LinkConfig{off(consume(w.hq, w.probe, false))})
		_, err := w.link(true, hqAddress).dial(t.Context())
		if reason, _ := pki.RefusalOf(err); reason != pki.Disabled || w.dialled() != 1 {
			t.Errorf("after %d connections: %v", w.dialled(), err)
		}
	})
}

// closingIdle ends a connection on which either direction is silent for 30 s.
type closingIdle struct {
	net.Conn
	in, out *time.Timer
}

func (c closingIdle) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.in.Reset(30 * time.Second)
	return n, err
}

func (c closingIdle) Write(p []byte) (int, error) {
	c.out.Reset(30 * time.Second)
	return c.Conn.Write(p)
}

func TestTunnelOutlastsIdleTimeoutsAndYieldsToABetterWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, time.Minute)
		var inspecting sync.Map
		inspecting.Store("on", true)
		ingress, direct := w.ingress(w.hq), w.direct(w.hq)
		w.boxes[hqAddress] = []box{func(conn net.Conn, small bool) {
			if _, on := inspecting.Load("on"); !on {
				direct(conn, small)
				return
			}
			end := func() { _ = conn.Close() }
			ingress(closingIdle{conn, time.AfterFunc(30*time.Second, end), time.AfterFunc(30*time.Second, end)}, small)
		}}
		w.probe.put("/a")
		w.probe.publish("/a", 1, "one", 1)
		w.probe.hub.Reconcile([]LinkConfig{provide(w.probe, w.hq, true, hqAddress)})

		<-time.After(2 * wayLifetime)
		accepted, _ := w.hq.hub.Status("down")
		if !w.hq.reads("/m/a:load", "1 good")() || accepted.Transport != TransportWebSocket || w.logged("a link is down") > 0 {
			t.Fatalf("HQ has %+v\n%s", accepted, &w.logs)
		}

		inspecting.Clear()
		before := w.dialled()
		w.cut()
		<-time.After(5 * time.Minute)
		if dialled, _ := w.probe.hub.Status("up"); dialled.Transport != TransportDirect || w.dialled() != before+1 {
			t.Errorf("after %d connections the probe has %+v", w.dialled()-before, dialled)
		}
	})
}

func TestBothEndsLogAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, 0)
		mended := time.Now().Add(5 * time.Minute)
		direct := w.direct(w.hq)
		w.boxes[hqAddress] = []box{func(conn net.Conn, small bool) {
			if w.dialled() > 1 && time.Now().Before(mended) {
				hangUp(conn, small)
				return
			}
			direct(conn, small)
		}}
		w.probe.hub.Reconcile([]LinkConfig{provide(w.probe, w.hq, true, hqAddress)})
		<-time.After(time.Minute)
		w.cut()
		<-time.After(10 * time.Minute)
		w.probe.stop()

		for text, want := range map[string]int{
			"probe.peering: a link is up": 2, "hq.peering: a link is up": 2, "was_down_for=4m": 2,
			"probe.peering: a link is down": 1, "closes the connection without answering": 1,
		} {
			if got := w.logged(text); got != want {
				t.Errorf("%q is logged %d times, want %d", text, got, want)
			}
		}
		if w.logged("hq.peering: a link is down") == 0 || t.Failed() {
			t.Errorf("the logs are\n%s", &w.logs)
		}
	})
}

func TestAnnouncedAddressesAreNotQuoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, 0)
		w.boxes[hqAddress] = []box{w.answering(http.StatusFound)}
		l := w.link(true, "elsewhere.example.org:443")
		l.members = []string{hqAddress + "/admin"}
		_, dialling := l.dial(t.Context())
		for _, said := range []string{fmt.Sprint(dialling), fmt.Sprint(w.probe.hub.probe(t.Context(), l.plan(l.members), l.pkiConfig())[0].Wrong)} {
			if !strings.Contains(said, "HTTP 302") || strings.Contains(said, "no leader") || strings.Contains(said, "sso.example.org") {
				t.Error(said)
			}
		}
	})
}

func TestSecondConnectionDoesNotEndAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWAN(t, 0)
		l := w.link(true, hqAddress)
		first, second := &peerConn{done: make(chan struct{})}, &peerConn{done: make(chan struct{})}
		second.heard.Store(int64(l.hub.now()))
		l.current, l.conns = first, []*peerConn{first, second}
		l.changeState(StateUp, "", "")

		<-time.After(time.Second)
		close(first.done)
		l.recordDisconnect(nil)
		if state := l.statusNow().State; state != StateConnecting || w.logged("a link is up") != 1 {
			t.Errorf("the link is %s, and the log is\n%s", state, &w.logs)
		}

		second.heard.Store(int64(l.hub.now()))
		l.updateStatus()
		if state := l.statusNow().State; state != StateIdle {
			t.Errorf("after a call on the second connection, the link is %s", state)
		}
	})
}
