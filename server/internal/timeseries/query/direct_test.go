package query

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/seedtest"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
)

// sole is a storage of one series.
type sole struct {
	querier
	floats []promql.FPoint
}

func (s sole) Querier(int64, int64) (storage.Querier, error) { return s, nil }

func (s sole) Select(context.Context, bool, *storage.SelectHints, ...*labels.Matcher) storage.SeriesSet {
	return &seriesSet{rest: []*series{{floats: s.floats}}}
}

// runByEngine returns the engine's results, and what would evaluate the question without it.
func runByEngine(t *testing.T, e *Engine, q queryRequest, floats []promql.FPoint) ([]promql.FPoint, *direct) {
	t.Helper()
	prepared, err := e.parseQuery(t.Context(), sole{floats: floats}, q)
	if err != nil {
		t.Fatal(err)
	}
	d := directOf(prepared)
	matrix, err := prepared.Exec(t.Context()).Matrix()
	if err != nil {
		t.Fatal(err)
	}
	if len(matrix) == 0 {
		return nil, d
	}
	return matrix[0].Floats, d
}

func TestDirectEvaluationGivesTheBitsOfTheEngine(t *testing.T) {
	t.Parallel()
	e, r := New(Config{}), seedtest.Rand(t)
	forms := []string{"x%.0s%s"}
	for _, name := range perSeriesFunctions {
		if slices.Equal(parser.Functions[name].ArgTypes, []parser.ValueType{parser.ValueTypeMatrix}) {
			forms = append(forms, name+"(x[%s]%s)")
		}
	}
	same := func(a, b promql.FPoint) bool { return a.T == b.T && math.Float64bits(a.F) == math.Float64bits(b.F) }

	compared := 0
	for range 30 {
		var floats []promql.FPoint
		for _, p := range troubledPoints(r) {
			number := math.Float64frombits(p.Bits) / 7
			if !p.Good() {
				number = []float64{staleMarker, staleMarker, math.NaN(), math.Inf(1)}[r.IntN(4)]
			}
			floats = append(floats, promql.FPoint{T: p.Time - p.Time%100, F: number}) // so that some are at the edges of windows
		}
		floats = slices.CompactFunc(floats, func(a, b promql.FPoint) bool { return a.T == b.T })

		for _, form := range forms {
			offset := []string{"", " offset 7s", " offset -13s"}[r.IntN(3)]
			q := queryRequest{text: fmt.Sprintf(form, fmt.Sprint(1+r.IntN(40), "s"), offset), step: time.Duration(1+r.IntN(300)) * 100 * time.Millisecond}
			q.start = time.UnixMilli(floats[0].T).Add(time.Duration(r.IntN(600)-100) * time.Second)
			q.end = q.start.Add(time.Duration(r.IntN(200)) * q.step)

			want, d := runByEngine(t, e, q, floats)
			if d == nil {
				t.Fatalf("%s is left to the engine", q.text)
			}
			got, err := d.evaluate(t.Context(), nil, slices.Clone(floats))
			if err != nil || !slices.EqualFunc(got, want, same) {
				t.Fatalf("%+v gives %v (%v), want %v", q, got, err, want)
			}
			compared += len(want)
		}
	}
	if compared < 10_000 {
		t.Errorf("only %d values were compared", compared)
	}
}

func TestOtherExpressionsAreLeftToTheEngine(t *testing.T) {
	t.Parallel()
	e := New(Config{})
	for text := range strings.SplitSeq("x @ 5;rate(x[1m] @ end());timestamp(x);abs(x);-x;x * 2;rate(x[5m:]);quantile_over_time(0.5, x[1m]);absent_over_time(x[1m])", ";") {
		if _, d := runByEngine(t, e, queryRequest{text: text, start: time.Unix(1, 0), end: time.Unix(9, 0), step: time.Second}, nil); d != nil {
			t.Errorf("%s is evaluated directly", text)
		}
	}
}

func TestDirectEvaluationEndsWithinASeries(t *testing.T) {
	t.Parallel()
	floats := make([]promql.FPoint, samplesPerCheck/100)
	for i := range floats {
		floats[i].T = int64(i + 1)
	}
	_, d := runByEngine(t, New(Config{}), queryRequest{text: "max_over_time(x[1h])", start: time.Unix(100, 0), end: time.Unix(300, 0), step: time.Second}, nil)

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := d.evaluate(ctx, nil, floats); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
