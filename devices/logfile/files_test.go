package logfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/seedtest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

func rename(t testing.TB, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}

func remove(t testing.TB, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

func truncate(t testing.TB, path string) {
	t.Helper()
	if err := os.Truncate(path, 0); err != nil {
		t.Fatal(err)
	}
}

// marked waits until a position is stored, so that the next start is not the first.
func marked(t testing.TB, r *devicetest.Recorder) {
	t.Helper()
	waittest.Until(t, "a mark", func() bool { mark, _ := r.Mark(t.Context()); return mark != nil })
}

func newRecorder() *devicetest.Recorder { return devicetest.NewRecorder(devices.Complete(schema)) }

func TestFirstStart(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	write(t, path, "old\nhalf")
	_, stop := start(t, settingsOf(path), r)
	marked(t, r)
	write(t, path, " a line\r\n\nnew\n")
	expect(t, r, "half a line|new")
	if raw := string(r.Events()[0].Raw); raw != "half a line\r" {
		t.Errorf("the raw line is %q", raw)
	}
	stop()
	write(t, path, "while it was stopped\n")
	start(t, settingsOf(path), r)
	expect(t, r, "half a line|new|while it was stopped")
}

func TestFromBeginning(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := newRecorder()
	write(t, filepath.Join(dir, "a.log"), "a1\n")
	write(t, filepath.Join(dir, "a.log.1"), "a0\n")
	write(t, filepath.Join(dir, "b.log.gz"), "\x1f\x8b\n")
	start(t, settingsOf(filepath.Join(dir, "*.log*"), "from_beginning", true), r)
	expect(t, r, "a1|a0")
	for i, name := range []string{"a.log", "a.log.1"} {
		if got := devices.Argument(r.Events()[i].Fields, "log.file.path").Text(); got != filepath.Join(dir, name) {
			t.Errorf("log.file.path is %s", got)
		}
	}
}

// TestLater checks that a new file is read from its beginning, even if it was created and rotated
// while the device was stopped.
func TestLater(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	d, stop := start(t, settingsOf(path), r)
	marked(t, r)
	if err := d.Poll(t.Context(), r); model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("a poll without a file says %v", err)
	}
	stop()
	time.Sleep(2 * clockSlack) // the kernel's ticks have to pass, or the files are as old as the mark
	write(t, path, "1\n")
	rename(t, path, path+".1")
	write(t, path, "2\n")
	_, stop = start(t, settingsOf(path), r)
	expect(t, r, "1|2")
	stop()
	start(t, settingsOf(path), r)
	write(t, path, "3\n")
	expect(t, r, "1|2|3")
}

// TestOrder checks that files rotated several times while the device was stopped are read in the
// order of writing.
func TestOrder(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	write(t, path, "1\n")
	_, stop := start(t, settingsOf(path, "from_beginning", true), r)
	expect(t, r, "1")
	stop()
	write(t, path, "2\n")
	for _, text := range []string{"3\n", "4\n", "5\n"} {
		for i := 9; i > 0; i-- {
			_ = os.Rename(path+"."+string(rune('0'+i)), path+"."+string(rune('1'+i)))
		}
		rename(t, path, path+".1")
		time.Sleep(clockSlack) // a tick, which tells the files' ages apart
		write(t, path, text)
	}
	start(t, settingsOf(path, "from_beginning", true), r)
	expect(t, r, "1|2|3|4|5")
}

// TestLastLine checks that an unterminated last line is recorded once its file is rotated or deleted.
func TestLastLine(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	d, _ := start(t, settingsOf(path), r)
	marked(t, r)
	write(t, path, "1\n2")
	expect(t, r, "1")
	rename(t, path, path+".1")
	expect(t, r, "1|2")
	write(t, path+".1", " late\n") // by a writer that has not reopened its file yet
	expect(t, r, "1|2| late")
	write(t, path, "3\n4")
	expect(t, r, "1|2| late|3")
	remove(t, path)
	expect(t, r, "1|2| late|3|4")
	remove(t, path+".1")
	waittest.Until(t, "closed files", func() bool { return d.counts.files.Load() == 0 })
}

