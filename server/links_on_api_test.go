package server

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"

	"github.com/coder/websocket"
)

func (n *linkedNode) restartWith(name string, change func(*config.File)) {
	n.stop()
	n.changeFile = change
	n.start(name)
}

// ingressTo ends TLS in front of a node's API, and says that each request is from one client.
func ingressTo(t *testing.T, n interface{ APIAddress() string }, client string) (address string) {
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	t.Cleanup(transport.CloseIdleConnections)
	ingress := httptest.NewUnstartedServer(&httputil.ReverseProxy{Transport: transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "https", Host: n.APIAddress()})
		r.Out.Header.Set("X-Forwarded-For", client)
	}})
	ingress.Config.ErrorLog = log.New(io.Discard, "", 0)
	ingress.StartTLS()
	t.Cleanup(ingress.Close)
	return ingress.URL
}

// webSocketTo opens the WebSocket of links, and returns what it carries.
func webSocketTo(t *testing.T, node, client string) net.Conn {
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	var socket *websocket.Conn
	waittest.Eventually(t, func() (err error) { // one client's requests are also limited in rate
		socket, _, err = websocket.Dial(t.Context(), node+peering.TunnelPath, &websocket.DialOptions{ //nolint:bodyclose // the library closes it
			HTTPClient: &http.Client{Transport: transport}, HTTPHeader: http.Header{"X-Forwarded-For": {client}},
		})
		return err
	})
	t.Cleanup(transport.CloseIdleConnections)
	t.Cleanup(func() { _ = socket.CloseNow() })
	return websocket.NetConn(t.Context(), socket, websocket.MessageBinary)
}

func (n *linkedNode) invitesTo(name, address string) (router.Response, error) {
	return n.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "invite", Arguments: []model.Argument{
		textArgument("name", name), textArgument("role", "consumer"), textArgument("mount", "/"+name), textArgument("addresses", address),
	}})
}

func joinAt(hq, site *linkedNode, name, address string) error {
	invitation, err := hq.invitesTo(name, address)
	if err != nil {
		return err
	}
	token := controller.ArgumentsOf(invitation.Results)["token"].Text()
	_, err = site.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "join", Arguments: []model.Argument{
		textArgument("token", token), textArgument("right", "configure"),
	}})
	return err
}

func TestLinksAtTheBrowsersAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq := makeNode(t, "hq")
	hq.restartWith("hq", func(f *config.File) { f.TrustedProxies = "127.0.0.1" })

	for name, c := range map[string]struct{ address, transport, from string }{
		"url":     {"https://" + hq.APIAddress() + "/#/network", "direct", "127.0.0.1:"},
		"ingress": {ingressTo(t, hq, "192.0.2.7"), "websocket", "192.0.2.7:"},
		"plain":   {strings.TrimPrefix(ingressTo(t, hq, "192.0.2.8"), "https://"), "websocket", "192.0.2.8:"},
	} {
		site := makeNode(t, name)
		if err := joinAt(hq, site, name, c.address); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		site.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/sim"), Kind: "simulator"})
		hq.waits("/"+name+"/devices/sim:all_bool", is("true good"))
		hq.set("/"+name+"/devices/sim", "poll_interval", model.Duration(time.Hour))
		site.waits("/devices/sim:poll_interval", is("1h0m0s good"))

		hq.waits("/links/"+name+":transport", is(c.transport+" good"))
		site.waits("/links/hq:transport", is(c.transport+" good"))
		hq.waits("/links/"+name+":address", func(address string) bool { return strings.HasPrefix(address, c.from) })
		site.explains("hq", true)
		site.stop()
	}
	if inside := hq.listeners[config.DoorAPI].Stats().Inside; inside != 0 {
		t.Errorf("links take %d of the API's connections", inside)
	}
}

