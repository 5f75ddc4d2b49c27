package eventlog

import (
	"database/sql"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
)

// outsider opens a read transaction on the newest segment, as an unrelated program would, and holds
// it until the test ends.
func (l *eventLog) outsider() {
	l.node.t.Helper()
	files, err := filepath.Glob(filepath.Join(l.node.cfg.Dir, "events", "*.db"))
	if err != nil || len(files) == 0 {
		l.node.t.Fatal("there are no segments", err)
	}
	db, err := sql.Open("sqlite3", "file:"+files[len(files)-1]+"?mode=ro")
	if err != nil {
		l.node.t.Fatal(err)
	}
	l.node.t.Cleanup(func() { _ = db.Close() })
	reading, err := db.BeginTx(l.node.t.Context(), nil)
	if err != nil {
		l.node.t.Fatal(err)
	}
	var events int
	if err := reading.QueryRowContext(l.node.t.Context(), "SELECT count(*) FROM events").Scan(&events); err != nil {
		l.node.t.Fatal(err)
	}
}

// TestOthersMayReadSegments checks that another program's long read prevents neither sealing
// segments, reopening the log nor dropping the oldest segments, and that no other event is lost.
func TestOthersMayReadSegments(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{SegmentBytes: 1 << 20})
	of := l.node.NewID()
	written := 0
	write := func(keep Retention) {
		t.Helper()
		l.mustWrite(sampleEvents(1000, written, of)...)
		written += 1000
		if err := l.Tend(t.Context(), arrival, keep); err != nil {
			t.Fatal(err)
		}
	}
	for range 3 {
		write(Retention{})
		l.outsider()
		for range 8 {
			write(Retention{})
		}
		if there := len(l.all(Query{})); there != written {
			t.Fatalf("%d events are there of %d", there, written)
		}
		l = l.reopen()
		if there := len(l.all(Query{})); there != written {
			t.Fatalf("%d events are there of %d after a restart", there, written)
		}
	}
	for range 100 {
		write(Retention{Bytes: minEventBytes})
	}
	if size := l.Bytes(); size > 2*minEventBytes {
		t.Errorf("the log has %d bytes, since somebody reads it", size)
	}
}
