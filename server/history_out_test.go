package server

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
)

// remoteStore accepts remote write, and counts the samples of each time. It refuses a request with
// a sample before oldest.
type remoteStore struct {
	url     string
	mu      sync.Mutex // guards the fields below
	times   map[int64]int
	samples int
}

func startRemoteStore(t *testing.T, oldest time.Time) *remoteStore {
	s := &remoteStore{times: map[int64]int{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request prompb.WriteRequest
		body, _ := io.ReadAll(r.Body)
		if body, _ = snappy.Decode(nil, body); request.Unmarshal(body) != nil {
			return // the node has stopped in the middle of it
		}
		if slices.ContainsFunc(request.Timeseries, func(s prompb.TimeSeries) bool { return s.Samples[0].Timestamp < oldest.UnixMilli() }) {
			http.Error(w, "too old sample", http.StatusBadRequest)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, series := range request.Timeseries {
			for _, sample := range series.Samples {
				if !math.IsNaN(sample.Value) {
					s.times[sample.Timestamp]++
					s.samples++
				}
			}
		}
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *remoteStore) count(at time.Time) (then, all int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.times[at.UnixMilli()], s.samples
}

// waitForJobs waits for a pass that begins after the call.
func waitForJobs(t *testing.T, n *Node, jobs ...string) {
	t.Helper()
	for _, job := range jobs {
		waitComplete(t, n, job, time.Now())
	}
}

func TestHeavyLateDataAndDeletionsReachEveryWayOut(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const own, hidden, atHQ = "/devices/sim", "/devices/hidden", "/region/site/devices/sim"
	hq, region, site, dir := makeNode(t, "hq"), makeNode(t, "region"), makeNode(t, "site"), t.TempDir()
	ago := func(now time.Time) func(hours int) time.Time {
		return func(hours int) time.Time { return now.Add(-time.Duration(hours) * time.Hour) }
	}(time.Now().Truncate(time.Second))
	for _, path := range []string{own, hidden} {
		createFromText(t, site.Node, path, "simulator", "points=1", "poll_interval=1h")
		waittest.Until(t, "the first poll is recorded", func() bool { return len(pastOf(t, site.Node, path, "setpoint", time.Now(), 0).Points) > 0 })
	}
	importMinutes(t, site.Node, own+":setpoint", 4, ago(2))
	linkUp(site, region, "site", "/site", "view")
	site.set("/exports/region", links.SettingPaths, model.String(own))
	linkUp(region, hq, "region", "/region", "view")
	hq.waits(atHQ+":all_bool", is("true good"))
	remote, selection := startRemoteStore(t, ago(20)), []string{"paths=" + atHQ, "variables=setpoint", "every=100ms"}
	createFromText(t, hq.Node, "/history/copy", "history-copy", append(selection, "backfill=10h")...)
	createFromText(t, hq.Node, "/history/out", "remote-write", append(selection, "backfill=10h", "url="+remote.url)...)
	createFromText(t, hq.Node, "/sinks/lake", "parquet-sink", append(selection, "data=history", "directory="+dir)...)
	// The first poll and four samples, with the gap that ends those.
	waitForSink(t, hq.Node, "lake", "sent", "6")
	waitForJobs(t, hq.Node, "/history/copy", "/history/out")

	// Some readings come while HQ is stopped, and some are older than backfill and than the store takes.
	address := hq.LinksAddress()
	hq.stop()
	importMinutes(t, site.Node, own+":setpoint", 3, ago(5))
	importMinutes(t, site.Node, hidden+":setpoint", 3, ago(5))
	hq.startAt("hq", address)
	waitForSink(t, hq.Node, "lake", "sent", "10")
	importMinutes(t, site.Node, own+":setpoint", 2, ago(30))
	waitForSink(t, hq.Node, "lake", "sent", "13")
	waitForJobs(t, hq.Node, "/history/copy", "/history/out")
	if late, all := remote.count(ago(5)); late != 1 || all != 8 {
		t.Errorf("the store has a late sample %d times, and %d in all; want 1 and 8", late, all)
	}
	hq.waits("/history/out:rejected", is("3 good"))
	hq.waits("/history/out:detail", func(v string) bool { return strings.Contains(v, "too old sample") })

	// A wrong reading is deleted, and the right one imported for the same time.
	c, _ := site.Tree().Lookup(model.MustPath(own))
	key := archive.KeyOf(&c, &c.Schema.Variables[c.Schema.VariableIndex("setpoint")])
	if n, err := site.history.Archive().Delete(t.Context(), key, ago(2).UnixMilli(), ago(2).UnixMilli()+1); n != 1 || err != nil {
		t.Fatal(n, err)
	}
	hq.waits("/history/copy:deletions", is("1 good"))
	hq.waits("/history/out:detail", func(v string) bool { return strings.Contains(v, "cannot delete") })
	waitForSink(t, hq.Node, "lake", "sent", "15")
	importMinutes(t, site.Node, own+":setpoint", 1, ago(2))
	var then, ids []string
	waittest.Until(t, "the sink has the right reading", func() bool {
		then, ids = nil, nil
		for _, row := range sinkRows(t, dir, "lake", "id", "value", "reason") {
			if id, rest, _ := strings.Cut(row, " "); strings.Contains(id, fmt.Sprint("@", ago(2).UnixMilli())) {
				then, ids = append(then, rest), append(ids, id)
			}
		}
		return len(then) >= 4
	})
	slices.Sort(ids)
	if !slices.Equal(then, []string{"4 <null>", "<null> withdrawn", "<null> deleted", "1 <null>"}) || len(slices.Compact(ids)) != 4 {
		t.Errorf("the sink has %q with the IDs %q", then, ids)
	}

	t.Run("nothing passes the export", func(t *testing.T) {
		ask := func(path string) (*linkv1.HistoryResponse, error) {
			return site.history.Serve(t.Context(), "region", &linkv1.HistoryRequest{
				Principal: &linkv1.Principal{Person: "history", Node: "region"}, Changes: &linkv1.HistoryChangesRequest{Path: path, Revision: 1},
			})
		}
		if answer, err := ask(own); err != nil || len(answer.GetChanges().GetRevisions()) == 0 || strings.Contains(answer.String(), hidden) {
			t.Errorf("got %v, %v", answer, err)
		}
		if _, err := ask(hidden); model.KindOf(err) != model.KindNotFound {
			t.Errorf("for a hidden context: %v", err)
		}
	})

	waitForJobs(t, hq.Node, "/history/copy")
	until := time.Now()
	want := pastOf(t, site.Node, own, "setpoint", until, 0).Points
	waitForJobs(t, hq.Node, "/history/copy")
	site.stop()
	hq.waits(atHQ+":all_bool", func(v string) bool { return strings.Contains(v, "stale") })
	if got := pastOf(t, hq.Node, atHQ, "setpoint", until, 0); got.Missing == nil || !slices.Equal(got.Points, want) {
		t.Errorf("the copy has\n%v, want\n%v", got.Points, want)
	}
}

func TestHeavySinkEndsTheSeriesOfARemovedDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site, dir := makeNode(t, "hq"), makeNode(t, "site"), t.TempDir()
	createFromText(t, site.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	linkUp(site, hq, "site", "/site", "view")
	for name, n := range map[string]*linkedNode{"own": site, "mounted": hq} {
		createFromText(t, n.Node, "/sinks/"+name, "parquet-sink", "directory="+dir, "every=100ms", "data=history", "variables=all_bool")
		waitForRows(t, dir, name, []string{"quality"}, "good")
	}
	site.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/sim"), Below: true})
	for _, name := range []string{"own", "mounted"} {
		waittest.Until(t, "the sink has the end", func() bool { return slices.Contains(sinkRows(t, dir, name, "quality", "reason"), "gap not-recorded") })
	}
}

func TestHeavyChartOfADarkSiteIsNotBlank(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	for _, path := range []string{"/devices/sim", "/devices/withdrawn"} {
		createFromText(t, site.Node, path, "simulator", "points=1", "poll_interval=100ms")
	}
	linkUp(site, hq, "site", "/site", "view")
	hq.waits("/site/devices/withdrawn:all_bool", is("true good"))
	chart := func(path, step string) (*apiv1.HistoryResponse, error) {
		return hq.history.History(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.HistoryRequest{Address: path + ":polls", Step: step})
	}
	// How often HQ looks at its tree depends on the load, so the site goes dark until that was enough.
	waittest.Until(t, "the chart has a line", func() bool {
		polls := len(pastOf(t, site.Node, "/devices/sim", "polls", time.Now(), 0).Points)
		waittest.Until(t, "the site has polled on", func() bool {
			return len(pastOf(t, site.Node, "/devices/sim", "polls", time.Now(), 0).Points) > polls+30
		})
		site.set("/exports/hq", links.SettingPaths, model.String("/devices/sim"))
		waittest.Until(t, "the export is narrowed", func() bool { return !hq.has("/site/devices/withdrawn") })
		site.stop()
		hq.waits("/site/devices/sim:all_bool", func(v string) bool { return strings.Contains(v, "stale") })
		got, err := chart("/site/devices/sim", "")
		samples := got.GetSamples()
		if err != nil || len(got.GetMissing()) != 1 || !got.GetPartial() || len(samples) < 2 || samples[len(samples)-1].GetReason() != "not-copied" {
			t.Fatalf("got %v, %v", got, err)
		}
		if len(samples) < 4 {
			site.start("site")
			hq.waits("/site/devices/sim:all_bool", is("true good"))
		}
		return len(samples) >= 4
	})
	if got, err := chart("/site/devices/sim", "1m"); err != nil || len(got.GetRollups()) == 0 || !got.GetRollups()[0].GetEstimated() {
		t.Errorf("with a step: %v, %v", got, err)
	}
	if got, err := chart("/site/devices/withdrawn", ""); model.KindOf(err) != model.KindNotFound {
		t.Errorf("what is no longer exported: %v, %v", got, err)
	}
	if got := pastOf(t, hq.Node, "/site/devices/sim", "polls", time.Now(), 0); len(got.Points) != 0 {
		t.Error("reports would compute from the thinned copy")
	}
	createFromText(t, hq.Node, "/history/storage", "history-storage", "recent_bytes=0")
	if got, err := chart("/site/devices/sim", ""); err != nil || len(got.GetSamples()) != 0 {
		t.Errorf("switched off: %v, %v", got, err)
	}
}

// With TRIALS=full the site has the 460,000 variables of the reference site.
func TestHeavyWaysOutTakeALargeSite(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	variables := 21_000
	if os.Getenv("TRIALS") == "full" {
		variables = 460_000
	}
	hq, site, dir, remote := makeNode(t, "hq"), makeNode(t, "site"), t.TempDir(), startRemoteStore(t, time.Time{})
	createFromText(t, site.Node, "/devices/sim", "simulator", fmt.Sprint("points=", variables), "group_size=50", "poll_interval=1h")
	linkUp(site, hq, "site", "/site", "view")
	selection, began := []string{"paths=/site/devices/sim/*", "every=1s"}, time.Now()
	createFromText(t, hq.Node, "/history/copy", "history-copy", selection...)
	createFromText(t, hq.Node, "/history/out", "remote-write", append(selection, "url="+remote.url)...)
	createFromText(t, hq.Node, "/sinks/lake", "parquet-sink", append(selection, "data=history", "directory="+dir)...)
	createFromText(t, hq.Node, "/history/small", "remote-write", append(selection, "max_series=100", "url="+startRemoteStore(t, time.Time{}).url)...)
	sent := func(rounds int) {
		t.Helper()
		for _, address := range []string{"/history/copy:samples", "/history/out:samples", "/sinks/lake:sent"} {
			for want := fmt.Sprint(rounds*variables, " good"); hq.read(address) != want; <-time.After(100 * time.Millisecond) {
				if time.Since(began) > 10*time.Minute {
					t.Fatalf("%s is %s, want %s", address, hq.read(address), want)
				}
			}
			t.Logf("%s after %s", address, time.Since(began))
		}
	}
	sent(1)
	began = time.Now()
	site.call("/devices/sim", "poll_now")
	sent(2)
	waitForJobs(t, hq.Node, "/history/copy", "/history/out")
	hq.waits("/history/small:state", is("incomplete good"))
	hq.waits("/history/small:left_out", func(v string) bool { return v != "0 good" })

	// A clean stop stores the cursors that a large job has put off.
	address := hq.LinksAddress()
	hq.stop()
	hq.startAt("hq", address)
	for began = time.Now(); hq.read("/history/out:state") != "ok good" && time.Since(began) < 10*time.Minute; {
		<-time.After(100 * time.Millisecond)
	}
	waitForJobs(t, hq.Node, "/history/out")
	if _, all := remote.count(began); all != 2*variables {
		t.Errorf("the store has got %d samples, want %d", all, 2*variables)
	}
}
