package server

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/prompb"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
)

func nativeOf(scale int32, observed ...float64) *histogram.FloatHistogram {
	h := &histogram.FloatHistogram{Schema: scale, Count: float64(len(observed)), ZeroThreshold: 0x1p-128}
	var side buckets.Side
	for _, v := range slices.Sorted(slices.Values(observed)) {
		h.Sum += v
		side.Add(int64(math.Ceil(math.Ldexp(math.Log2(v), int(scale)))), 1)
	}
	h.PositiveSpans, h.PositiveBuckets = side.Spans, side.Counts
	return h
}

func (n *pointsNode) native(name string, second int, h *histogram.FloatHistogram) prompb.TimeSeries {
	return prompb.TimeSeries{Labels: n.float(name, 0, 0).Labels, Histograms: []prompb.Histogram{prompb.FromFloatHistogram(n.at(second), h)}}
}

// sentHistograms gives Prometheus's engine the histograms as they were sent.
type sentHistograms struct {
	storage.SeriesSet
	rest []promql.Series
	at   promql.Series
}

func (s *sentHistograms) At() storage.Series { return promql.NewStorageSeries(s.at) }

func (s *sentHistograms) Next() bool {
	if len(s.rest) == 0 {
		return false
	}
	s.at, s.rest = s.rest[0], s.rest[1:]
	return true
}

func evaluateSent(ctx context.Context, sent []promql.Series, text string, at time.Time) (promql.Vector, error) {
	from := &storage.MockQueryable{MockQuerier: &storage.MockQuerier{SelectMockFunction: func(bool, *storage.SelectHints, ...*labels.Matcher) storage.SeriesSet {
		return &sentHistograms{SeriesSet: storage.EmptySeriesSet(), rest: sent}
	}}}
	q, err := promql.NewEngine(promql.EngineOpts{MaxSamples: 1e6, Timeout: time.Minute}).NewInstantQuery(ctx, from, nil, text, at)
	if err != nil {
		return nil, err
	}
	return q.Exec(ctx).Vector()
}

// TestNativeHistogramsGiveWhatPrometheusDoes: the instances have different buckets, which keep appearing.
// One lowers its scale, and one restarts with a higher count than before.
func TestNativeHistogramsGiveWhatPrometheusDoes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, random := startPointsNode(t, ""), rand.New(rand.NewPCG(1, 2))
	sent, observed := make([]promql.Series, 3), make([][]float64, 3)
	for step := range 12 {
		var request []prompb.TimeSeries
		for i, scale := range []int32{3, 4 - int32(step/4), 2} {
			count := 20
			if i == 2 && step == 6 {
				observed[i], count = nil, 200
			}
			for range count {
				observed[i] = append(observed[i], math.Exp2(float64(i*2)+float64(step*(i-1))/3+random.Float64()*2))
			}
			sent[i].Metric = labels.FromStrings("__name__", "x", "instance", fmt.Sprint(i))
			sent[i].Histograms = append(sent[i].Histograms, promql.HPoint{T: n.at(step * 10), H: nativeOf(scale, observed[i]...)})
			request = append(request, n.native(sent[i].Metric.String(), step*10, nativeOf(scale, observed[i]...)))
		}
		n.write("204", request...)
		if step == 7 {
			n.restart()
			n.write("204", request...)
		}
	}

	compare := func(text, original string, factor float64) {
		t.Helper()
		got, err := n.query.Range(t.Context(), administrator, text, time.UnixMilli(n.at(15)), time.UnixMilli(n.at(115)), 10*time.Second)
		if err != nil || got.GetIncomplete() || len(got.GetSeries()) != 1 {
			t.Fatalf("%s: %v, %v", text, got, err)
		}
		for i := range 11 {
			want, err := evaluateSent(t.Context(), sent, original, time.UnixMilli(n.at(15+i*10)))
			if err != nil {
				t.Fatal(err)
			}
			v := got.GetSeries()[0].GetValues()[i]
			if near := max(v/want[0].F, want[0].F/v) <= factor; !near {
				t.Errorf("%s at step %d: got %v, want %v", text, i, v, want[0].F)
			}
		}
	}
	const exact, oneBucket, extrapolated = 1 + 1e-12, 1.19, 1.1
	for _, prometheusNames := range []bool{false, true} {
		(&linkedNode{Node: n.Node, t: t}).set("/system", "prometheus_names", model.Bool(prometheusNames))
		for _, q := range []string{"0.1", "0.5", "0.9", "0.99"} {
			native := "histogram_quantile(" + q + ", sum(rate(x[40s])))"
			compare(native, native, exact)
			compare("histogram_quantile("+q+", sum by (le) (rate(x_bucket[40s])))", native, oneBucket)
			compare("histogram_quantile("+q+", sum by (le) (x_bucket))", "histogram_quantile("+q+", sum(x))", oneBucket)
		}
		for _, text := range []string{"histogram_count(sum(rate(x[40s])))", "sum(histogram_sum(increase(x[40s])))", "count(x)"} {
			compare(text, text, exact)
		}
		compare("sum(increase(x_count[2m]))", "histogram_count(sum(increase(x[2m])))", extrapolated) // no window begins within the reset
		compare("sum(x_count)", "histogram_count(sum(x))", exact)
		compare("sum(x_sum)", "histogram_sum(sum(x))", exact)
		compare(`sum(x_bucket{le="8.0"}) / sum(x_count)`, "histogram_fraction(0, 8, sum(x))", exact)
	}

	if _, err := n.query.Instant(t.Context(), administrator, "x", time.UnixMilli(n.at(50))); !strings.Contains(fmt.Sprint(err), "wrap it in histogram_quantile") {
		t.Errorf("a histogram as a number: %v", err)
	}
	if _, body := n.post("/prometheus/api/v1/query?query=x[1m]", n.token, ""); !strings.Contains(string(body), `"histograms":[[`) {
		t.Errorf("got %s", body)
	}
}

