package server

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store/backup"
	"banyan/tree"

	"google.golang.org/protobuf/types/known/structpb"
)

// createFromText creates a context with settings written as name=value.
func createFromText(t testing.TB, n *Node, path, kind string, pairs ...string) {
	t.Helper()
	q, schema := router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: kind}, n.kinds[kind].Schema
	for _, pair := range pairs {
		name, text, _ := strings.Cut(pair, "=")
		value, err := model.ParseText(schema.Settings[schema.SettingIndex(name)].Type, text)
		if err != nil {
			t.Fatal(err)
		}
		q.Arguments = append(q.Arguments, model.Argument{Name: name, Value: value})
	}
	if _, err := n.Router().Execute(t.Context(), administrator, q); err != nil {
		t.Fatal(err)
	}
}

// importMinutes gives a variable the values 1 to count, a minute apart, the last one at end.
func importMinutes(t *testing.T, n *Node, address string, count int, end time.Time) {
	t.Helper()
	q := &apiv1.ImportHistoryRequest{Address: address, Hold: "5m"}
	for i := 1; i <= count; i++ {
		at := end.Add(time.Duration(i-count) * time.Minute)
		q.Samples = append(q.Samples, &apiv1.HistorySample{Time: model.TimeOf(at).String(), Value: structpb.NewNumberValue(float64(i))})
	}
	if _, err := n.history.ImportHistory(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), q); err != nil {
		t.Fatal(err)
	}
}

func pastOf(t *testing.T, n *Node, path, name string, until time.Time, step time.Duration) *history.Past {
	t.Helper()
	past, err := n.history.Read(t.Context(), administrator, model.Address{Path: model.MustPath(path), Name: name}, until.Add(-20*24*time.Hour), until, step)
	if err != nil {
		t.Fatal(err)
	}
	return past
}

func waitComplete(t *testing.T, n *Node, job string, until time.Time) {
	t.Helper()
	waittest.Until(t, job+" has caught up", func() bool {
		r, _ := n.Tree().Read(model.Address{Path: model.MustPath(job), Name: "complete_until"})
		return !r.Sample.Value.IsNone() && int64(r.Sample.Value.Bits()) > until.UnixNano()
	})
}

