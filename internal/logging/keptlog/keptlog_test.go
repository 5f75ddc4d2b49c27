package keptlog

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/logging"
)

// run is one process's use of the log.
func run(dir string, use func(l *Log, say func(message string))) (lines []string) {
	l := New(dir)
	ctx, stop := context.WithCancel(context.Background())
	go l.Run(ctx)
	synctest.Wait()
	use(l, func(message string) {
		l.Add(logging.Line{Message: message})
		synctest.Wait()
	})
	stop()
	synctest.Wait()
	_ = l.Read(0, func(e Entry) bool {
		lines = append(lines, fmt.Sprintf("%d %.14s%v", e.Number, e.Message, e.Fields))
		return true
	})
	return lines
}

func TestLogSurvivesARestartAndATornLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		run(dir, func(_ *Log, say func(string)) { say("a"); say("torn") })
		newer := filepath.Join(dir, Folder, newerFile)
		status, _ := os.Stat(newer)
		if err := os.Truncate(newer, status.Size()-3); err != nil {
			t.Fatal(err)
		}

		got := run(dir, func(_ *Log, say func(string)) {
			say("b")
			second := New(dir)
			second.Run(t.Context())
			if err := second.Read(0, func(Entry) bool { return true }); err == nil {
				t.Error("a second process writes the same log")
			}
		})
		if fmt.Sprint(got) != "[1 a[] 2 b[]]" {
			t.Errorf("the lines are %q", got)
		}
	})
}

func TestFloodIsBoundedAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, long := t.TempDir(), strings.Repeat("x", 8000)
		got := run(dir, func(_ *Log, say func(string)) {
			for range 1000 {
				say(long)
			}
			time.Sleep(time.Hour)
			say("calm")
		})
		const kept = 260 // 2 MiB
		if tail, want := fmt.Sprint(got[len(got)-2:]), fmt.Sprintf("[%d lines are miss[[count %d]] %d calm[]]", kept+1, 1000-kept, kept+2); tail != want {
			t.Errorf("it ends with %s, want %s", tail, want)
		}

		got = run(dir, func(_ *Log, say func(string)) {
			for range 200 {
				say(long)
			}
		})
		if size := len(got) * 8000; size < FileBytes || size > 2*FileBytes+16000 || strings.HasPrefix(got[0], "1 ") {
			t.Errorf("it has %d lines, from %s", len(got), got[0])
		}
	})
}

func TestCrashIsLoggedAtTheNextStart(t *testing.T) {
	if dir := os.Getenv("CRASH_IN"); dir != "" {
		_, _ = New(dir).lockFolder()
		go panic("out of tea")
		select {}
	}
	dir := t.TempDir()
	crashing := exec.Command(os.Args[0], "-test.run", t.Name())
	crashing.Env = append(os.Environ(), "CRASH_IN="+dir)
	if crashing.Run() == nil {
		t.Fatal("it did not crash")
	}
	synctest.Test(t, func(t *testing.T) {
		for range 2 {
			got := run(dir, func(l *Log, _ func(string)) {
				if !strings.Contains(string(l.LastCrash()), "goroutine ") {
					t.Error("there is no stack trace")
				}
			})
			if len(got) != 1 || !strings.Contains(got[0], "panic: out of tea") {
				t.Errorf("the lines are %q", got)
			}
		}
	})
}

func FuzzParseEntry(f *testing.F) {
	f.Add([]byte(`7 {"level":"warn","message":"m","fields":[["a","b"]]}`), uint64(3))
	f.Fuzz(func(t *testing.T, line []byte, after uint64) {
		if e, wanted := parseEntry(line, after); wanted && e.Number <= after {
			t.Errorf("line %d is not after %d", e.Number, after)
		}
	})
}
