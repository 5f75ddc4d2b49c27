package snmptrap

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// netSNMP runs a program of Net-SNMP, without configuration files and without names of its own.
func netSNMP(t testing.TB, program string, arguments ...string) (string, error) {
	t.Helper()
	home := t.TempDir()
	cmd := exec.CommandContext(t.Context(), needs.Program(t, program), arguments...)
	cmd.Env = append(os.Environ(), "MIBS=", "SNMPCONFPATH="+home, "SNMP_PERSISTENT_DIR="+home, "HOME="+home)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

const (
	oidLinkDown  = "1.3.6.1.6.3.1.1.5.3"
	oidIfIndex3  = "1.3.6.1.2.1.2.2.1.1.3"
	oidIfAdmin3  = "1.3.6.1.2.1.2.2.1.7.3"
	oidIfDescr3  = "1.3.6.1.2.1.2.2.1.2.3"
	oidDemo      = "1.3.6.1.4.1.8072.2.3.0.1"
	linkDownText = `linkDown ifIndex=3 ifAdminStatus=up(1) ifDescr="slot 1 port 3"`
)

var linkVariables = []string{oidIfIndex3, "i", "3", oidIfAdmin3, "i", "1", oidIfDescr3, "s", "slot 1 port 3"}

// TestNetSNMP: what the usual programs send, of all versions, with and without an answer.
func TestNetSNMP(t *testing.T) {
	user := []string{"-v3", "-u", "traps", "-l", "authPriv", "-a", "SHA-256", "-A", "a long word", "-x", "AES", "-X", "another long word"}
	r := start(t, "", settings("communities", "cloudberry, crowberry", "user", "traps", "auth_protocol", "sha256", "auth_password", "a long word",
		"priv_protocol", "aes", "priv_password", "another long word", "users", "old md5 old-password des old-secret\nnobody\nsome sha512 some-password"))
	count := 0
	for _, c := range []struct {
		name    string
		program string
		how     []string
		version string
		user    string
	}{
		{"1", "snmptrap", []string{"-v1", "-c", "cloudberry"}, "1", ""},
		{"2c", "snmptrap", []string{"-v2c", "-c", "crowberry"}, "2c", ""},
		{"2c inform", "snmpinform", []string{"-v2c", "-c", "cloudberry"}, "2c", ""},
		{"3", "snmptrap", append([]string{"-e", "0x8000000001020304"}, user...), "3", "traps"},
		{"3 inform", "snmpinform", user, "3", "traps"},
		{"3 DES", "snmpinform", []string{"-v3", "-u", "old", "-l", "authPriv", "-a", "MD5", "-A", "old-password", "-x", "DES", "-X", "old-secret"}, "3", "old"},
		{"3 noAuth", "snmpinform", []string{"-v3", "-u", "nobody", "-l", "noAuthNoPriv"}, "3", "nobody"},
		{"3 authNoPriv", "snmpinform", []string{"-v3", "-u", "some", "-l", "authNoPriv", "-a", "SHA-512", "-A", "some-password"}, "3", "some"},
	} {
		t.Run(c.name, func(t *testing.T) {
			arguments := append(c.how, "-r", "1", "-t", "3", r.at())
			if c.version == "1" {
				arguments = append(arguments, "1.3.6.1.4.1.9.1.1", "192.0.2.7", "2", "0", "4200")
			} else {
				arguments = append(arguments, "4200", oidLinkDown)
			}
			if out, err := netSNMP(t, c.program, append(arguments, linkVariables...)...); err != nil {
				t.Fatalf("%v: %s; refused was %s", err, out, *r.refusal.Load())
			}
			count++
			e := r.events(t, count)[count-1]
			source := "127.0.0.1"
			if c.version == "1" {
				source = "192.0.2.7"
			}
			if e.Name != "trap" || e.Message != linkDownText || e.Severity != model.SeverityWarning || e.Source != source || e.Time != 0 {
				t.Errorf("got %+v", e)
			}
			want := map[string]string{"trap": `"linkDown"`, "trap_oid": `"` + oidLinkDown + `"`, "version": `"` + c.version + `"`, "uptime": `"42s"`,
				"ifIndex.3": `"3"`, "ifAdminStatus.3": `"1"`, "ifDescr.3": `"slot 1 port 3"`, "community": "", "user": ""}
			if c.user != "" {
				want["user"] = `"` + c.user + `"`
			}
			hasFields(t, &e, want)
			if strings.Contains(string(e.Raw), "berry") || len(e.Raw) < 60 {
				t.Errorf("the raw bytes are %q", e.Raw)
			}
		})
	}
	if r.stored.Load() != int64(count) || r.received.Load() != int64(count) || r.refused.Load() != 0 || r.repeated.Load() != 0 {
		t.Errorf("received %d, kept %d, refused %d, repeated %d", r.received.Load(), r.stored.Load(), r.refused.Load(), r.repeated.Load())
	}
}

// TestCiphers: keys are made as Net-SNMP makes them, for each protocol that it knows; the short ones of MD5 and SHA are made longer for AES-192 and AES-256.
func TestCiphers(t *testing.T) {
	needs.Time(t)
	pairs := [][2]string{
		{"MD5", "DES"}, {"MD5", "AES-256"}, {"SHA", "AES"}, {"SHA", "AES-192"}, {"SHA", "AES-256"}, {"SHA-224", "AES-256"}, {"SHA-256", "AES"}, {"SHA-384", "AES-192"}, {"SHA-512", "DES"},
	}
	ours := func(theirs string) string { return strings.ToLower(strings.ReplaceAll(theirs, "-", "")) }
	users := ""
	for _, p := range pairs {
		users += strings.Join([]string{p[0] + p[1], ours(p[0]), "a-password", ours(p[1]), "a-secret\n"}, " ")
	}
	r := start(t, "", settings("users", users))
	for _, p := range pairs {
		out, err := netSNMP(t, "snmpinform", "-v3", "-u", p[0]+p[1], "-l", "authPriv", "-a", p[0], "-A", "a-password", "-x", p[1], "-X", "a-secret", "-r", "0", "-t", "3", r.at(), "1", oidDemo)
		if err != nil {
			t.Errorf("%s: %v, %s", p, err, out)
		}
	}
	r.events(t, len(pairs))
}

// TestRefused checks that unauthorized senders are refused and reported.
func TestRefused(t *testing.T) {
	r := start(t, "", settings("communities", "cloudberry", "users", "traps sha a-password aes a-secret"))
	for i, c := range []struct {
		how  []string
		says string
	}{
		{[]string{"-v2c", "-c", "public"}, "community"},
		{[]string{"-v1", "-c", "public"}, "community"},
		{[]string{"-v3", "-u", "nobody", "-l", "noAuthNoPriv", "-e", "0x8000000001020304"}, "user is unknown"},
		{[]string{"-v3", "-u", "traps", "-l", "noAuthNoPriv", "-e", "0x8000000001020304"}, "level"},
		{[]string{"-v3", "-u", "traps", "-l", "authNoPriv", "-a", "SHA", "-A", "a-password", "-e", "0x8000000001020304"}, "level"},
		{[]string{"-v3", "-u", "traps", "-l", "authPriv", "-a", "SHA", "-A", "another-one", "-x", "AES", "-X", "a-secret", "-e", "0x8000000001020304"}, "not authentic"},
		{[]string{"-v3", "-u", "traps", "-l", "authPriv", "-a", "SHA", "-A", "a-password", "-x", "AES", "-X", "another-one", "-e", "0x8000000001020304"}, "cannot be decrypted"},
	} {
		what := []string{r.at(), "1", oidDemo}
		if c.how[0] == "-v1" {
			what = []string{r.at(), "1.3.6.1.4.1.9", "192.0.2.7", "0", "0", "1"}
		}
		if out, err := netSNMP(t, "snmptrap", append(c.how, what...)...); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		waittest.Until(t, "refusal: "+c.says, func() bool { return r.refused.Load() == int64(i+1) })
		if said := *r.refusal.Load(); !strings.Contains(said, c.says) || !strings.HasPrefix(said, "127.0.0.1: ") {
			t.Errorf("%v: %q, expected %q", c.how, said, c.says)
		}
	}
	if events := r.record.Events(); len(events) > 0 {
		t.Errorf("there are events: %+v", events)
	}
}

// TestInformWaitsForTheDisk checks that an inform is acknowledged only after its event is stored, and
// that a retransmission meanwhile is stored once.
func TestInformWaitsForTheDisk(t *testing.T) {
	r := start(t, "", settings("communities", "cloudberry"))
	r.record.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
	out, err := netSNMP(t, "snmpinform", "-v2c", "-c", "cloudberry", "-r", "1", "-t", "0.1", r.at(), "1", oidDemo)
	if err == nil || !strings.Contains(out, "Timeout") {
		t.Errorf("it was answered although nothing was kept: %v, %s", err, out)
	}
	waittest.Until(t, "trouble", func() bool { return r.storeErr.Load() != nil })
	if err := r.Poll(t.Context(), r.record); model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), "the disk is full") {
		t.Errorf("the poll says %v", err)
	}
	r.record.Refuse(nil)
	r.events(t, 1)
	waittest.Until(t, "repetition", func() bool { return r.repeated.Load() == 1 })
	if out, err := netSNMP(t, "snmpinform", "-v2c", "-c", "cloudberry", "-r", "0", "-t", "3", r.at(), "1", oidDemo); err != nil {
		t.Errorf("it is not answered again: %v, %s", err, out)
	}
	r.events(t, 2)
	if err := r.Poll(t.Context(), r.record); err != nil {
		t.Error(err)
	}
}

