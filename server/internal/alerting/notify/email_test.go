package notify

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/transport"
)

type receivedMail struct {
	To                       []string
	Headers                  map[string]string
	Text, HTML               string
	Authenticated, Encrypted bool
}

// startSMTP runs aiosmtpd. It returns the settings of a channel for it, and a function that waits
// for the next mail.
func startSMTP(t *testing.T, mode string) ([]string, func() receivedMail) {
	t.Helper()
	needs.Program(t, "/usr/lib/python3/dist-packages/aiosmtpd")
	source := httptest.NewTLSServer(nil) // for its certificate, which is valid for 127.0.0.1
	source.Close()
	key, err := x509.MarshalPKCS8PrivateKey(source.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate, file := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: source.Certificate().Raw}), filepath.Join(t.TempDir(), "server.pem")
	if err := os.WriteFile(file, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), certificate...), 0o600); err != nil {
		t.Fatal(err)
	}
	server := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/smtpd.py", mode, file, file)
	out, err := server.StdoutPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	lines, port := json.NewDecoder(out), 0
	if err := lines.Decode(&port); err != nil {
		t.Fatalf("aiosmtpd did not start (tools/peers installs it): %v", err)
	}
	pairs := []string{fmt.Sprint("server=127.0.0.1:", port), "tls=" + mode, "ca=" + string(certificate), "from=Banyan <hq@example.com>", "to=ops@example.com", "timeout=1m"}
	return slices.Clip(pairs), func() (m receivedMail) {
		if err := lines.Decode(&m); err != nil {
			t.Fatal(err)
		}
		return m
	}
}

func TestMail(t *testing.T) {
	needs.Time(t)
	for _, mode := range []string{transport.TLSStartTLS, transport.TLSImplicit, transport.TLSNone} {
		pairs, next := startSMTP(t, mode)
		if mode != transport.TLSNone {
			pairs = append(pairs, "username=banyan", "password=right")
		}
		c := mustChannel(t, KindEmail, pairs...)
		for _, text := range []string{awkward + "\r\n.\r\nQUIT", "=?utf-8?q?all_is_well?= on line 1"} {
			if _, refused := c.attempt(t.Context(), sample("n1", "hq", eventRaised, "critical", text, noon)); refused != nil {
				t.Fatalf("%s: %v", mode, refused)
			}
			m := next()
			if strings.TrimSpace(m.Headers["Subject"]) != "[CRITICAL] "+message.OneLine(text) || m.Headers["Bcc"] != "" || !strings.Contains(m.Text, message.OneLine(text)) {
				t.Errorf("%s: the text did not stay text: %+v", mode, m)
			}
			if secure := mode != transport.TLSNone; m.Encrypted != secure || m.Authenticated != secure || !slices.Equal(m.To, []string{"ops@example.com"}) {
				t.Errorf("%s: %+v", mode, m)
			}
		}
	}
}

func TestMailThatIsRefused(t *testing.T) {
	secure, next := startSMTP(t, transport.TLSStartTLS)
	plain, _ := startSMTP(t, transport.TLSNone)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	n := sample("n1", "hq", eventRaised, "critical", "hot", noon)
	for _, test := range []struct {
		pairs     []string
		want      string
		permanent bool
	}{
		{append(secure, "to=gone@example.com"), "SMTP 550 no such user", true},
		{append(secure, "to=busy@example.com, gone@example.com"), "SMTP 451 try later", false},
		{append(secure, "username=banyan", "password=wrong"), "SMTP 535", true},
		{append(secure, "ca="), "certificate signed by unknown authority", false},
		{append(plain, "tls=starttls"), "does not support STARTTLS", false},
		{append(plain, "server="+silent.Addr().String(), "timeout=100ms"), "no answer within 100ms", false},
	} {
		_, got := mustChannel(t, KindEmail, test.pairs...).attempt(t.Context(), n)
		if got == nil || !strings.Contains(got.Text, test.want) || got.Permanent != test.permanent {
			t.Errorf("got %#v, want %q, permanent %v", got, test.want, test.permanent)
		}
	}
	_, mixed := mustChannel(t, KindEmail, append(secure, "to=busy@example.com, gone@example.com")...).attempt(t.Context(), n)
	if mixed == nil || mixed.Partial || !strings.HasPrefix(mixed.Refused, "<gone@example.com> (SMTP 550") {
		t.Errorf("a refusal beside a deferral: %#v", mixed)
	}
	answer, refused := mustChannel(t, KindEmail, append(secure, "to=gone@example.com, ops@example.com")...).attempt(t.Context(), n)
	if refused != nil || !strings.Contains(answer, "not delivered to <gone@example.com> (SMTP 550") {
		t.Fatalf("one bad recipient: %q, %v", answer, refused)
	}
	if m := next(); !slices.Equal(m.To, []string{"ops@example.com"}) {
		t.Errorf("the mail went to %q", m.To)
	}
}
