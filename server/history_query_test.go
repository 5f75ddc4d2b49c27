package server

import (
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

// queryAt evaluates PromQL at one time.
func queryAt(t *testing.T, n *Node, who access.Principal, text string, at time.Time) *apiv1.QueryResponse {
	t.Helper()
	answer, err := n.query.Instant(t.Context(), who, text, at)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return answer
}

// summaryOf returns the values of an answer, and what it admits to.
func summaryOf(answer *apiv1.QueryResponse) string {
	var parts []string
	for _, s := range answer.GetSeries() {
		parts = append(parts, fmt.Sprint(s.GetValues()[0]))
	}
	reasons := map[string]bool{}
	for _, gap := range answer.GetGaps() {
		reasons[gap.GetReason()] = true
	}
	for _, m := range answer.GetMissing() {
		reasons["missing "+m.GetName()] = true
	}
	if answer.GetIncomplete() != (len(reasons) > 0) {
		reasons["a wrong flag"] = true
	}
	if answer.GetEstimated() {
		reasons["estimated"] = true
	}
	return strings.Join(append(parts, slices.Sorted(maps.Keys(reasons))...), " ")
}

func waitForAnswer(t *testing.T, n *Node, text string, at func() time.Time, want string) {
	t.Helper()
	got := ""
	defer func() {
		if got != want {
			t.Logf("the last answer was %q", got)
		}
	}()
	waittest.Until(t, text+" gives "+want, func() bool {
		got = summaryOf(queryAt(t, n, administrator, text, at()))
		return got == want
	})
}

func TestHeavyQueriesThroughTwoLinks(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	end := time.Now().Add(-time.Hour).Truncate(time.Minute)
	then := func() time.Time { return end }
	for i, name := range []string{"a", "b", "c", "hidden"} {
		createFromText(t, berlin.Node, "/devices/"+name, "simulator", "points=1", "poll_interval=1h")
		importMinutes(t, berlin.Node, "/devices/"+name+":setpoint", 3000-1000*min(i, 2), end)
	}
	linkUp(north, hq, "north", "/north", "view")
	invitation := north.call("/links", "invite", textArgument("name", "berlin"), textArgument("role", "consumer"), textArgument("mount", "/berlin"))
	link := berlin.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/devices/a,/devices/b,/devices/c"))["link"].Text()
	waitForAnswer(t, hq.Node, "sum(setpoint)", then, "6000")
	const devices = "/north/berlin/devices"
	a := model.Address{Path: model.MustPath(devices + "/a"), Name: "setpoint"}

	t.Run("the owner's aggregates equal the engine's", func(t *testing.T) {
		for _, operation := range []string{"sum", "count by (path)", "min without (path)", "max by (node, absent)", "avg"} {
			for _, inner := range []string{"setpoint", "rate(setpoint[10m]) * 8", "setpoint offset 1h > 500", "max_over_time(setpoint[1h:7m])", fmt.Sprint("setpoint @ ", end.Unix())} {
				var answers [2]*apiv1.QueryResponse
				for i, text := range []string{"%s (%s)", "%s ((%[2]s) and (%[2]s))"} { // the second needs all series at once
					waittest.Until(t, "the answer lacks only the time after the imports", func() bool { // a link drops when the machine is busy
						var err error
						if answers[i], err = hq.query.Range(t.Context(), administrator, fmt.Sprintf(text, operation, inner), end.Add(-60*time.Hour), end.Add(20*time.Minute), 10*time.Minute); err != nil {
							t.Fatal(err)
						}
						return len(answers[i].GetMissing()) == 0 && !slices.ContainsFunc(answers[i].GetGaps(), func(g *apiv1.QueryGap) bool {
							return g.GetReason() != "no-data" || g.GetFrom() <= end.UnixMilli()
						})
					})
				}
				if len(answers[0].GetSeries()) == 0 || !slices.EqualFunc(answers[0].GetSeries(), answers[1].GetSeries(), func(a, b *apiv1.QuerySeries) bool {
					return maps.Equal(a.GetLabels(), b.GetLabels()) && slices.Equal(a.GetTimes(), b.GetTimes()) &&
						slices.EqualFunc(a.GetValues(), b.GetValues(), func(a, b float64) bool { return math.Abs(a-b) < 1e-9 })
				}) {
					t.Fatalf("%s (%s): got %v, want %v", operation, inner, answers[0], answers[1])
				}
			}
		}
	})

	t.Run("the owner aggregates, and only what it exports", func(t *testing.T) {
		sum := func(addresses ...string) *linkv1.AggregateRequest {
			return &linkv1.AggregateRequest{Addresses: addresses, Groups: make([]uint32, max(1, len(addresses))), Expression: "x", Operation: "sum", Start: end.UnixMilli(), End: end.UnixMilli()}
		}
		waittest.Until(t, "a sum comes through two links", func() bool {
			answer, _ := hq.history.AskAggregate(t.Context(), administrator, []model.Address{a}, sum())
			return len(answer.GetGroups()) == 1 && answer.GetGroups()[0].GetValues()[0] == 3000
		})
		answer, err := berlin.history.Serve(t.Context(), link, &linkv1.HistoryRequest{
			Principal: &linkv1.Principal{Person: AdminName, Node: "north"}, Aggregate: sum("/devices/a:setpoint", "/devices/hidden:setpoint", "/devices/absent:setpoint"),
		})
		if got := answer.GetAggregate(); err != nil || got.GetGroups()[0].GetValues()[0] != 3000 || !slices.Equal(got.GetEmpty(), []uint32{1, 2}) {
			t.Errorf("exported, hidden and absent: %v, %v", got, err)
		}
	})

	t.Run("days follow a zone, even one that the owner does not know", func(t *testing.T) {
		named, err := time.LoadLocation("Etc/GMT-2")
		if err != nil {
			t.Fatal(err)
		}
		days := func(n *linkedNode, at model.Address, zone *time.Location) []archive.Bucket {
			from := end.Add(-100 * time.Hour).UnixMilli()
			until := archive.Periods{Step: archive.Day, Zone: zone}.Start(end.UnixMilli())
			var series []history.Series
			waittest.Until(t, "the owner answers", func() bool {
				q := &history.Request{Addresses: []model.Address{at}, From: []int64{from}, Until: until, Step: archive.Day, Zone: zone, Limit: 1}
				if series, err = n.history.Fetch(t.Context(), administrator, q); err != nil {
					t.Fatal(err)
				}
				return series[0].Failure == ""
			})
			return series[0].Buckets
		}
		want := days(berlin, model.Address{Path: model.MustPath("/devices/a"), Name: "setpoint"}, named)
		for _, zone := range []*time.Location{named, time.FixedZone("two hours east", 7200)} {
			if got := days(hq, a, zone); len(want) < 2 || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, want %+v", zone, got, want)
			}
		}
	})

	t.Run("a removed device counts for its time, under the rights of its path", func(t *testing.T) {
		for _, name := range []string{"hidden", "a"} {
			if _, err := berlin.execute(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/" + name)}); err != nil {
				t.Fatal(err)
			}
		}
		waitForAnswer(t, hq.Node, "count(setpoint)", time.Now, "2")
		waittest.Until(t, "hq lists the removed series", func() bool {
			_, _, removed, _ := hq.history.Resolve(t.Context(), administrator, "history", a)
			return removed
		})
		for text, want := range map[string]string{
			"sum(setpoint)": "6000", `setpoint{node="berlin",kind="simulator",path=~".*/a"}`: "3000", `sum(setpoint{floor="2"})`: "tags-unknown",
		} {
			waitForAnswer(t, hq.Node, text, then, want)
		}
		waitForAnswer(t, hq.Node, "count(count_over_time(setpoint[1d]))", time.Now, "3 no-data")
		narrow := administrator
		var err error
		if narrow.Scope, err = access.NewScope("narrow", []access.Rule{{Pattern: model.MustPattern(devices + "/b"), Right: model.RightView}}); err != nil {
			t.Fatal(err)
		}
		waittest.Until(t, "who sees only b gets its value", func() bool { return summaryOf(queryAt(t, hq.Node, narrow, "sum(setpoint)", end)) == "2000" })
		if _, _, _, err := hq.history.Resolve(t.Context(), narrow, "history", a); model.KindOf(err) != model.KindNotFound {
			t.Errorf("who sees only b finds a: %v", err)
		}
		list, _, err := north.history.Removed(t.Context(), administrator, model.Root)
		if err != nil || len(list) == 0 || slices.ContainsFunc(list, func(r history.Removed) bool { return r.Context.Path.Base() == "hidden" }) {
			t.Errorf("north lists %d removed series (%v), and must not know the hidden device", len(list), err)
		}
	})

	t.Run("an outage is named while it lasts, and afterwards", func(t *testing.T) {
		const text = `count(count_over_time(all_bool{path=~".*/b"}[1h]))`
		waitForAnswer(t, hq.Node, text, time.Now, "1")
		address := berlin.LinksAddress()
		berlin.stop()
		waitForAnswer(t, hq.Node, "sum(setpoint)", then, "missing berlin")
		berlin.startAt("berlin", address)
		waitForAnswer(t, hq.Node, text, time.Now, "1 node-stopped")
		waitForAnswer(t, hq.Node, `all_bool{path=~".*/b"}`, time.Now, "1")
	})
}