// TestAnswersFromWhereItWasAsked: with several addresses an answer comes from the one that the inform was sent to. A connected socket takes no other.
func TestAnswersFromWhereItWasAsked(t *testing.T) {
	inform := wrap(0x30, "\x02\x01\x01"+wrap(4, "cloudberry")+wrap(0xa6, "\x02\x01\x07\x02\x01\x00\x02\x01\x00"+wrap(0x30,
		wrap(0x30, wrapOID("1.3.6.1.6.3.1.1.4.1.0")+wrapOID(oidDemo)))))
	for _, listen := range []string{":0", "0.0.0.0:0"} {
		r := start(t, "", settings("communities", "cloudberry", "listen", listen))
		_, port, _ := net.SplitHostPort(r.at())
		conn := dial(t, "127.0.0.77:"+port)
		if _, err := conn.Write([]byte(inform)); err != nil {
			t.Fatal(err)
		}
		if err := conn.SetReadDeadline(time.Now().Add(5 * time.Second)); err != nil {
			t.Fatal(err)
		}
		answer := make([]byte, 1000)
		if n, err := conn.Read(answer); err != nil || n != len(inform) {
			t.Errorf("%s: %d bytes, %v", listen, n, err)
		}
		r.events(t, 1)
		r.end()
	}
}

