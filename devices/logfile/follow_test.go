package logfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// quick is a pace for tests, which do not wait for seconds.
var quick = intervals{scan: 20 * time.Millisecond, multiline: 50 * time.Millisecond, partialLine: 100 * time.Millisecond}

func settingsOf(path string, more ...any) devices.Settings {
	s := devices.Settings{"path": model.String(path)}
	for i := 0; i < len(more); i += 2 {
		switch v := more[i+1].(type) {
		case string:
			s[more[i].(string)] = model.String(v)
		case bool:
			s[more[i].(string)] = model.Bool(v)
		}
	}
	return s
}

func opened(t testing.TB, s devices.Settings) *device {
	t.Helper()
	resolved, err := devices.Resolve(devices.Complete(schema), s)
	if err != nil {
		t.Fatal(err)
	}
	d, err := Driver{}.Open(resolved)
	if err != nil {
		t.Fatal(err)
	}
	d.(*device).options.intervals = quick
	return d.(*device)
}

// start runs a device's stream, as often as it fails, until stop is called.
func start(t testing.TB, s devices.Settings, to devices.Publisher) (d *device, stop func()) {
	t.Helper()
	d = opened(t, s)
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		for ctx.Err() == nil {
			_ = d.Stream(ctx, to) // what it could not do is told by what was recorded
		}
	})
	var once sync.Once
	stop = func() { once.Do(func() { cancel(); done.Wait() }) }
	t.Cleanup(stop)
	return d, stop
}

func write(t testing.TB, path, text string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}

func messages(r *devicetest.Recorder) string {
	var all []string
	for _, e := range r.Events() {
		all = append(all, e.Message)
	}
	return strings.Join(all, "|")
}

// expect waits until these messages are there, and no others.
func expect(t testing.TB, r *devicetest.Recorder, want string) {
	t.Helper()
	for deadline := time.Now().Add(5 * time.Second); messages(r) != want; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) || len(messages(r)) > len(want) {
			t.Fatalf("got %q, expected %q", messages(r), want)
		}
	}
}

func TestDriver(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.log")
	write(t, path, "one\n")
	devicetest.Run(t, Driver{}, settingsOf(path))
}

// ledger writes and counts numbered lines, like a service that reopens its log on request.
type ledger struct {
	path   string
	reopen chan chan struct{}
	done   sync.WaitGroup
	end    chan struct{}
	lines  int
	err    error
}

func newLedger(t testing.TB, path string) *ledger {
	l := &ledger{path: path, reopen: make(chan chan struct{}), end: make(chan struct{})}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	random := seedtest.Rand(t)
	l.done.Go(func() { l.write(f, random) })
	return l
}

func (l *ledger) write(f *os.File, random *rand.Rand) {
	defer func() { l.err = errors.Join(l.err, f.Close()) }()
	for {
		select {
		case done := <-l.reopen:
			err := f.Close()
			next, openErr := os.OpenFile(l.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
			if l.err = errors.Join(l.err, err, openErr); openErr != nil {
				return
			}
			f = next
			close(done)
		case <-l.end:
			return
		default:
			var text bytes.Buffer
			for range 1 + random.IntN(40) {
				fmt.Fprintf(&text, "line %d %s\n", l.lines, strings.Repeat("x", random.IntN(200)))
				l.lines++
			}
			whole := text.Bytes()
			for half := random.IntN(len(whole)); len(whole) > 0; half = len(whole) { // a line may come in two pieces
				if _, err := f.Write(whole[:half]); err != nil {
					l.err = errors.Join(l.err, err)
				}
				whole = whole[half:]
			}
			time.Sleep(500 * time.Microsecond) // so that a test stays small
		}
	}
}

func (l *ledger) rename() {
	done := make(chan struct{})
	l.reopen <- done
	<-done
}

func (l *ledger) stop(t testing.TB) {
	t.Helper()
	close(l.end)
	l.done.Wait()
	if l.err != nil {
		t.Fatal(l.err)
	}
}

// numbers returns how often each numbered line occurs among the messages, and how many messages are
// not such lines.
func numbers(messages iter.Seq[string]) (seen map[int]int, torn int) {
	seen = map[int]int{}
	for m := range messages {
		text, whole := strings.CutPrefix(m, "line ")
		text, _, ended := strings.Cut(text, " ")
		if n, err := strconv.Atoi(text); err == nil && whole && ended {
			seen[n]++
		} else {
			torn++
		}
	}
	return seen, torn
}

func recorded(r *devicetest.Recorder) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, e := range r.Events() {
			if !yield(e.Message) {
				return
			}
		}
	}
}

