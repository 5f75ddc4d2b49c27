package eventlog

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"banyan/model"
	"banyan/store"
)

// TestWhatOutlivesSegmentsDropsNone covers state carried into each new segment that exceeds the
// segment size by itself. Events must stay while there is space, and no new segment may follow one
// without new events.
func TestWhatOutlivesSegmentsDropsNone(t *testing.T) {
	l := openEvents(t, Config{})
	keep := Retention{Bytes: minEventBytes}
	for range 20 {
		mark := bytes.Repeat([]byte("x"), MaxMarkBytes)
		if _, err := l.Write([]*Recording{{Arrived: arrival, Events: sampleEvents(1, 0, l.node.NewID()), MarkOf: l.node.NewID(), Mark: mark}}); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 20 {
		if i == 10 {
			l = l.reopen()
		}
		if i%3 == 0 {
			l.mustWrite(sampleEvents(1, i, model.ContextID{})...)
		}
		if err := l.Tend(t.Context(), arrival, keep); err != nil {
			t.Fatal(err)
		}
	}
	if events, segments := len(l.all(Query{})), len(l.segments); events != 27 || segments != 2 {
		t.Errorf("there are %d events of 27, in %d segments", events, segments)
	}
}

// TestRetentionMakesRoom checks that expired segments are dropped on a full disk, where neither a
// checkpoint nor a new segment is possible.
func TestRetentionMakesRoom(t *testing.T) {
	for _, step := range []string{"events checkpoint", "events make"} {
		l := openEvents(t, Config{SegmentBytes: 64 << 10})
		for i := range 5 {
			l.mustWrite(sampleEvents(500, i*500, l.node.NewID())...)
			if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
				t.Fatal(err)
			}
		}
		before := len(l.segments)
		l.mustWrite(sampleEvents(500, 0, l.node.NewID())...)
		l.Log.cfg.Fault = func(s string) error {
			if s == step {
				return syscall.ENOSPC
			}
			return nil
		}
		if err := l.Tend(t.Context(), arrival+model.Time(time.Hour), Retention{Age: time.Minute}); !store.IsFull(err) {
			t.Errorf("%s: %v", step, err)
		}
		if before < 3 || len(l.segments) != 1 {
			t.Errorf("%s: %d segments are left of %d", step, len(l.segments), before)
		}
	}
}

// TestLengthsOfOldSegments checks that the log knows its correct size without checking the files of
// sealed segments again.
func TestLengthsOfOldSegments(t *testing.T) {
	l := openEvents(t, Config{SegmentBytes: 64 << 10})
	check := func(when string) {
		t.Helper()
		if err := l.IndexText(t.Context()); err != nil {
			t.Fatal(err)
		}
		files, err := filepath.Glob(filepath.Join(l.dir, "*"))
		if err != nil {
			t.Fatal(err)
		}
		var sum int64
		for _, file := range files {
			if filepath.Ext(file) != ".db-shm" {
				sum += sizeOf(file)
			}
		}
		if l.Bytes() != sum {
			t.Errorf("%s it takes %d bytes, and says %d", when, sum, l.Bytes())
		}
		for _, file := range []string{l.file(1), l.file(2)} {
			whole, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, append(whole, 0), 0o600); err != nil {
				t.Fatal(err)
			}
			if l.Bytes() != sum {
				t.Errorf("%s it looks at %s", when, file)
			}
			if err := os.WriteFile(file, whole, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i := range 5 {
		l.mustWrite(sampleEvents(500, i*500, l.node.NewID())...)
		if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
			t.Fatal(err)
		}
	}
	check("as written")
	l = l.reopen()
	check("after a restart")
}

func TestSegmentEndsAtItsNumberOfEvents(t *testing.T) {
	l := openEvents(t, Config{})
	l.active.now.Counts[model.SeverityInfo] = maxSegmentEvents - 2
	for _, want := range []int{1, 2, 2} {
		l.mustWrite(sampleEvents(1, 1, l.node.NewID())...)
		if err := l.Tend(t.Context(), arrival, Retention{}); err != nil || len(l.segments) != want {
			t.Fatalf("%d segments, want %d: %v", len(l.segments), want, err)
		}
	}
}