// TestMIBFolder: the modules that come with Net-SNMP give their names, and a file that comes later does, too.
func TestMIBFolder(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "mibs", "net-snmp"), os.DirFS("/usr/share/snmp/mibs")); err != nil {
		t.Fatalf("the Debian package libsnmp-base is missing: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "mibs", "README"), []byte("what lies here"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := start(t, dir, settings("communities", "cloudberry", "severity", "info, netSnmpExampleHeartbeatNotification=error"))
	send := func() {
		t.Helper()
		if out, err := netSNMP(t, "snmptrap", "-v2c", "-c", "cloudberry", r.at(), "1", oidDemo, "1.3.6.1.4.1.8072.2.3.2.1", "i", "60"); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	send()
	e := r.events(t, 1)[0]
	if e.Message != "netSnmpExampleHeartbeatNotification netSnmpExampleHeartbeatRate=60" || e.Severity != model.SeverityError {
		t.Errorf("%s: %s", e.Severity, e.Message)
	}
	if err := r.Poll(t.Context(), r.record); err != nil {
		t.Fatal(err)
	}
	problems := r.record.Named("problems").Value.Text()
	if n := r.record.Named("modules").Value.Int64(); n < 10 || !strings.Contains(problems, "mibs/README: it holds no MIB module") {
		t.Errorf("%d modules, problems: %s", n, problems)
	}
}
