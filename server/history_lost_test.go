package server

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store"
)

func TestLostHistoryIsAGap(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "site")
	recorded := func(path string, after time.Time) {
		waittest.Until(t, path+" is recorded", func() bool {
			points := pastOf(t, n.Node, path, "setpoint", time.Now(), 0).Points
			return len(points) > 0 && points[len(points)-1].Good() && points[len(points)-1].Time >= after.UnixMilli()
		})
	}
	add := func(path string) {
		createFromText(t, n.Node, path, "simulator", "points=1", "poll_interval=100ms")
		recorded(path, time.Time{})
	}
	restart := func(lose bool) {
		n.stop()
		if lose {
			if err := os.Remove(filepath.Join(n.dir, "history.db")); err != nil {
				t.Fatal(err)
			}
		}
		began := time.Now()
		n.start("site")
		recorded("/devices/old", began)
	}
	expect := func(when, query string, lost ...string) {
		t.Helper()
		var paths []string
		for _, gap := range slices.DeleteFunc(queryAt(t, n.Node, administrator, query, time.Now()).GetGaps(), func(g *apiv1.QueryGap) bool { return g.GetReason() != "lost" }) {
			paths = append(paths, gap.GetLabels()["path"])
		}
		if !slices.Equal(slices.Compact(paths), lost) {
			t.Errorf("%s: history of %v is lost, want %v", when, paths, lost)
		}
	}
	const hour = "count_over_time(setpoint[1h])"
	n.stop()
	n.start("site")
	add("/devices/old")
	restart(false)
	expect("a new node", hour)

	// A release without history has left neither the file nor the record.
	if _, err := n.commits.Do(t.Context(), store.Commit{Class: store.ClassSettings, Changes: []store.Change{store.DeleteRecord{Space: "history", Key: "origin"}}}); err != nil {
		t.Fatal(err)
	}
	restart(true)
	expect("after an upgrade", hour)

	before := time.Now()
	restart(true)
	add("/devices/new")
	expect("after the loss", hour, "/devices/old")
	restart(false)
	expect("after another restart", hour, "/devices/old")
	expect("before the node existed", "count_over_time(setpoint[1h] offset 1h)")
	if buckets := pastOf(t, n.Node, "/devices/old", "setpoint", before, time.Hour).Buckets; len(buckets) == 0 || !buckets[0].Gap {
		t.Errorf("rollups: %+v", buckets)
	}

	importMinutes(t, n.Node, "/devices/old:setpoint", 1, before)
	points := pastOf(t, n.Node, "/devices/old", "setpoint", time.Now(), 0).Points
	if len(points) < 3 || points[0].Code != archive.GapLost || points[1].Time != before.UnixMilli() || !points[1].Good() {
		t.Errorf("after an import: %v", points)
	}

	importMinutes(t, n.Node, "/devices/old:setpoint", 1, before.Add(-90*time.Minute))
	restart(true)
	expect("the time of a lost import", "count_over_time(setpoint[1h] offset 1h)", "/devices/new", "/devices/old")
}

func TestHistoryThatIsPutBackIsNotLost(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "site")
	createFromText(t, n.Node, "/devices/old", "simulator", "points=1", "poll_interval=100ms")
	file := filepath.Join(n.dir, "history.db")
	restart := func(between func() error) (lost bool) {
		t.Helper()
		n.stop()
		if err := between(); err != nil {
			t.Fatal(err)
		}

		began := time.Now()
		n.start("site")
		waittest.Until(t, "a sample is recorded", func() bool {
			points := pastOf(t, n.Node, "/devices/old", "setpoint", time.Now(), 0).Points
			return len(points) > 0 && points[len(points)-1].Good() && points[len(points)-1].Time >= began.UnixMilli()
		})
		gaps := queryAt(t, n.Node, administrator, "count_over_time(setpoint[1h])", time.Now()).GetGaps()
		return slices.ContainsFunc(gaps, func(g *apiv1.QueryGap) bool { return g.GetReason() == "lost" })
	}
	moveTo := func(suffix string) func() error { return func() error { return os.Rename(file, file+suffix) } }
	takeFrom := func(suffix string) func() error { return func() error { return os.Rename(file+suffix, file) } }
	nothing := func() error { return nil }

	got := []bool{
		restart(nothing), restart(moveTo(".first")), restart(moveTo(".second")),
		restart(takeFrom(".second")), restart(takeFrom(".first")), restart(nothing),
	}
	if want := []bool{false, true, true, true, false, false}; !slices.Equal(got, want) {
		t.Errorf("history is lost after the starts %v, want %v", got, want)
	}
}
