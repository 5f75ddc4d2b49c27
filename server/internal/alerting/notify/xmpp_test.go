package notify

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/net/httpclient"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"

	"github.com/xmppo/go-xmpp"
)

const prosodyConfig = `
run_as_root = true
data_path = "%[1]s"
certificates = "%[1]s"
log = { warn = "*console" }
interfaces = { "127.0.0.1" }
c2s_ports = { %[2]s }
c2s_direct_tls_ports = { %[3]s }
modules_enabled = { "roster", "saslauth", "tls", "disco" }
modules_disabled = { "s2s", "s2s_auth_certs" }
authentication = "internal_plain"
ssl = { certificate = "%[1]s/plant.test.crt", key = "%[1]s/plant.test.key" }
VirtualHost "plant.test"
Component "rooms.plant.test" "muc"
  muc_room_locking = false
`

func TestHeavyProsody(t *testing.T) {
	needs.Time(t)
	dir, authority := t.TempDir(), devicetest.NewAuthority(t)
	port, direct := porttest.ReservePort(t), porttest.ReservePort(t)
	certificate, key := authority.Issue(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "plant.test")
	const account = `return { ["password"] = "sesame" };`
	for name, content := range map[string]string{
		"plant.test.crt": certificate, "plant.test.key": key, "prosody.cfg.lua": fmt.Sprintf(prosodyConfig, dir, port, direct),
		"plant%2etest/accounts/banyan.dat": account, "plant%2etest/accounts/ops.dat": account,
	} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil || os.WriteFile(file, []byte(content), 0o600) != nil {
			t.Fatal("cannot write", file)
		}
	}
	server := exec.CommandContext(t.Context(), needs.Program(t, "prosody"), "-F", "--config", filepath.Join(dir, "prosody.cfg.lua"))
	server.Stdout, server.Stderr = os.Stderr, os.Stderr
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	defer time.AfterFunc(3*time.Minute, func() { _ = server.Process.Kill() }).Stop() // ends a Recv that would wait for ever

	trust, _ := httpclient.TLS{CA: authority.PEM}.Config()
	var operator *xmpp.Client
	devicetest.Eventually(t, func() (err error) {
		operator, err = xmpp.Options{
			Host: "127.0.0.1:" + port, User: "ops@plant.test", Password: "sesame", NoTLS: true, StartTLS: true, Status: "chat", Mechanism: "PLAIN",
			TLSConfig: &tls.Config{RootCAs: trust.RootCAs, ServerName: "plant.test", MinVersion: tls.VersionTLS12},
		}.NewClient()
		return err
	})
	await := func(what string, matches func(stanza any) bool) {
		for {
			if stanza, err := operator.Recv(); err != nil {
				t.Fatalf("%s: the operator received nothing: %v", what, err)
			} else if matches(stanza) {
				return
			}
		}
	}
	_, _ = operator.JoinMUCNoHistory("control@rooms.plant.test", "ops")
	await("joining", func(stanza any) bool {
		presence, ok := stanza.(xmpp.Presence)
		return ok && presence.From == "control@rooms.plant.test/ops"
	})

	const message = `<b>5 > 4</b> & "é"`
	for _, c := range []struct {
		settings, refusal string
		permanent         bool
		received          []string
	}{
		{"rooms=control@rooms.plant.test", "", false, []string{"chat", "groupchat"}},
		{"tls=tls server=127.0.0.1:" + direct, "", false, []string{"chat"}},
		{"to=nobody@plant.test,ops@plant.test", "nobody@plant.test: service-unavailable", true, []string{"chat"}},
		{"to= rooms=typo@rooms.plant.test", "typo@rooms.plant.test: item-not-found", true, nil},
		{"password=wrong", "auth failure", false, nil},
		{"ca=", "certificate", false, nil},
	} {
		channel := mustChannel(t, KindXMPP, append([]string{
			"server=127.0.0.1:" + port, "username=banyan@plant.test", "password=sesame", "to=ops@plant.test", "ca=" + authority.PEM, "timeout=1m",
		}, strings.Fields(c.settings)...)...)
		_, refused := channel.attempt(t.Context(), sample("c", "node", events[0], "critical", message, time.Now()))
		if (refused == nil) != (c.refusal == "") || refused != nil && (!strings.Contains(refused.Text, c.refusal) || refused.Permanent != c.permanent) {
			t.Fatalf("%s: got %+v, want %q", c.settings, refused, c.refusal)
		}
		for _, kind := range c.received {
			await(c.settings, func(stanza any) bool {
				got, ok := stanza.(xmpp.Chat)
				return ok && got.Type == kind && strings.Contains(got.Text, message)
			})
		}
	}
}

func TestSilentXMPPServerTimesOut(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	channel := mustChannel(t, KindXMPP, "server="+silent.Addr().String(), "username=a@plant.test", "password=sesame", "to=b@plant.test", "timeout=100ms")
	if _, refused := channel.attempt(t.Context(), sample("c", "node", events[0], "critical", "m", time.Now())); refused == nil || refused.Permanent {
		t.Errorf("got %+v, want a temporary failure", refused)
	}
}