// await waits until as many lines were recorded as were written, or until no more come.
func (l *ledger) await(r *devicetest.Recorder) {
	before, since := 0, time.Now()
	for before < l.lines && time.Since(since) < 5*time.Second {
		if now := len(r.Events()); now > before {
			before, since = now, time.Now()
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (l *ledger) compare(t testing.TB, r *devicetest.Recorder) {
	t.Helper()
	seen, torn := numbers(recorded(r))
	missing, twice := []int{}, []int{}
	for n := range l.lines {
		switch {
		case seen[n] == 0:
			missing = append(missing, n)
		case seen[n] > 1:
			twice = append(twice, n)
		}
	}
	if len(missing)+len(twice)+torn > 0 || len(seen) != l.lines {
		t.Errorf("of %d lines %d are missing (%.200v), %d came torn and %d more than once (%.200v)", l.lines, len(missing), fmt.Sprint(missing), torn, len(twice), fmt.Sprint(twice))
	}
}

// rotate runs the real logrotate once.
func rotate(t testing.TB, path, mode string) {
	t.Helper()
	dir := filepath.Dir(path)
	config := filepath.Join(dir, "logrotate.conf")
	text := fmt.Sprintf("%s {\nrotate 1000\nsize 1\nnocompress\n%s\n}\n", path, mode)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(needs.Program(t, "logrotate"), "-f", "-s", filepath.Join(dir, "state"), config).CombinedOutput()
	if err != nil {
		t.Fatalf("logrotate: %v: %s", err, out)
	}
}

// TestLogrotate: every line that is written while a file is rotated comes once.
func TestLogrotate(t *testing.T) {
	for _, c := range []struct{ mode, name string }{{"create", "app.log"}, {"nocreate", "app.log"}, {"create\nextension .log", "app.log"}, {"create", "*.log"}, {"create", "app*"}} {
		t.Run(strings.ReplaceAll(c.mode, "\n", " ")+" "+c.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			path := filepath.Join(dir, "app.log")
			record := devicetest.NewRecorder(devices.Complete(schema))
			l := newLedger(t, path)
			_, stop := start(t, settingsOf(filepath.Join(dir, c.name), "from_beginning", true), record)
			random := seedtest.Rand(t)
			for range 15 {
				time.Sleep(time.Duration(random.IntN(60)) * time.Millisecond) // each file is written for a random time
				rotate(t, path, c.mode)
				l.rename()
			}
			l.stop(t)
			l.await(record)
			stop()
			l.compare(t, record)
		})
	}
}

// TestRestarts: a device is stopped and started at any moment, also when nothing can be recorded, and while files are rotated.
func TestRestarts(t *testing.T) {
	for _, name := range []string{"app.log", "*.log", "app*"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random := seedtest.Rand(t)
			dir := t.TempDir()
			path := filepath.Join(dir, "app.log")
			record := devicetest.NewRecorder(devices.Complete(schema))
			s := settingsOf(filepath.Join(dir, name), "from_beginning", true)
			l := newLedger(t, path)
			_, stop := start(t, s, record)
			waittest.Until(t, "the first mark", func() bool { mark, _ := record.Mark(t.Context()); return mark != nil })
			stop()
			errs := []error{nil, nil, model.Errorf(model.KindExhausted, "the disk is full"), model.Errorf(model.KindUnknownFate, "who knows")}
			for range 25 {
				_, stop := start(t, s, record)
				time.Sleep(time.Duration(random.IntN(15)) * time.Millisecond)
				record.Refuse(errs[random.IntN(len(errs))])
				time.Sleep(time.Duration(random.IntN(15)) * time.Millisecond)
				stop()
				record.Refuse(nil)
				for range random.IntN(4) {
					rotate(t, path, "create")
					if random.IntN(2) == 0 {
						l.rename()
					}
				}
				l.rename()
			}
			l.stop(t)
			_, stop = start(t, s, record)
			l.await(record)
			stop()
			l.compare(t, record)
		})
	}
}
