package sql

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/net/egress"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestRefusedSettings(t *testing.T) {
	for _, c := range [][]string{
		{"write postgres://", "url=oracle://127.0.0.1:1"},
		{"write postgres://", "url=postgres:///db"},
		{"settings of their own", "url=postgres://u:" + password + "@127.0.0.1:1"},
		{"no parameters", "url=mysql://127.0.0.1:1/db?multiStatements=true"},
		{"character 0", "url=postgres://127.0.0.1:1/db%00options%00x"},
		{"missing", "user="},
		{"absolute path", "socket=here"},
		{"outside of 1 to 10000", "max_rows=0"},
		{"at least 1ms", "query_timeout=0s"},
		{"the profile is for mysql", "profile=mysql"},
		{"either profile or queries", "profile=postgresql", beside("SELECT 1", "int64")},
		{"queries:2:", "queries=kind: sql\npoints: {v: {query: q}}"},
		{"uses this name", "queries=kind: sql\noptions: {queries: {q: SELECT 1}}\npoints: {user: {query: q}}"},
		{"does not only read", beside("DELETE FROM t", "int64")},
		{"does not only read", beside("SET GLOBAL read_only = 1", "int64")},
		{"does not only read", beside("LOAD DATA LOCAL INFILE 'f' INTO TABLE t", "int64")},
		{"does not only read", beside("/*! CREATE TABLE t AS */ SELECT 1", "int64")},
		{"does not only read", beside("-- a\rCOPY (\nSELECT 1) TO STDOUT", "int64")},
		{"does not only read", beside("SELECT 1 INTO\nOUTFILE 'f'", "int64")},
	} {
		_, err := open(t, append([]string{"url=postgres://127.0.0.1:1", "user=u"}, c[1:]...)...)
		if model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), c[0]) || strings.Contains(err.Error(), password) {
			t.Errorf("%q: got %v, want %s", c[1:], err, c[0])
		}
	}
}

// TestSQLTextComesOnlyFromTheSite: a profile with queries can be a file of the node, but not stored.
func TestSQLTextComesOnlyFromTheSite(t *testing.T) {
	source, dir := []byte(strings.TrimPrefix(beside("SELECT 1", "int64"), "queries=")), t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "own.yaml"), source, 0o600); err != nil {
		t.Fatal(err)
	}
	registry := shipped(t).Profiles.(*profiles.Registry).Derive(dir, nil)
	for _, err := range []error{registry.Check("postgresql", source), registry.Store("postgresql", source)} {
		if model.KindOf(err) != model.KindDenied {
			t.Errorf("storing gives %v", err)
		}
	}
	if p, err := registry.Profile(Kind, "postgresql"); err != nil || !p.Shipped {
		t.Errorf("the shipped profile is replaced: %v", err)
	}
	if _, err := registry.Profile(Kind, "own"); err != nil {
		t.Error(err)
	}
	for _, name := range []string{"queries", "socket"} {
		if s := schema.Settings[schema.SettingIndex(name)]; !s.Local || s.Right != model.RightAdminister {
			t.Errorf("%s can be set from elsewhere", name)
		}
	}
}

// serve listens, and answers each connection with the replies: the first at once, the others each after a read.
func serve(t *testing.T, network, address string, replies ...string) net.Listener {
	listener, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			for _, reply := range replies {
				_, _ = io.WriteString(conn, reply)
				_, _ = conn.Read(make([]byte, 4096))
			}
			_ = conn.Close()
		}
	}()
	return listener
}

func TestAllowList(t *testing.T) {
	address, socket := serve(t, "tcp", "127.0.0.1:0").Addr().String(), serve(t, "unix", filepath.Join(needs.SocketDir(t), "s")).Addr().String()
	for _, scheme := range []string{"postgres", "mysql"} {
		for _, c := range []struct {
			allow, socket string
			denied        bool
		}{{"127.0.0.2", "", true}, {address, socket, true}, {address, "", false}} {
			list, _ := egress.Parse(c.allow)
			d, err := open(t, "url="+scheme+"://"+address, "user=u", "socket="+c.socket)
			if err != nil {
				t.Fatal(err)
			}
			if err := d.Poll(egress.With(t.Context(), list), devicetest.NewRecorder(d.shape)); (model.KindOf(err) == model.KindDenied) != c.denied {
				t.Errorf("%s, %+v: got %v", scheme, c, err)
			}
		}
	}
}

