package eventlog

import (
	"bytes"
	"database/sql"
	"os"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
	"banyan/store/internal/sqlite"
)

// fillSegments gives a log five segments, each with 100 own events and 600 of another node, and one without.
func fillSegments(t *testing.T, from, to *eventLog) {
	t.Helper()
	for range 5 {
		to.mustWrite(sampleEvents(100, 0, to.node.NewID())...)
		offers, _, err := from.Offers(t.Context(), 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		m := to.Missing(offers, Wish{}, nil)[0]
		m.Last = m.First + 599
		piece, err := from.Range(t.Context(), m.EventRange, 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := to.Write([]*Recording{{Arrived: arrival, Pieces: []Piece{*piece}}}); err != nil {
			t.Fatal(err)
		}
		to.writing.Lock()
		err = to.startSegment(t.Context())
		to.writing.Unlock()
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestStartWithADamagedSegment checks that with any damage to an old segment the node starts, serves
// the events of all other segments, and reports the loss to the nodes above.
func TestStartWithADamagedSegment(t *testing.T) {
	needs.Time(t)
	for _, c := range []struct {
		what    string
		segment uint64
		damage  func(file string) error
	}{
		{"header", 1, func(file string) error { return overwrite(file, 0) }},
		{"header", 3, func(file string) error { return overwrite(file, 0) }},
		{"schema", 3, func(file string) error { return overwrite(file, 100) }},
		{"length", 3, func(file string) error { return os.Truncate(file, 8192) }},
		{"everything", 3, func(file string) error { return os.Truncate(file, 0) }},
		{"counters", 3, func(file string) error {
			db, err := sql.Open("sqlite3", file)
			if err == nil {
				_, err = db.ExecContext(t.Context(), "DELETE FROM counters")
				_ = db.Close()
			}
			return err
		}},
	} {
		t.Run(c.what, func(t *testing.T) {
			random, probe, site, top := tiers(t, 3000)
			fillSegments(t, probe, site)
			if err := site.Close(); err != nil {
				t.Fatal(err)
			}
			if err := c.damage(site.file(c.segment)); err != nil {
				t.Fatal(err)
			}
			for range 2 { // it is there at each start
				site = reopenAs(site)
			}
			if n, files := len(site.all(Query{})), site.Unreadable(); n != 4*700 || len(files) != 1 {
				t.Errorf("there are %d events, and %v cannot be read", n, files)
			}
			site.mustWrite(sampleEvents(1, 0, site.node.NewID())...)
			if stats, err := site.Stats(t.Context()); err != nil || stats.Dropped.Sum() != 700 || stats.Oldest == 0 {
				t.Errorf("%+v: %v", stats, err)
			}
			fetch(t, random, site, top, model.SeverityDebug, 20_000)
			if n := len(top.all(Query{})); n != 4*700+1 || top.Lost(nil) != 700 {
				t.Errorf("%d events reached the node above, which knows of %d lost ones", n, top.Lost(nil))
			}
			if err := site.Tend(t.Context(), arrival+1e13, Retention{Age: 1}); err != nil || len(site.Unreadable()) > 0 {
				t.Errorf("after its time %v is there: %v", site.Unreadable(), err)
			}
		})
	}
}

// TestCopyingOverDamage fetches events that a condition had skipped, while a page of those that it
// had selected is unreadable. Writing must continue, and only the lost events may be copied again.
func TestCopyingOverDamage(t *testing.T) {
	random, probe, site, _ := tiers(t, 3000)
	fetchWished(t, random, probe, site, Wish{Where: "even"}, 100_000)
	site.writing.Lock()
	err := site.startSegment(t.Context())
	site.writing.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	file, sealed := site.file(1), site.Last()
	if err := site.Close(); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	page := len(raw) / 2 / sqlite.PageBytes * sqlite.PageBytes
	for !bytes.Contains(raw[page:page+sqlite.PageBytes], []byte("Failed password")) {
		page += sqlite.PageBytes
	}
	if err := overwrite(file, int64(page)); err != nil {
		t.Fatal(err)
	}
	site = reopenAs(site)
	fetch(t, random, probe, site, model.SeverityDebug, 100_000)
	odd, again := 0, 0
	for _, e := range site.all(Query{After: sealed}) {
		if e.Position.Number%2 == 1 {
			odd++
		} else {
			again++
		}
	}
	if odd != 1500 || again == 0 || again > 50 {
		t.Errorf("%d of 1500 events came that were left out, and %d that were here", odd, again)
	}
}

// TestDamagedEventsAreOfferedAsLost checks that a copying node gets everything around damaged events
// and counts those as lost, whichever node they came from.
func TestDamagedEventsAreOfferedAsLost(t *testing.T) {
	random, probe, site, top := tiers(t, 300)
	fetch(t, random, probe, site, model.SeverityDebug, 1<<20)
	for _, from := range []*eventLog{probe, site} {
		if err := from.active.session.Exec("UPDATE events SET checksum = checksum + 1 WHERE number IN (7, 150, 300)"); err != nil {
			t.Fatal(err)
		}
		if err := from.active.session.Exec("UPDATE events SET checksum = -1 WHERE number = 151"); err != nil {
			t.Fatal(err)
		}
		fetch(t, random, from, top, model.SeverityDebug, 20_000)
		if n := len(top.all(Query{})); n != 296 || top.Lost(nil) != 4 {
			t.Errorf("%d events of 300 came, and %d are lost", n, top.Lost(nil))
		}
		top = openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir(), Node: model.NodeID{9}}), Config{})
	}
}

func overwrite(name string, at int64) error {
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteAt(bytes.Repeat([]byte{0xA5}, 3000), at)
	return err
}