// The refusal of another node at a token's address is not the end of the caller's session.
func TestJoiningTheWrongNodeNamesTheAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	invitation, err := hq.invitesTo("site", site.LinksAddress())
	if err != nil {
		t.Fatal(err)
	}

	token := controller.ArgumentsOf(invitation.Results)["token"].Text()
	admin := auth.WithCaller(t.Context(), auth.Caller{Principal: auth.Principal(AdminName, "site")})
	_, err = site.api.Execute(admin, router.Request{
		Op: controller.OpCall, Path: controller.LinksPath, Name: "join", Arguments: []model.Argument{textArgument("token", token)},
	})
	if model.KindOf(err) != model.KindDenied || !strings.Contains(fmt.Sprint(err), "the token leads to "+site.LinksAddress()) {
		t.Errorf("%s: %v", model.KindOf(err), err)
	}
}

func TestAPITakesNoLinksUntilAllowed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	hq.set("/links", links.SettingAcceptOnAPI, model.Bool(false))

	for i, address := range []string{"https://" + hq.APIAddress(), hq.APIAddress(), strings.TrimPrefix(ingressTo(t, hq, ""), "https://")} {
		err := joinAt(hq, site, fmt.Sprint("refused", i), address)
		if err == nil || !strings.Contains(err.Error(), "`banyan set /links:accept_on_api true`") {
			t.Errorf("%s: %v", address, err)
		}
	}

	hq.set("/links", links.SettingAcceptOnAPI, model.Bool(true))
	if err := joinAt(hq, site, "site", hq.APIAddress()); err != nil {
		t.Error(err)
	}
}

func TestOnePortServesBoth(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	hq.set("/links", links.SettingAcceptOnAPI, model.Bool(false))
	onAPI := func() bool { return hq.call("/links", links.FunctionListening)["on_api"].Bool() }
	if onAPI() {
		t.Error("with two ports and without the setting, the node says that it accepts links on the API")
	}

	hq.restartWith("hq", func(f *config.File) { f.Listeners.API = f.Listeners.Links })
	if !onAPI() {
		t.Error("with one port, the node says that it accepts no links on the API")
	}
	if hq.APIAddress() != hq.LinksAddress() {
		t.Fatalf("%s and %s", hq.APIAddress(), hq.LinksAddress())
	}
	linkUp(site, hq, "site", "/site", "view")
	hq.waits("/links/site:state", is("up good"))

	overlapping := config.Listeners{API: "0.0.0.0:443", Links: "10.0.0.1:443"}
	if err := overlapping.CheckPorts(); err == nil || !strings.Contains(err.Error(), "would both take port 443") {
		t.Errorf("overlapping listeners: %v", err)
	}
}

// The ways through the API's listener refuse what the links listener refuses (T1).
func TestBadCertificatesOverTheAPI(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	berlin.stop()
	f := forgerOf(t, berlin)
	rows := badCertificates(t, f)

	for way, open := range map[string]func(*testing.T) net.Conn{
		"direct":    func(t *testing.T) net.Conn { return dialTCP(t, hq.APIAddress()) },
		"websocket": func(t *testing.T) net.Conn { return webSocketTo(t, "https://"+hq.APIAddress(), "") },
	} {
		for _, protocol := range config.LinkProtocols {
			for _, row := range rows {
				if way == "direct" && row.name == "no protocol" {
					continue // that is a client of the API; see TestDoorMatrix
				}
				t.Run(way+"/"+strings.ReplaceAll(protocol, "/", "-")+"/"+row.name, func(t *testing.T) {
					conn, verdict := knockOver(t, open(t), protocol, row)
					if verdict == "ok" && (protocol != pki.ProtocolJoin || row.join != verdict) {
						t.Fatal("taken")
					}
					if verdict == "none" && row.want != "wrong-protocol" {
						t.Errorf("it got no verdict, want %s", row.want)
					}
					_ = conn.NetConn().SetDeadline(time.Now())
				})
			}
		}
		if _, verdict := knockOver(t, open(t), pki.ProtocolProvider, badCard{certificate: f.leaf(nil, nil)}); verdict != "ok" {
			t.Errorf("%s: a good certificate: %s", way, verdict)
		}
	}
}