func packet(sequence byte, body string) string {
	return string([]byte{byte(len(body)), 0, 0, sequence}) + body
}

var (
	greeting = packet(0, "\x0a8.0.0\x00\x01\x00\x00\x00saltsalt\x00\x01\x82\x21\x02\x00\x08\x00\x15"+strings.Repeat("\x00", 10)+"saltsaltsalt\x00mysql_native_password\x00")
	signedIn = packet(2, "\x00\x00\x00\x02\x00\x00\x00")
)

func TestMalformedReplies(t *testing.T) {
	const manyColumns = "\xfe\x00\x00\x00\x00\x01\x00\x00\x00"
	for _, c := range []struct {
		scheme, tls, want string
		replies           []string
	}{
		{"mysql", "true", "does not offer TLS", []string{greeting}},
		{"mysql", "false", "not of MySQL's protocol", []string{"HTTP/1.1 400 Bad Request\r\n"}},
		{"mysql", "false", "Too many connections (1040)", []string{packet(0, "\xff\x10\x04Too many connections")}},
		{"mysql", "false", "larger than 8 MiB", []string{greeting, signedIn, "\xff\xff\xff\x01"}},
		{"mysql", "false", "more than 250 columns", []string{greeting, signedIn, packet(1, manyColumns)}},
		{"mysql", "false", "more than 250 columns", []string{greeting, signedIn + packet(1, manyColumns), ""}},
		{"mysql", "false", "more than 250 columns", []string{greeting, signedIn, packet(1, "\x00\x00\x00\x08\x00\x00\x00") + packet(2, manyColumns)}},
		{"mysql", "false", "asks for a file", []string{greeting, signedIn, packet(1, "\xfbREADME.md")}},
		{"postgres", "true", "does not offer TLS", []string{"", "N"}},
		{"postgres", "false", "larger than 8 MiB", []string{"", strings.Repeat("S\x00\x00\x04\x07a\x00"+strings.Repeat("x", 1024)+"\x00", 20_000)}},
		{"postgres", "false", "invalid body length", []string{"", "HTTP/1.1 400 Bad Request\r\n"}},
	} {
		d, err := open(t, "url="+c.scheme+"://"+serve(t, "tcp", "127.0.0.1:0", c.replies...).Addr().String(), "user=u", "tls="+c.tls)
		if err != nil {
			t.Fatal(err)
		}
		record := devicetest.NewRecorder(d.shape)
		if err := d.Poll(t.Context(), record); err == nil || !strings.Contains(err.Error(), c.want) || len(record.All()) > 0 {
			t.Errorf("%.80q: got %v, want %s", c.replies, err, c.want)
		}
	}
}

func TestProfilesInTheManual(t *testing.T) {
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), "```yaml\n")
	example, _, _ := strings.Cut(rest, "```")
	devicetest.Profile(t, Check, example)

	page, err := os.ReadFile("../../docs/guides/monitor-databases.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range shipped(t).Profiles.(*profiles.Registry).Checks() {
		if !bytes.Contains(page, []byte("`"+c.Name+"`")) {
			t.Errorf("the manual does not name the check %s", c.Name)
		}
	}
}

func FuzzMySQLWire(f *testing.F) {
	f.Add([]byte(greeting + signedIn + packet(1, "\x01")))
	f.Fuzz(func(t *testing.T, reply []byte) {
		passed, _ := io.ReadAll(&mysqlWire{from: bytes.NewReader(reply), atResult: true})
		if !bytes.HasPrefix(reply, passed) || len(passed) > 0 && passed[headerBytes] > maxColumns && passed[headerBytes] != packetError {
			t.Errorf("%q passes as %q", reply, passed)
		}
	})
}
