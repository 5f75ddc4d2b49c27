package topologies

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/proto/apiv1"
)

// linesPerRun is how many lines a shipper sends before its restart, and again after it.
const linesPerRun = 300

// logTrial has a shipper send critical messages of web1, which are two hours old.
type logTrial struct {
	*senderTrial
	dir     string
	written time.Time
}

func upLogSender(t *testing.T) *logTrial {
	return &logTrial{upSenders(t), t.TempDir(), time.Now().Add(-2 * time.Hour).Truncate(time.Second)}
}

func (s *logTrial) file(name string) string { return filepath.Join(s.dir, name) }

func (s *logTrial) appendTo(name, text string) {
	f, err := os.OpenFile(s.file(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	s.must(err)
	_, err = f.WriteString(text)
	s.must(err)
	s.must(f.Close())
}

// syslogLines returns the lines of one run. extra ends the one in the middle.
func (s *logTrial) syslogLines(extra string) string {
	lines := make([]string, linesPerRun)
	for i := range lines {
		lines[i] = fmt.Sprintf("<130>%s web1 shop[7]: order #0123 of %d\tfailed", s.written.Format(time.RFC3339), i)
	}
	lines[len(lines)/2] += extra
	return strings.Join(lines, "\n") + "\n"
}

// expect counts the events that have the right time, severity, source and message.
func (s *logTrial) expect(count int) {
	s.Helper()
	where := fmt.Sprintf(`severity == critical && source == "web1" && time == timestamp(%q) && message.contains("order #0123")`, s.written.Format(time.RFC3339))
	s.eventsAtHQ(&apiv1.EventFilter{Text: "failed", Where: where}, uint64(count))
}

// unpacked returns the paths that match a pattern among the packages which tools/peers has unpacked.
func (s *logTrial) unpacked(pattern string) string {
	root, err := filepath.Abs("../bin/peers")
	s.must(err)
	found, _ := filepath.Glob(filepath.Join(root, pattern))
	if len(found) == 0 {
		s.Fatalf("bin/peers has no %s: run tools/peers long", pattern)
	}
	return strings.Join(found, ":")
}

func (s *logTrial) unpackedCommand(program string, args ...string) *exec.Cmd {
	command := exec.Command(s.unpacked(program), args...)
	command.Env = []string{"LD_LIBRARY_PATH=" + s.unpacked("usr/lib/*") + ":" + s.unpacked("lib/*")}
	return command
}

func TestHeavySenderRsyslog(t *testing.T) {
	needs.Time(t)
	s, port := upLogSender(t), porttest.ReservePort(t)
	s.create("site", "/devices/syslog", "syslog", map[string]model.Value{"tls": model.String("127.0.0.1:" + port)})
	s.appendTo("rsyslog.conf", fmt.Sprintf(`global(workDirectory=%q localHostname="web1")
module(load="imfile")
input(type="imfile" file=%q tag="" needParse="on")
`, s.dir, s.file("in.log")))
	s.appendTo("rsyslog.conf", s.recipe("rsyslog", `target="banyan.example.com"`, `target="127.0.0.1"`, "banyan.example.com", "localhost", "6514", port))

	for run := 1; run <= 2; run++ {
		s.appendTo("in.log", s.syslogLines(" T\xfcr"))
		stop := s.start(exec.Command(needs.Program(t, "rsyslogd"), "-n", "-f", s.file("rsyslog.conf"), "-i", s.file("pid")))
		s.expect(run * linesPerRun)
		stop()
	}
	s.expect(2 * linesPerRun)
}

func TestHeavySenderSyslogNG(t *testing.T) {
	needs.Time(t)
	s := upLogSender(t)
	s.appendTo("syslog-ng.conf", "@version: 3.38\noptions { keep-hostname(yes); use-dns(no); log-msg-size(500000); };\n")
	s.appendTo("syslog-ng.conf", fmt.Sprintf("source s_src { file(%q); };\n", s.file("in.log"))+s.recipe("syslog-ng"))

	for run := 1; run <= 2; run++ {
		s.appendTo("in.log", s.syslogLines(strings.Repeat("x", 300_000)))
		stop := s.start(s.unpackedCommand("usr/sbin/syslog-ng", "--foreground", "--stderr", "--no-caps", "--module-path", s.unpacked("usr/lib/syslog-ng/[0-9]*"),
			"--cfgfile", s.file("syslog-ng.conf"), "--persist-file", s.file("persist"), "--pidfile", s.file("pid"), "--control", s.file("control")))
		s.expect(run * (linesPerRun - 1))
		stop()
	}
	s.expect(2 * (linesPerRun - 1))
	s.eventsAtHQ(&apiv1.EventFilter{Where: `name == "quarantined"`}, 2)
}

// appendJournal adds the entries of a run, which need two batches. Their colours make journalctl write
// arrays of bytes, and the one in the middle is too long.
func (s *logTrial) appendJournal(run int) {
	var entries strings.Builder
	for i := range linesPerRun {
		length := 12_000
		if i == linesPerRun/2 {
			length = 600_000
		}
		number := int64(run*linesPerRun + i)
		fmt.Fprintf(&entries, "__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=%d\n_BOOT_ID=%032d\n", s.written.UnixMicro()+number, number, 1)
		fmt.Fprintf(&entries, "_SOURCE_REALTIME_TIMESTAMP=%d\nPRIORITY=2\n_HOSTNAME=web1\n", s.written.UnixMicro())
		fmt.Fprintf(&entries, "MESSAGE=order #0123 \x1b[31mfailed\x1b[0m\nDETAIL=%s\n\n", strings.Repeat("x", length))
	}
	writer := s.unpackedCommand("lib/systemd/systemd-journal-remote", "--output", s.file("test.journal"), "-")
	writer.Stdin = strings.NewReader(entries.String())
	if out, err := writer.CombinedOutput(); err != nil {
		s.Fatalf("writing the journal: %v: %s", err, out)
	}
}

func TestHeavySenderJournalctl(t *testing.T) {
	needs.Time(t)
	s := upLogSender(t)
	send := func(token string) ([]byte, error) {
		script := exec.CommandContext(t.Context(), "sh", "-ec", s.recipe("journalctl", "journalctl ", "journalctl --file test.journal ", recipeToken, token))
		script.Dir, script.Env = s.dir, []string{"PATH=" + os.Getenv("PATH")}
		return script.CombinedOutput()
	}

	for run := 1; run <= 2; run++ {
		s.appendJournal(run)
		if out, err := send("revoked"); err == nil {
			t.Fatalf("a refused request went unnoticed: %s", out)
		}
		if out, err := send(s.token); err != nil || strings.Count(string(out), "kept") != 2 {
			t.Fatalf("want two batches: %v: %s", err, out)
		}
		s.expect(run * (linesPerRun - 1))
	}
	s.eventsAtHQ(&apiv1.EventFilter{Where: `name == "quarantined"`}, 2)
}
