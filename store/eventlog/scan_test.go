package eventlog

import (
	"database/sql"
	"runtime"
	"testing"
	"time"

	"banyan/model"
)

// TestSourcesAfterADrop drops the segment with the severe events, which were copied first. The other
// events in the same range must remain and be counted.
func TestSourcesAfterADrop(t *testing.T) {
	random, probe, site, _ := tiers(t, 600)
	fetch(t, random, probe, site, model.SeverityError, 20_000)
	site.writing.Lock()
	err := site.startSegment(t.Context())
	site.writing.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	fetch(t, random, probe, site, model.SeverityDebug, 20_000)
	site.writing.Lock()
	err = site.drop(site.segments[0])
	site.writing.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	if n := len(site.all(Query{})); n != 400 {
		t.Fatalf("%d events are left", n)
	}
	of := model.EventSource{Origin: probe.Log.node, Epoch: probe.Log.epoch}
	if from, there := site.Sources()[of]; !there || from != 1 {
		t.Errorf("there are events from number %d on (%v), and not from 1", from, there)
	}
}

// TestCountInPieces checks that writers can proceed during a long count.
func TestCountInPieces(t *testing.T) {
	l := openEvents(t, Config{})
	const total = 2*countedAtOnce + 10
	l.mustWrite(sampleEvents(total, 0, l.node.NewID())...)
	of := l.segments[0]
	sum, most := uint64(0), uint64(0)
	err := l.Scan(t.Context(), Scan{Alike: true, Numbers: allNumbers}, func(_ *model.KeptEvent, count uint64) {
		sum, most = sum+count, max(most, count)
		for began := time.Now(); !of.mu.TryLock(); runtime.Gosched() { // the part that another CPU counts ends by itself
			if time.Since(began) > 10*time.Second {
				t.Error("nobody else can have the segment")
				return
			}
		}
		of.mu.Unlock()
	})
	if err != nil || sum != total || most > countedAtOnce {
		t.Errorf("%d events of %d, %d at once: %v", sum, total, most, err)
	}
}

func allNumbers(model.EventSource) uint64 { return AllNumbers }

// TestCountAroundDamage checks that a count without summaries skips one damaged event, and includes
// all others in that segment and later ones.
func TestCountAroundDamage(t *testing.T) {
	l := openEvents(t, Config{SegmentBytes: 1})
	for range 2 {
		l.mustWrite(sampleEvents(50, 0, l.node.NewID())...)
		if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
			t.Fatal(err)
		}
	}
	file := l.segments[0].file
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("sqlite3", "file:"+file)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.ExecContext(t.Context(), "UPDATE events SET context = 99999 WHERE number = 7; DELETE FROM sums"); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	l = l.reopen()
	for _, alike := range []bool{true, false} {
		sum, damaged := uint64(0), 0
		q := Scan{Alike: alike, Numbers: allNumbers, Damaged: func(model.EventKey) { damaged++ }}
		err = l.Scan(t.Context(), q, func(_ *model.KeptEvent, count uint64) { sum += count })
		if err != nil || sum != 99 || damaged != 1 {
			t.Errorf("%d events are counted of 99 that are whole, and %d are damaged: %v", sum, damaged, err)
		}
	}
}