func TestNativeHistogramsBesideOtherSeries(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startPointsNode(t, "")
	for second := range 3 { // the first time, the classic form is not known yet
		n.write("204", n.native("both", second, nativeOf(0, 2, 4)),
			n.float(`both_bucket{le="4"}`, second, 2), n.float(`both_bucket{le="+Inf"}`, second, 2), n.float("both_count", second, 2), n.float("both_sum", second, 6))
		n.expect("sum by (le) (both_bucket)", second, "[2] [2]")
		n.expect("both_count", second, "[2]")
		n.expect("histogram_quantile(0, both) + histogram_sum(both)", second, "[7]")
	}
	n.expect(`both_bucket{banyan_histogram!=""}`, 2, "")
	n.write("204", n.native(`both{instance="new"}`, 2, nativeOf(3, 1, 100)))
	n.expect("sum by (le) (both_bucket)", 2, "[4] [3]")

	// A histogram is ended by a marker of either type.
	const a, b = `x{instance="a"}`, `x{instance="b"}`
	n.write("204", n.native(a, 1, nativeOf(0, 2)), n.native(b, 1, nativeOf(0, 2)))
	n.restart()
	n.write("204", n.float(a, 3, staleValue), n.native(b, 3, &histogram.FloatHistogram{Sum: staleValue}))
	n.expect("histogram_count(x)", 4, "bad bad")
	n.write("204", n.float(`up{instance="a"}`, 3, staleValue), n.float(`up{instance="b"}`, 3, staleValue))
	n.expect(`{__name__=~"x.*"}`, 4, "")
	n.write("204", n.native(a, 2, nativeOf(0, 2, 64))) // late
	n.expect("histogram_quantile(1, x)", 2, "[64] [2]")

	// Without room for all of its buckets, none is stored, and queries say so.
	n.write("204", n.native("wide", 5, nativeOf(0, 1)))
	active, _ := n.Tree().Read(model.Address{Path: model.MustPath("/metrics/default"), Name: "active"})
	(&linkedNode{Node: n.Node, t: t}).set("/metrics/default", "max_series", model.Int64(active.Sample.Value.Int64()+3))
	n.write("raise its max_series", n.native("wide", 6, nativeOf(0, 1, 8, 64)))
	n.expect("wide_count", 6, "[3]")
	n.expect("histogram_count(wide)", 6, "[1] source-limit")
}

func TestAlertOnNativeHistogramResolves(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startPointsNode(t, `groups:
- name: latency
  rules:
  - {alert: Native, expr: 'histogram_quantile(0.9, sum(rate(x[90s]))) > 10'}
  - {alert: Classic, expr: 'histogram_quantile(0.9, sum by (le) (rate(x_bucket[90s]))) > 10'}
`)
	const firing = "Classic firing, Native firing"
	for minute, h := range []*histogram.FloatHistogram{nativeOf(3), nativeOf(3, 50), nativeOf(3, 50), nativeOf(3, 50, 90), nativeOf(2, 1)} {
		n.write("204", n.native("x", 60*(minute+1), h))
		if got, want := states(n.step(nil)), []string{"", firing}[minute%2]; got != want {
			t.Errorf("minute %d: got %s, want %s", minute, got, want)
		}
	}
}

// A node of release 0.4.0 selects by the names and labels of contexts, and a remote store by NodeLabels.
func TestNativeBucketsLookClassicOnlyInQueries(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startPointsNode(t, "")
	n.write("204", n.native("x", 1, nativeOf(0, 2, 4)))
	contexts, _ := n.Tree().Snapshot(model.MustPath("/metrics/default"))
	n.write("204", n.float(`x_bucket{instance="classic",le="+Inf"}`, 1, 5))

	for _, prometheusNames := range []bool{false, true} {
		(&linkedNode{Node: n.Node, t: t}).set("/system", "prometheus_names", model.Bool(prometheusNames))
		n.expect(`sum(x_bucket{le="+Inf"})`, 1, "[7]")
		n.expect(`sum({__name__=~".+_bucket",le="+Inf"})`, 1, "[7]")
		n.expect(`x_bucket{banyan_histogram!="",le="2"}`, 1, "[1]")

		found := 0
		for _, c := range contexts {
			if history.SeriesLabels(&c)[buckets.Label] == "" {
				continue
			}
			found++
			v := &c.Schema.Variables[0]
			seen := fmt.Sprintln(v.Name, history.MetricName(c.Schema), labels.FromMap(history.SeriesLabels(&c)), n.query.NodeLabels()(&c, v))
			if strings.Contains(seen, "bucket") || strings.Contains(seen, "le=") {
				t.Errorf("a classic query may select %s", seen)
			}
		}
		if found == 0 {
			t.Error("no bucket was stored")
		}
	}
}