func TestHeavyQueryNamesWhatLimitsAndRetentionTook(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	end := time.Now().Add(-40 * 24 * time.Hour).Truncate(time.Hour).Add(-time.Minute / 2)
	createFromText(t, n.Node, "/devices/old", "simulator", "points=1", "poll_interval=1h")
	importMinutes(t, n.Node, "/devices/old:setpoint", 3000, end)
	after := func() time.Time { return end.Add(time.Minute / 2) }
	waitForAnswer(t, n.Node, "avg_over_time(setpoint[1d])", after, "2280.5")
	createFromText(t, n.Node, "/history/short", "history-policy", "paths=/devices/old", "retention=24h")
	for text, want := range map[string]string{
		"avg_over_time(setpoint[1d])": "2280.5 estimated", "max(min_over_time(setpoint[1d]))": "1561 estimated", "setpoint": "3000 estimated",
		"round(increase(setpoint[1d]))": "1440 estimated", "stddev_over_time(setpoint[1d] offset 1h)": "deleted",
	} {
		waitForAnswer(t, n.Node, text, after, want)
	}

	createFromText(t, n.Node, "/history/storage", "history-storage", "max_series=80")
	createFromText(t, n.Node, "/devices/plant", "simulator", "points=100", "group_size=1", "poll_interval=1s")
	waittest.Until(t, "the count is named as incomplete", func() bool {
		got := summaryOf(queryAt(t, n.Node, administrator, "count(p000)", time.Now()))
		return strings.HasSuffix(got, " series-limit") && !strings.HasPrefix(got, "101 ")
	})
	if _, body := n.post("/prometheus/api/v1/query?query=count(p000)", n.token, ""); !strings.Contains(string(body), `"warnings":["incomplete: node berlin does not record`) {
		t.Errorf("the HTTP API answers %s", body)
	}
	(&linkedNode{Node: n.Node, t: t}).set("/history/storage", "max_series", model.Int64(10_000))
	waitForAnswer(t, n.Node, "count(p000)", time.Now, "101")
}