func TestCopyEqualsTheOwnersHistoryAfterAnOutage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const own, inRegion, atHQ = "/devices/sim", "/site/devices/sim", "/region/site/devices/sim"
	hq, region, site := makeNode(t, "hq"), makeNode(t, "region"), makeNode(t, "site")
	createFromText(t, site.Node, "/history/noise", "history-policy", "paths=/devices/noise", "record=false")
	createFromText(t, site.Node, "/devices/noise", "simulator", "points=1", "poll_interval=1h")
	createFromText(t, site.Node, own, "simulator", "points=1", "poll_interval=100ms")
	importMinutes(t, site.Node, own+":setpoint", 12_000, time.Now().Add(-time.Hour))
	linkUp(site, region, "site", "/site", "view")
	linkUp(region, hq, "region", "/region", "view")
	hq.waits(atHQ+":all_bool", func(v string) bool { return strings.HasSuffix(v, " good") })
	createFromText(t, hq.Node, "/history/copy", "history-copy", "paths=/region/site/devices/sim", "every=100ms")
	createFromText(t, region.Node, "/history/copy", "history-copy", "variables=all_bool", "every=100ms")
	waitComplete(t, hq.Node, "/history/copy", time.Now())

	// The outage lasts until the site's ring no longer has its beginning, and HQ restarts meanwhile.
	regionLinks, hqLinks := region.LinksAddress(), hq.LinksAddress()
	region.stop()
	hq.waits("/history/copy:state", is("incomplete good"))
	hq.stop()
	noise, _ := site.Tree().Lookup(model.MustPath("/devices/noise"))
	polls := len(pastOf(t, site.Node, own, "polls", time.Now(), 0).Points)
	for cut := site.Tree().Head(); site.Tree().Holds(cut); {
		var batch tree.Batch
		for range 10_000 {
			batch.Add(noise.Slots.First+tree.Slot(noise.Schema.VariableIndex("setpoint")), model.Sample{Value: model.Float64(1)})
		}
		site.Tree().Publish(&batch)
	}
	waittest.Until(t, "the site has polled on", func() bool { return len(pastOf(t, site.Node, own, "polls", time.Now(), 0).Points) > polls+5 })
	hq.startAt("hq", hqLinks)
	region.startAt("region", regionLinks)
	healed := time.Now()
	// A sample is in history some time after its own: wait until the site has recorded later ones.
	waittest.Until(t, "the site has recorded the outage", func() bool {
		return len(pastOf(t, site.Node, own, "polls", time.Now(), 0).Points) > len(pastOf(t, site.Node, own, "polls", healed, 0).Points)+1
	})
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	waitComplete(t, region.Node, "/history/copy", time.Now())

	want := map[string]*history.Past{}
	sim, _ := site.Tree().Lookup(model.MustPath(own))
	for _, v := range sim.Schema.Variables {
		if archive.Recordable(v.Type) {
			want[v.Name] = pastOf(t, site.Node, own, v.Name, healed, 0)
		}
	}
	hours := pastOf(t, site.Node, own, "setpoint", healed.Add(-3*time.Hour), time.Hour).Buckets
	if len(want["setpoint"].Points) < 12_000 || len(hours) < 190 {
		t.Fatalf("the site has %d samples and %d rollups", len(want["setpoint"].Points), len(hours))
	}
	same := func(when string, n *Node, path string, missing bool, names ...string) {
		t.Helper()
		for name, past := range want {
			got := pastOf(t, n, path, name, healed, 0)
			// A copy cannot tell what its owner has lost before the copy begins.
			if len(got.Points) > 1 && got.Points[0].Code == archive.GapLost && when == "the site has lost its history" {
				got.Points = got.Points[1:]
			}
			if (names == nil || slices.Contains(names, name)) &&
				(!slices.Equal(got.Points, past.Points) || (got.Missing.GetName() == "site") != missing) {
				t.Fatalf("%s: %s has %d points, want the site's %d; missing: %v", when, name, len(got.Points), len(past.Points), got.Missing)
			}
		}
		if got := pastOf(t, n, path, "setpoint", healed.Add(-3*time.Hour), time.Hour).Buckets; names == nil && !slices.Equal(got, hours) {
			t.Fatalf("%s: %d rollups differ from the site's %d", when, len(got), len(hours))
		}
	}
	site.stop()
	hq.waits(atHQ+":all_bool", func(v string) bool { return strings.Contains(v, "stale") })
	same("the site is down", hq.Node, atHQ, true)
	same("the site is down", region.Node, inRegion, true, "all_bool")
	if points := pastOf(t, hq.Node, atHQ, "polls", time.Now().Add(time.Second), 0).Points; !points[len(points)-1].IsGap() {
		t.Error("the copy's last value holds for ever")
	}
	for text, series := range map[string]int{"setpoint offset 2h": 1, "setpoint offset -1s": 0} {
		if got, err := hq.query.Instant(t.Context(), administrator, text, time.Now()); err != nil || len(got.GetSeries()) != series || len(got.GetMissing()) != 1 {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}

	// The site comes back without its history, as after a failover.
	if err := os.Remove(filepath.Join(site.dir, "history.db")); err != nil {
		t.Fatal(err)
	}
	site.start("site")
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	same("the site has lost its history", hq.Node, atHQ, false)
	waittest.Until(t, "a gap separates the two histories", func() bool {
		points := pastOf(t, hq.Node, atHQ, "polls", time.Now(), 0).Points[len(want["polls"].Points):]
		return slices.ContainsFunc(points, archive.Point.IsGap) && points[len(points)-1].Good()
	})

	// Without a copy of its own, HQ reads the region's.
	if _, err := hq.execute(router.Request{Op: controller.OpRemove, Path: model.MustPath("/history/copy")}); err != nil {
		t.Fatal(err)
	}
	site.stop()
	hq.waits(atHQ+":all_bool", func(v string) bool { return strings.Contains(v, "stale") })
	same("HQ has no copy", hq.Node, atHQ, true, "all_bool")
	if got := pastOf(t, hq.Node, atHQ, "setpoint", healed, 0); len(got.Points) != 0 || got.Missing == nil {
		t.Errorf("%d points of a variable that nobody copies", len(got.Points))
	}
}

func TestHistoryInBackups(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n := makeNode(t, "site")
	createFromText(t, n.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	importMinutes(t, n.Node, "/devices/sim:setpoint", 100, time.Now().Add(-time.Hour))
	waittest.Until(t, "the first poll is recorded", func() bool { return len(pastOf(t, n.Node, "/devices/sim", "setpoint", time.Now(), 0).Points) > 101 })
	want := pastOf(t, n.Node, "/devices/sim", "setpoint", time.Now(), 0).Points
	n.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	n.set("/system", backups.SettingBackupEvery, model.Duration(0))
	n.set("/system", backups.SettingBackupDir, model.String(t.TempDir()))
	for _, included := range []bool{true, false} {
		if !included {
			createFromText(t, n.Node, "/history/storage", "history-storage", "backup=false")
		}
		restored := &linkedNode{t: t, dir: t.TempDir()}
		_, err := backup.Restore(t.Context(), n.call("/system", "backup")["file"].Text(), backup.Restoring{
			Dir: restored.dir, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) },
		})
		if err != nil {
			t.Fatal(err)
		}
		restored.start("site")
		got := pastOf(t, restored.Node, "/devices/sim", "setpoint", time.Now(), 0).Points
		if has := len(got) >= len(want) && slices.Equal(got[:len(want)], want); has != included {
			t.Errorf("backup=%v: %d of %d points were restored", included, len(got), len(want))
		}
		waittest.Until(t, "only a restore without history has lost it", func() bool {
			points := pastOf(t, restored.Node, "/devices/sim", "setpoint", time.Now(), 0).Points
			return len(points) > 0 && (points[0].Code == archive.GapLost) != included
		})
		restored.stop()
	}
}
