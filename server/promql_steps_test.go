package server

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/steps"
	"banyan/server/internal/timeseries/query"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
)

// importTroubled gives a variable a day of readings with outages, bad quality and corrections.
func importTroubled(t *testing.T, n *Node, r *rand.Rand, address string, end time.Time, every time.Duration) {
	all := &apiv1.ImportHistoryRequest{Address: address, Hold: "5m"}
	corrections := &apiv1.ImportHistoryRequest{Address: address, Hold: "5m", Replace: true}
	count, bad := 0.0, 0
	for at := end.Add(-24 * time.Hour); at.Before(end); at = at.Add(every + time.Duration(r.IntN(20))*time.Millisecond) {
		count += float64(r.IntN(100)) / 10
		sample := &apiv1.HistorySample{Time: model.TimeOf(at).String(), Value: structpb.NewNumberValue(count)}
		switch r.IntN(2500) {
		case 0:
			at = at.Add(time.Duration(r.IntN(90)) * time.Minute)
		case 1:
			bad = 1 + r.IntN(2)*r.IntN(50)
		case 2:
			count = 0
		case 3, 4, 5:
			corrections.Samples = append(corrections.Samples, &apiv1.HistorySample{Time: sample.GetTime(), Value: structpb.NewNumberValue(-count)})
		}
		bad--
		if bad >= 0 {
			sample.Quality = "bad"
		}
		all.Samples = append(all.Samples, sample)
	}

	for _, q := range []*apiv1.ImportHistoryRequest{all, corrections} {
		if _, err := n.history.ImportHistory(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), q); err != nil {
			t.Fatal(err)
		}
	}
}

// rawSeries reads all samples of a variable, with stale markers for those that are not good.
func rawSeries(t *testing.T, n *Node, path string, end time.Time) promql.Series {
	s := promql.Series{Metric: labels.FromStrings("__name__", "setpoint", "path", path)}
	for _, p := range pastOf(t, n, path, "setpoint", end, 0).Points {
		number := math.Float64frombits(value.StaleNaN)
		if p.Good() {
			number = p.Number(model.TypeFloat64)
		}
		s.Floats = append(s.Floats, promql.FPoint{T: p.Time, F: number})
	}
	return s
}

// engineOf returns an engine for a node's history, with a limit of samples.
func engineOf(n *linkedNode, limit int) *query.Engine {
	env := controller.Env{Tree: n.Tree(), Now: time.Now, ID: n.ID(), Name: n.cfg.Name}
	return query.New(query.Config{Env: env, Policies: n.auth.Policies, History: n.history, MaxSamples: limit})
}

