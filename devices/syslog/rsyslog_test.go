package syslog

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// TestRsyslog has a real rsyslog send a thousand messages over UDP, over TCP with counted bytes, and over TLS with a client certificate. It takes them from logger, which
// reads priority and text of each from a file.
func TestRsyslog(t *testing.T) {
	needs.Program(t, "rsyslogd")
	given, ca, certificate, key := secured(t)
	s := start(t, given, nil)
	dir := t.TempDir()
	for name, text := range map[string]string{"ca": ca, "certificate": certificate, "key": key} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	port := func(a net.Addr) string { _, p, _ := net.SplitHostPort(a.String()); return p }
	socket := devicetest.Rsyslog(t, fmt.Sprintf(`defaultNetstreamDriverCAFile="%s/ca" defaultNetstreamDriverCertFile="%[1]s/certificate" defaultNetstreamDriverKeyFile="%[1]s/key"`, dir),
		fmt.Sprintf(`action(type="omfwd" target="127.0.0.1" protocol="udp" port="%s" template="RSYSLOG_TraditionalForwardFormat")
action(type="omfwd" target="127.0.0.1" protocol="tcp" port="%s" TCP_Framing="octet-counted" template="RSYSLOG_ForwardFormat")
action(type="omfwd" target="127.0.0.1" protocol="tcp" port="%s" TCP_Framing="octet-counted" template="RSYSLOG_SyslogProtocol23Format"
  StreamDriver="gtls" StreamDriverMode="1" StreamDriverAuthMode="x509/name" StreamDriverPermittedPeers="localhost")
`, port(s.sockets.datagrams.LocalAddr()), port(s.sockets.plain.Addr()), port(s.sockets.encrypted.Addr())))

	began := time.Now().Truncate(time.Second)
	wanted, lines := seeded(t, began).lines(t, 1000)
	if err := os.WriteFile(filepath.Join(dir, "lines"), []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	devicetest.Command(t, needs.Program(t, "logger"), "-u", socket, "--id=4711", "-t", "valve", "--prio-prefix", "--size", "4k", "-f", filepath.Join(dir, "lines"))
	for _, e := range s.await(t, 3*len(wanted)) {
		if at := e.Time.Std(); at.Before(began) || at.After(time.Now()) {
			t.Errorf("it is %s: %s", at, e.Raw)
		}
		wanted[said(&model.Event{Source: e.Source, Severity: e.Severity, Fields: e.Fields, Message: e.Message})]++
	}
	for text, times := range wanted {
		if times != 3 {
			t.Fatalf("%q came %d times", text, times)
		}
	}
}

// lines are messages for logger, with a priority before each, and the events that they have to become, without time. There is no control character in them, since rsyslog
// writes others in its own way, and no facility of the kernel, which logger may not use.
func (g generator) lines(t *testing.T, messages int) (wanted map[string]int, file string) {
	t.Helper()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	wanted = map[string]int{}
	for i := range messages {
		r := record{priority: 8 + g.IntN(184), host: host, app: "valve", proc: "4711"}
		r.message = fmt.Sprintf("%d%s%s.", i, g.of(text, 0, 100), g.one("", "", " T\xfcr \xff", strings.Repeat(g.of(text, 200, 200), 3)))
		wanted[strings.ReplaceAll(r.wants(), sender, "127.0.0.1")] = 0
		file += fmt.Sprintf("<%d>%s\n", r.priority, r.message)
	}
	return wanted, file
}

// TestLogger has logger of util-linux send in each of its ways.
func TestLogger(t *testing.T) {
	s := start(t, nil, nil)
	udp, tcp := s.sockets.datagrams.LocalAddr().(*net.UDPAddr).Port, s.sockets.plain.Addr().(*net.TCPAddr).Port
	ways := [][]string{
		{"--udp", "--port", fmt.Sprint(udp), "--rfc5424"},
		{"--udp", "--port", fmt.Sprint(udp), "--rfc3164"},
		{"--udp", "--port", fmt.Sprint(udp), "--rfc5424=notime,nohost"},
		{"--tcp", "--port", fmt.Sprint(tcp), "--rfc5424", "--octet-count"},
		{"--tcp", "--port", fmt.Sprint(tcp), "--rfc3164"},
	}
	for i, way := range ways {
		devicetest.Command(t, append([]string{needs.Program(t, "logger"), "--server", "127.0.0.1", "--id=12", "-t", "me", "-p", "daemon.warning", "a b: c"}, way...)...)
		e := s.await(t, i+1)[i]
		app := fieldOf(e, fieldAppName)
		if e.Message != "a b: c" || e.Severity != warning || app != "me" || fieldOf(e, fieldProcID) != "12" || fieldOf(e, fieldFacility) != "daemon" {
			t.Errorf("%v became %s, %q with %s", way, e.Severity, e.Message, fieldsOf(e))
		}
	}
	if got := s.counts.unparsed.Load(); got != 0 {
		t.Errorf("%d were not understood", got)
	}
}

func fieldOf(e model.Event, name string) string {
	for _, f := range e.Fields {
		if f.Name == name {
			return f.Value.Text()
		}
	}
	return ""
}
