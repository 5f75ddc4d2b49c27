package server

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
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
	waittest.Until(t, "there is history to put back", func() bool { return len(pastOf(t, n.Node, "/devices/old", "setpoint", time.Now(), 0).Points) > 0 })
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

func TestLostHistoryOfARemovedDeviceIsAGap(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	for _, path := range []string{"/devices/gone", "/devices/stays"} {
		createFromText(t, site.Node, path, "simulator", "points=1", "poll_interval=100ms")
	}
	waittest.Until(t, "it is recorded", func() bool { return len(pastOf(t, site.Node, "/devices/gone", "setpoint", time.Now(), 0).Points) > 0 })
	removeAndAwaitRecord(t, site, "/devices/gone", "/devices/gone")
	removed := time.Now()
	lostAt := func(n *Node, who access.Principal, selector string, until time.Time) (paths []string) {
		for _, g := range queryAt(t, n, who, "count_over_time("+selector+"[1h])", until).GetGaps() {
			if g.GetReason() == "lost" {
				paths = append(paths, g.GetLabels()["path"])
			}
		}
		return slices.Compact(slices.Sorted(slices.Values(paths)))
	}
	if got := lostAt(site.Node, administrator, "setpoint", time.Now()); got != nil {
		t.Errorf("before the loss, %v are lost", got)
	}

	site.stop()
	if err := os.Remove(filepath.Join(site.dir, "history.db")); err != nil {
		t.Fatal(err)
	}
	site.start("site")
	linkUp(site, &linkedNode{Node: hq.Node, t: t}, "site", "/site", "view")
	for n, mount := range map[*Node]string{site.Node: "", hq.Node: "/site"} {
		gone, stays := mount+"/devices/gone", mount+"/devices/stays"
		for selector, want := range map[string][]string{
			"setpoint": {gone, stays}, `setpoint{path="` + gone + `"}`: {gone}, `p000{path="` + gone + `/part"}`: {gone},
			`setpoint{path="` + stays + `"}`: {stays}, `setpoint{node="oslo"}`: nil,
		} {
			waittest.Until(t, selector+" names what is lost", func() bool { return slices.Equal(lostAt(n, administrator, selector, time.Now()), want) })
		}
		if got := lostAt(n, administrator, `setpoint{path="`+gone+`"}`, removed.Add(time.Hour+time.Second)); got != nil {
			t.Errorf("after its removal, %v is lost", got)
		}
		if got := lostAt(n, access.Principal{}, "setpoint", time.Now()); got != nil {
			t.Errorf("a user without rights learns of %v", got)
		}
		if list, _, err := n.history.Removed(t.Context(), administrator, model.Root); err != nil || len(list) > 0 {
			t.Errorf("the gap is listed as a series: %v, %v", list, err)
		}
	}
	if _, report := hq.report(hq.token, "format=html", "type=availability", "timezone=UTC", "period="+removed.UTC().Format(time.DateOnly)); !strings.Contains(report, "removed devices was lost") {
		t.Errorf("the report is %s", report)
	}
}

// removeAndAwaitRecord removes a device, and waits until history has stored the record of a context of it.
func removeAndAwaitRecord(t *testing.T, n *linkedNode, device, recorded string) {
	t.Helper()
	if _, err := n.execute(router.Request{Op: controller.OpRemove, Path: model.MustPath(device)}); err != nil {
		t.Fatal(err)
	}
	waittest.Until(t, "the removal is stored", func() bool {
		_, found, _ := n.store.Record(t.Context(), "history-removed", recorded)
		return found
	})
}