func TestQueriesReadOnlyWhatTheirStepsNeed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site, r := makeNode(t, "hq"), makeNode(t, "site"), seedtest.Rand(t)
	end := time.Now().Add(-2 * time.Hour).Truncate(time.Second)
	var paths []string
	const devices = 8
	for i := range devices {
		path := fmt.Sprint("/devices/d", i)
		createFromText(t, site.Node, path, "simulator", "points=1", "poll_interval=1h")
		importTroubled(t, site.Node, r, path+":setpoint", end, []time.Duration{15 * time.Second, 15 * time.Second, 15 * time.Second, 10 * time.Minute}[i%4])
		paths = append(paths, "/site"+path)
	}
	linkUp(site, hq, "site", "/site", "view")
	reference := &plainSamples{}
	for _, path := range paths {
		hq.waits(path+":all_bool", is("true good"))
		reference.rest = append(reference.rest, rawSeries(t, hq.Node, path, end.Add(time.Hour)))
	}

	// The series have about 35,000 samples together.
	tight, roomy := engineOf(hq, 20_000), engineOf(hq, math.MaxInt32)
	plain := promql.NewEngine(promql.EngineOpts{
		MaxSamples: 1e8, Timeout: time.Minute, LookbackDelta: 1000 * time.Hour, EnableAtModifier: true, EnableNegativeOffset: true, Parser: parser.NewParser(parser.Options{}),
	})
	forms := strings.Split(`X;X offset 17m;timestamp(X);rate(X[1m]);rate(X[1h]);increase(X[40m] offset 1h);last_over_time(X[30m]);changes(X[2h]);`+
		`avg_over_time(X[1h]);sum_over_time(X[25m]);count_over_time(X[20m]);quantile_over_time(0.9, X[1h]);predict_linear(X[1h], -600);`+
		`max_over_time(X[20h] @ end());max_over_time(X[3h:23m]);topk(2, irate(X[1h]));rate(X[1h]) / delta(X[2h]);`+
		`predict_linear(X[1h], 4 * 3600);quantile_over_time(95 / 100, X[1h]);max_over_time(rate(X[30m])[3h:23m]);`+
		`sum_over_time(changes(X[1h] offset 2h)[5h:20m] offset 7m);min_over_time(last_over_time(X[15m])[20h:10m] @ end());`+
		`max_over_time(sum_over_time(predict_linear(X[40m], 60)[1h:11m])[2h:31m]);`+
		`sum_over_time(absent_over_time(X[20m])[1h:7m]) or X`, ";")

	agrees := func(t *testing.T) {
		for _, form := range forms {
			text, step := strings.ReplaceAll(form, "X", "setpoint"), time.Duration(15*60+r.IntN(3000))*time.Second
			start := end.Add(-time.Duration(20*3600+r.IntN(5*3600)) * time.Second)
			q, err := plain.NewRangeQuery(t.Context(), reference, nil, text, start, end, step)
			if err != nil {
				t.Fatal(err)
			}
			want, err := q.Exec(t.Context()).Matrix()
			got, failed := tight.Range(t.Context(), administrator, text, start, end, step)
			if err != nil || failed != nil || len(want) == 0 || len(got.GetSeries()) != len(want) {
				t.Fatalf("%s: %d series (%v), want %d (%v)", text, len(got.GetSeries()), failed, len(want), err)
			}
			for i, s := range got.GetSeries() {
				var points []promql.FPoint
				for j, at := range s.GetTimes() {
					points = append(points, promql.FPoint{T: at, F: s.GetValues()[j]})
				}
				if s.GetLabels()["path"] != want[i].Metric.Get("path") || !slices.Equal(points, want[i].Floats) {
					t.Fatalf("%s every %s: got %v, want %v", text, step, s, want[i])
				}
			}

			// With room for all samples, no function is left to the owner.
			undelegated, err := roomy.Range(t.Context(), administrator, text, start, end, step)
			if err != nil || !proto.Equal(got, undelegated) {
				t.Fatalf("%s every %s: %v\n got %v %v\nwant %v %v", text, step, err, got.GetWarnings(), got.GetGaps(), undelegated.GetWarnings(), undelegated.GetGaps())
			}
		}
	}
	t.Run("results are those of PromQL over all samples", agrees)

	t.Run("a lone batch that the owner reads in halves has each series in its group", func(t *testing.T) {
		const text, step = "max by (path) (rate(setpoint[1h] offset 5m))", 7 * time.Minute
		start := end.Add(-20 * time.Hour)
		q, err := plain.NewRangeQuery(t.Context(), reference, nil, text, start, end, step)
		if err != nil {
			t.Fatal(err)
		}
		want, err := q.Exec(t.Context()).Matrix()
		got, failed := site.query.Range(t.Context(), administrator, text, start, end, step)
		if err != nil || failed != nil || len(want) != devices || len(got.GetSeries()) != devices {
			t.Fatalf("%d series (%v), want %d (%v)", len(got.GetSeries()), failed, len(want), err)
		}
		for i, s := range got.GetSeries() {
			if !slices.EqualFunc(s.GetValues(), want[i].Floats, func(v float64, p promql.FPoint) bool { return v == p.F }) {
				t.Errorf("got %v, want %v", s, want[i])
			}
		}
	})

	t.Run("the limit counts what is held at once", func(t *testing.T) {
		_, err := tight.Range(t.Context(), administrator, "setpoint", end.Add(-24*time.Hour), end, 15*time.Second)
		if model.KindOf(err) != model.KindExhausted || !strings.Contains(err.Error(), "20000 samples") || !strings.Contains(err.Error(), "limits.query_samples") {
			t.Errorf("a step for each sample: %v", err)
		}
		const rare = `topk(1, max_over_time(setpoint{path=~".*d3"}[1d]))`
		text := rare + strings.Repeat(" + "+rare, 7)
		if _, err := tight.Range(t.Context(), administrator, text, end.Add(-24*time.Hour), end, 30*time.Second); err != nil {
			t.Errorf("functions with more results than samples: %v", err)
		}
	})

	t.Run("absence is found at the owner", func(t *testing.T) {
		const text = `absent_over_time(setpoint{path=~".*d[012]"}[10m])`
		start, until := end.Add(-25*time.Hour), end.Add(time.Hour)
		got, err := engineOf(hq, 5000).Range(t.Context(), administrator, text, start, until, 5*time.Minute)
		want, _ := roomy.Range(t.Context(), administrator, text, start, until, 5*time.Minute)
		if err != nil || len(got.GetSeries()) != 1 || !proto.Equal(got, want) {
			t.Errorf("%v\n got %v\nwant %v", err, got, want)
		}
	})

	t.Run("the owner sends a part of its samples, with every change of quality", func(t *testing.T) {
		at, grid := model.Address{Path: model.MustPath(paths[0]), Name: "setpoint"}, steps.Grid{Step: 600_000, Phase: 7}
		q := &history.Request{Addresses: []model.Address{at}, From: []int64{1}, Until: end.UnixMilli(), Limit: history.MaxSamples}
		all, err := hq.history.Fetch(t.Context(), administrator, q)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := site.history.Serve(t.Context(), "hq", &linkv1.HistoryRequest{
			Principal: &linkv1.Principal{Person: AdminName, Node: "hq"}, Addresses: []string{"/devices/d0:setpoint"}, From: q.From, Until: q.Until,
			Limit: history.MaxSamples, Revision: 1, Cadence: 1, Steps: &linkv1.QuerySteps{Step: grid.Step, Phase: grid.Phase},
		})
		if err != nil {
			t.Fatal(err)
		}
		sent, err := archive.DecodePoints(model.TypeFloat64, answer.GetSeries()[0].GetData(), history.MaxSamples)
		if err != nil || len(sent) > len(all[0].Points)/10 {
			t.Fatalf("%d of %d samples were sent: %v", len(sent), len(all[0].Points), err)
		}
		for i, p := range all[0].Points[1:] {
			before := all[0].Points[i]
			if both := slices.Contains(sent, p) && slices.Contains(sent, before); p.Code != before.Code && !both {
				t.Errorf("the change from %+v to %+v was not sent", before, p)
			}
		}
	})

	t.Run("a copy gives the same while the owner is down", func(t *testing.T) {
		createFromText(t, hq.Node, "/history/copy", "history-copy", "variables=setpoint", "every=100ms")
		waitComplete(t, hq.Node, "/history/copy", end.Add(time.Hour))
		site.stop()
		waittest.Until(t, "the site is missing", func() bool { return len(queryAt(t, hq.Node, administrator, "setpoint", end).GetMissing()) > 0 })
		for i, path := range paths {
			reference.rest[i] = rawSeries(t, hq.Node, path, end.Add(time.Hour))
		}
		agrees(t)
	})
}

func TestFrequentSamplesAreLeftToTheirOwner(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, end := makeNode(t, "site"), time.Now().Add(-2*time.Hour)
	r := seedtest.Rand(t)
	for i := range 4 {
		path := fmt.Sprint("/devices/d", i)
		createFromText(t, n.Node, path, "simulator", "points=1", "poll_interval=1h")
		importTroubled(t, n.Node, r, path+":setpoint", end, 5*time.Second)
	}

	// At the usual interval, its ranges would have too few samples for that to pay.
	const text = "rate(setpoint[40s])"
	got, err := engineOf(n, 38_000).Range(t.Context(), administrator, text, end.Add(-24*time.Hour), end, 40*time.Second)
	want, _ := n.query.Range(t.Context(), administrator, text, end.Add(-24*time.Hour), end, 40*time.Second)
	if err != nil || len(got.GetSeries()) != 4 || !proto.Equal(got, want) {
		t.Errorf("%v, with %d series and the warnings %v", err, len(got.GetSeries()), got.GetWarnings())
	}
}