func TestCopyTruncate(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"app.log", "app.*g"} {
		dir := t.TempDir()
		path := filepath.Join(dir, "app.log")
		r := newRecorder()
		write(t, path, "1 is there\n")
		d, stop := start(t, settingsOf(filepath.Join(dir, name), "from_beginning", true), r)
		expect(t, r, "1 is there")
		rotate(t, path, "copytruncate")
		write(t, path, "2\n")
		expect(t, r, "1 is there|2")
		stop()
		write(t, path, "3\n")
		rotate(t, path, "copytruncate")
		time.Sleep(clockSlack)
		write(t, path, "4 goes on\n")
		rotate(t, path, "copytruncate")
		write(t, path, "5\n")
		_, stop = start(t, settingsOf(filepath.Join(dir, name)), r)
		expect(t, r, "1 is there|2|3|4 goes on|5")
		truncate(t, path)
		waittest.Until(t, "a truncated file", func() bool { return d.counts.truncated.Load() == 0 })
		write(t, path, "6\n")
		expect(t, r, "1 is there|2|3|4 goes on|5|6")
		stop()
	}
}

// TestCopyTruncateUnderLoad checks that no line is recorded twice, and that none is lost except
// between logrotate's copy and its truncation.
func TestCopyTruncateUnderLoad(t *testing.T) {
	for _, name := range []string{"app.log", "app*"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			path := filepath.Join(dir, "app.log")
			r := newRecorder()
			l := newLedger(t, path)
			_, stop := start(t, settingsOf(filepath.Join(dir, name), "from_beginning", true), r)
			random := seedtest.Rand(t)
			for range 10 {
				time.Sleep(time.Duration(random.IntN(60)) * time.Millisecond)
				rotate(t, path, "copytruncate")
			}
			l.stop(t)
			there := linesOf(t, path+"*")
			waittest.Until(t, "what is in the files", func() bool {
				seen, _ := numbers(recorded(r))
				for n := range there {
					if seen[n] == 0 {
						return false
					}
				}
				return true
			})
			stop()
			seen, _ := numbers(recorded(r)) // lines that were being written when logrotate copied or cut may be torn
			for n, times := range seen {
				if times > 1 {
					t.Errorf("line %d came %d times", n, times)
				}
			}
			t.Logf("%d lines were written, %d are in the files, %d were read", l.lines, len(there), len(seen))
		})
	}
}

// linesOf are the numbers of a ledger's lines that files have.
func linesOf(t testing.TB, pattern string) map[int]int {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	all := ""
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all += string(text) + "\n"
	}
	there, _ := numbers(strings.Lines(all))
	return there
}

// TestCutOff checks that data truncated without a copy is counted as lost, and that the hole its
// writer leaves is skipped.
func TestCutOff(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	write(t, path, strings.Repeat("1", 1000)+"\n")
	d, _ := start(t, settingsOf(path), r)
	marked(t, r)
	write(t, path, "2\nhalf")
	expect(t, r, "2")
	waittest.Until(t, "half a line", func() bool { return d.counts.waiting.Load() == 4 })
	truncate(t, path)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt([]byte("3\n"), 1<<20); err != nil {
		t.Fatal(err)
	}
	expect(t, r, "2|3")
	if d.counts.truncated.Load() != 1 || d.counts.lost.Load() != 4 {
		t.Errorf("truncated is %d, lost %d", d.counts.truncated.Load(), d.counts.lost.Load())
	}
}

func TestMultiline(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	_, stop := start(t, settingsOf(path, "multiline", `^\d`), r)
	marked(t, r)
	write(t, path, " before\n1\n at\n at\n2\n")
	expect(t, r, " before|1\n at\n at|2")
	write(t, path, "3\n at\n half")
	expect(t, r, " before|1\n at\n at|2|3\n at")
	rename(t, path, path+".1")
	write(t, path, "4\n")
	expect(t, r, " before|1\n at\n at|2|3\n at| half|4")
	stop()
	many := "5\n" + strings.Repeat(" at\n", maxLines+9) + "6\n"
	write(t, path, many)
	start(t, settingsOf(path, "multiline", `^\d`), r)
	waittest.Until(t, "two events", func() bool { return len(r.Events()) == 9 })
	if text := r.Events()[6].Message + "\n" + r.Events()[7].Message + "\n" + r.Events()[8].Message + "\n"; text != many || strings.Count(r.Events()[6].Message, "\n") != maxLines-1 {
		t.Errorf("many lines became %d bytes of %d", len(text), len(many))
	}
}