// Behind a trusted proxy, one client's idle WebSockets crowd out only its own, and none stays (R1).
func TestWebSocketsAreLimitedByClient(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	berlin.stop()
	hq.restartWith("hq", func(f *config.File) { f.TrustedProxies, f.Listeners.HTTP = "127.0.0.1", "127.0.0.1:0" })
	door, proxy := hq.listeners[config.DoorLinks], "http://"+hq.listeners.Address(config.DoorHTTP)
	counts := func(standing int, crowded uint64) {
		t.Helper()
		waittest.Eventually(t, func() error {
			if stats := door.Stats(); stats.Standing != standing || stats.Crowded != crowded {
				return fmt.Errorf("the links listener counts %+v, want %d and %d", stats, standing, crowded)
			}
			return nil
		})
	}

	const ofOneClient = 128
	for range ofOneClient {
		webSocketTo(t, proxy, "192.0.2.66")
	}
	counts(ofOneClient, 0)
	honest := webSocketTo(t, proxy, "192.0.2.7")
	counts(ofOneClient+1, 0)
	webSocketTo(t, proxy, "192.0.2.66")
	counts(ofOneClient+1, 1)

	if _, verdict := knockOver(t, honest, pki.ProtocolProvider, badCard{certificate: forgerOf(t, berlin).leaf(nil, nil)}); verdict != "ok" {
		t.Errorf("beside a flood: %s", verdict)
	}
	waittest.Within(t, 2*connlimit.Within, waittest.Condition("the flood is gone", func() bool { return door.Stats().Standing == 0 }))
}

func TestProxyProtocolNamesTheClientAlone(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	balancer := func(to func() string) string {
		front, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = front.Close() })
		go func() {
			for client, err := front.Accept(); err == nil; client, err = front.Accept() {
				go relayWithProxyHeader(client, to())
			}
		}()
		return front.Addr().String()
	}
	fails := func(name, address, says string) {
		t.Helper()
		if err := joinAt(hq, site, name, address); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", name, err)
		}
	}

	fails("stray", balancer(hq.LinksAddress), "a load balancer sends the PROXY protocol")
	fails("stray-api", balancer(hq.APIAddress), "a load balancer sends the PROXY protocol")

	hq.restartWith("hq", func(f *config.File) { f.Listeners.ProxyProtocol, f.TrustedProxies = "127.0.0.1", "192.0.2.0/24" })
	fails("missing", hq.LinksAddress(), "expects the PROXY protocol")

	front := balancer(hq.APIAddress)
	if err := joinAt(hq, site, "site", front); err != nil {
		t.Fatal(err)
	}
	hq.waits("/links/site:address", is("192.0.2.7:5 good"))

	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	defer transport.CloseIdleConnections()
	login, _ := http.NewRequest(http.MethodPost, "https://"+front+"/banyan.api.v1.SessionService/Login", strings.NewReader(`{"name":"admin","password":"wrong"}`))
	login.Header = http.Header{"Content-Type": {"application/json"}, "X-Forwarded-For": {"203.0.113.9"}}
	answer, err := transport.RoundTrip(login)
	if err != nil || answer.StatusCode != http.StatusUnauthorized {
		t.Fatalf("%v, %v", answer, err)
	}
	_ = answer.Body.Close()

	var row string
	waittest.Until(t, "the sign-in is audited", func() bool {
		for _, cells := range hq.call("/system", audit.FunctionAudit)["rows"].Table().Rows {
			if row = fmt.Sprint(cells); strings.Contains(row, "login") {
				return true
			}
		}
		return false
	})
	if !strings.Contains(row, "192.0.2.7") {
		t.Errorf("X-Forwarded-For was believed: %s", row)
	}
}

func relayWithProxyHeader(client net.Conn, to string) {
	defer client.Close()
	node, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	defer node.Close()
	go func() {
		_, _ = io.Copy(node, io.MultiReader(strings.NewReader("PROXY TCP4 192.0.2.7 10.0.0.1 5 443\r\n"), client))
		_ = node.Close()
	}()
	_, _ = io.Copy(client, node)
}
