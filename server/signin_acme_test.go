package server

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/config"

	"github.com/miekg/dns"
)

// pebble is Let's Encrypt's test authority. It requires an external account binding, really checks
// challenges, and finds every name at 127.0.0.1.
type pebble struct {
	options config.ACME
	roots   *x509.CertPool // of what it issues
	stop    func()
}

func pebbleResolver(t *testing.T) string {
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{PacketConn: socket, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		reply := new(dns.Msg).SetReply(q)
		if q.Question[0].Qtype == dns.TypeA {
			reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Question[0].Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(127, 0, 0, 1)}}
		}
		_ = w.WriteMsg(reply)
	})}
	go func() { _ = server.ActivateAndServe() }()
	t.Cleanup(func() { _ = socket.Close() })
	return socket.LocalAddr().String()
}

func loopbackListener(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func withinAMinute(t *testing.T, what string, try func() error) {
	t.Helper()
	waittest.Within(t, time.Minute, waittest.Described(what, try))
}

func startPebble(t *testing.T, apiPort int) *pebble {
	needs.Program(t, "pebble")
	dir := t.TempDir()
	file := func(name string, content []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	lender := httptest.NewTLSServer(nil) // of a certificate for 127.0.0.1
	t.Cleanup(lender.Close)
	key, _ := x509.MarshalPKCS8PrivateKey(lender.TLS.Certificates[0].PrivateKey)
	ca := file("ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: lender.Certificate().Raw}))
	directory, management := loopbackListener(t), loopbackListener(t)
	mac := base64.RawURLEncoding.EncodeToString(bytes.Repeat([]byte{7}, 32))
	settings, _ := json.Marshal(map[string]any{"pebble": map[string]any{
		"listenAddress": directory.Addr().String(), "managementListenAddress": management.Addr().String(), "tlsPort": apiPort, "httpPort": apiPort,
		"certificate": ca, "privateKey": file("key.pem", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		"certificateValidityPeriod": 3600, "externalAccountBindingRequired": true, "externalAccountMACKeys": map[string]string{"kid": mac},
	}})
	process := exec.Command("pebble", "-config", file("pebble.json", settings), "-dnsserver", pebbleResolver(t))
	process.Env = []string{"PEBBLE_VA_NOSLEEP=1"}
	var log bytes.Buffer
	process.Stdout, process.Stderr = &log, &log
	if err := errors.Join(directory.Close(), management.Close(), process.Start()); err != nil {
		t.Fatalf("%v; `tools/peers long` installs pebble", err)
	}
	p := &pebble{roots: x509.NewCertPool(), stop: func() { _, _ = process.Process.Kill(), process.Wait() }, options: config.ACME{
		Directory: "https://" + directory.Addr().String() + "/dir", Hosts: "hq.banyan.test,Console.banyan.test", AcceptTerms: true,
		Email: "ops@banyan.test", CA: ca, EABKeyID: "kid", EABKeyFile: file("eab", []byte(mac+"\n")),
	}}
	t.Cleanup(func() {
		p.stop()
		if t.Failed() {
			t.Log(log.String())
		}
	})
	for _, url := range []string{"https://" + management.Addr().String() + "/roots/0", p.options.Directory} {
		withinAMinute(t, "pebble starts", func() error {
			response, err := lender.Client().Get(url)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			body, err := io.ReadAll(response.Body)
			p.roots.AppendCertsFromPEM(body)
			return err
		})
	}
	return p
}

func TestHeavyACMEAgainstPebble(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	api := loopbackListener(t).(*net.TCPListener)
	p := startPebble(t, api.Addr().(*net.TCPAddr).Port)
	socket, err := api.File() // every start of the node listens on a copy
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	// Signing in at 127.0.0.1 shows that other names keep the node's own certificate.
	n := startSignInNode(t, func(c *config.Config) {
		c.ACME, c.Listeners.API = p.options, api.Addr().String()
		c.Listen = func(address string) (net.Listener, error) {
			if address == api.Addr().String() {
				return net.FileListener(socket)
			}
			return net.Listen("tcp", address)
		}
	})
	var serial string
	served := func(host string) error {
		conn, err := tls.Dial("tcp", n.APIAddress(), &tls.Config{RootCAs: p.roots, ServerName: host})
		if err != nil {
			return err
		}
		serial = conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
		return conn.Close()
	}
	withinAMinute(t, "the first certificate", func() error { return errors.Join(served("hq.banyan.test"), served("console.banyan.test")) })
	first := serial

	n.ahead.Add(int64(45 * time.Minute))
	n.restart()
	withinAMinute(t, "the renewal", func() error {
		if err := served("hq.banyan.test"); err != nil {
			t.Fatalf("no valid certificate during the renewal: %v", err)
		}
		if serial == first {
			return errors.New("the first certificate is still served")
		}
		return nil
	})

	p.stop()
	n.restart()
	if err := served("hq.banyan.test"); err != nil {
		t.Errorf("after a restart without the authority: %v", err)
	}
	withinAMinute(t, "the doctor reports the failed renewal", func() error {
		status, raw := n.post(apiv1connect.TreeServiceCallProcedure, n.token, `{"path":"/system","function":"doctor"}`)
		if status != http.StatusOK || !strings.Contains(string(raw), "ACME renewal") {
			return errors.New(string(raw))
		}
		return nil
	})
}