// TestLongLine: no byte of a long line is lost, also when the device is stopped within it.
func TestLongLine(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	_, stop := start(t, settingsOf(path), r)
	marked(t, r)
	long := strings.Repeat("0123456789ä", 20_000) + "\xff\xfe"
	write(t, path, long[:100_000])
	waittest.Until(t, "a part", func() bool { return len(r.Events()) == 1 })
	stop()
	write(t, path, long[100_000:]+"\nnext\n")
	start(t, settingsOf(path), r)
	waittest.Until(t, "the last part", func() bool { return strings.HasSuffix(messages(r), "next") })
	text := ""
	for i, e := range r.Events()[:len(r.Events())-1] {
		if part := devices.Argument(e.Fields, "part").Int64(); part != int64(i+1) {
			t.Errorf("event %d has the part %d", i, part)
		}
		if e.Raw != nil {
			text += string(e.Raw)
		} else {
			text += e.Message
		}
	}
	if text != long {
		t.Errorf("of %d bytes %d came", len(long), len(text))
	}
	for _, c := range r.Complaints() {
		t.Error(c)
	}
}

// TestFullDisk: reading waits until there is room, and a poll says so.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "app.log")
	r := newRecorder()
	d, _ := start(t, settingsOf(path), r)
	marked(t, r)
	r.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
	write(t, path, "1\n")
	waittest.Until(t, "trouble", func() bool { return d.counts.storeErr.Load() != nil })
	if err := d.Poll(t.Context(), r); model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), "the disk is full") {
		t.Errorf("a poll says %v", err)
	}
	write(t, path, "2\n")
	r.Refuse(nil)
	expect(t, r, "1|2")
	waittest.Until(t, "no trouble", func() bool { return d.counts.storeErr.Load() == nil })
}

// TestManyNames: files that were moved away make room for others.
func TestManyNames(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := newRecorder()
	start(t, settingsOf(filepath.Join(dir, "*.log")), r)
	marked(t, r)
	for _, day := range []string{"monday", "tuesday"} {
		before := len(r.Events())
		for i := range maxFiles {
			write(t, filepath.Join(dir, fmt.Sprintf("%s%d.log", day, i)), "line\n")
		}
		waittest.Until(t, day, func() bool { return len(r.Events()) == before+maxFiles })
		for i := range maxFiles {
			path := filepath.Join(dir, fmt.Sprintf("%s%d.log", day, i))
			rename(t, path, path+".done")
		}
	}
}

// TestOtherPath checks that after a change of path, existing files count as pre-existing, and files
// already followed continue.
func TestOtherPath(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := newRecorder()
	_, stop := start(t, settingsOf(filepath.Join(dir, "a.log")), r)
	marked(t, r)
	write(t, filepath.Join(dir, "a.log"), "a1\n")
	expect(t, r, "a1")
	stop()
	write(t, filepath.Join(dir, "a.log"), "a2\n")
	write(t, filepath.Join(dir, "b.log"), "b1\n")
	start(t, settingsOf(filepath.Join(dir, "*.log")), r)
	expect(t, r, "a1|a2")
	write(t, filepath.Join(dir, "b.log"), "b2\n")
	expect(t, r, "a1|a2|b2")
}

func TestNames(t *testing.T) {
	for _, c := range []struct {
		base, name string
		want       bool
	}{
		{"app.log", "app.log.1", true}, {"app.log", "app.log-20260102", true}, {"app.log", "app-20260102.log", true}, {"app.log", "app.1.log", true},
		{"app.log", "app.log.old", true}, {"app.log", "app.log-2026-01-02T03:04:05", true}, {"syslog", "syslog.1", true}, {"0.log", "0.log.20260102-030405", true},
		{"app.log", "app.log", false}, {"app.log", "app.log.err", false}, {"app.log", "app2.log", false}, {"app.log", "other.log.1", false}, {"app.log", "app.log1", false},
		{"app.log", "application.log", false}, {"app.log", "app-1.log", false}, {"app.log", "app..log", false},
	} {
		if got := rotated(c.base, c.name); got != c.want {
			t.Errorf("rotated(%s, %s) is %v", c.base, c.name, got)
		}
	}
	for _, c := range []struct {
		pattern, name string
		want          bool
	}{
		{"*.log", "a.log", true}, {"*.log", ".a.log", false}, {"a*b*c", "abc", true}, {"a*b*c", "acb", false}, {"a*a", "a", false}, {"a[1]*", "a[1]x", true}, {"a*", "a", true},
		{"*b*", "abc", true}, {"a*xx*a", "axxxa", true}, {"a*xx*a", "axa", false},
	} {
		if got := matches(c.pattern, c.name); got != c.want {
			t.Errorf("matches(%s, %s) is %v", c.pattern, c.name, got)
		}
	}
}
