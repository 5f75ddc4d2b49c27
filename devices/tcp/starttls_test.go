package tcp_test

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/tcp"
	"banyan/model"
)

// converse sends and expects texts in turn, and then begins TLS.
func converse(t *testing.T, secure *tls.Config, turns []string) func(net.Conn) {
	return func(conn net.Conn) {
		for i, text := range turns {
			if i%2 == 0 {
				_, _ = io.WriteString(conn, text)
			} else if got, _ := io.ReadAll(io.LimitReader(conn, int64(len(text)))); string(got) != text {
				t.Errorf("received %q, want %q", got, text)
			}
		}
		_, _ = io.Copy(io.Discard, tls.Server(conn, secure))
	}
}

func TestStartTLS(t *testing.T) {
	const (
		ehlo     = "EHLO [127.0.0.1]\r\n"
		postgres = "\x00\x00\x00\x08\x04\xd2\x16\x2f"
		ldap     = "0\x1d\x02\x01\x01w\x18\x80\x161.3.6.1.4.1.1466.20037"
	)
	ca := devicetest.NewAuthority(t)
	expiry := time.Now().Add(48 * time.Hour).Truncate(time.Second)
	secure := ca.Server(time.Now().Add(-time.Hour), expiry, "127.0.0.1")
	for _, c := range []struct {
		protocol, problem string
		turns             []string
	}{
		{"smtp", "", []string{"220-mail\r\n220 ready\r\n", ehlo, "250-mail\r\n250 STARTTLS\r\n", "STARTTLS\r\n", "220 go\r\n"}},
		{"smtp", "454 no key", []string{"220 ready\r\n", ehlo, "250 mail\r\n", "STARTTLS\r\n", "454 no key\r\n"}},
		{"smtp", "within 65536 bytes", []string{strings.Repeat("220-more\r\n", 7000)}},
		{"imap", "", []string{"* OK ready\r\n", "A STARTTLS\r\n", "* CAPABILITY IMAP4rev1\r\nA OK go\r\n"}},
		{"pop3", "", []string{"+OK ready\r\n", "STLS\r\n", "+OK\r\n"}},
		{"ftp", "", []string{"220-Welcome\r\nto us\r\n220 ready\r\n", "AUTH TLS\r\n", "234 go\r\n"}},
		{"postgres", "", []string{"", postgres, "S"}},
		{"postgres", "does not offer TLS", []string{"", postgres, "N"}},
		{"ldap", "", []string{"", ldap, "0\x84\x00\x00\x00\x0c\x02\x01\x01x\x07\x0a\x01\x00\x04\x00\x04\x00"}},
		{"ldap", "result 2", []string{"", ldap, "0\x0c\x02\x01\x01x\x07\x0a\x01\x02\x04\x00\x04\x00"}},
		{"ldap", "not LDAP", []string{"", ldap, "220 ready\r\n"}},
	} {
		address := serve(t, nil, converse(t, secure, c.turns))
		polled := devicetest.Poll(t, tcp.Driver{}, devices.Settings{
			"address": model.String(address), "starttls": model.String(c.protocol), "ca": model.String(ca.PEM),
		})
		if (polled.State == devices.StateOK) != (c.problem == "") || !strings.Contains(polled.Text, c.problem) {
			t.Errorf("%s: %s, %q, want %q", c.protocol, polled.State, polled.Text, c.problem)
		}
		if got := polled.Named("certificate_first_expiry").Value.Time(); c.problem == "" && got != model.TimeOf(expiry) {
			t.Errorf("%s: the certificate expires at %s", c.protocol, got)
		}
	}
}
