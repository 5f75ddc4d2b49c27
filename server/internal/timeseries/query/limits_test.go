package query

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
)

// fixed is a storage whose one series depends on the window that is read.
type fixed struct {
	querier
	read func(window) storage.Series
}

func (f *fixed) Querier(int64, int64) (storage.Querier, error) { return f, nil }

func (f *fixed) Select(_ context.Context, _ bool, hints *storage.SelectHints, _ ...*labels.Matcher) storage.SeriesSet {
	return &oneSeries{series: f.read(windowOf(hints))}
}

type oneSeries struct {
	seriesSet
	series storage.Series
	done   bool
}

func (s *oneSeries) Next() bool {
	more := !s.done
	s.done = true
	return more
}

func (s *oneSeries) At() storage.Series { return s.series }

func TestCostlyQueriesAreRefusedBeforeTheyRun(t *testing.T) {
	e, now := New(Config{}), time.Now()
	nested := strings.Repeat("sum_over_time(", 4) + "vector(1)" + strings.Repeat("[1d:1s])", 4)
	for _, test := range []struct {
		queryRequest
		refused bool
	}{
		{queryRequest{text: nested, end: now}, true},
		{queryRequest{text: "max_over_time(avg_over_time(x[5d:1s])[5d:1s])", end: now}, true},
		{queryRequest{text: "sum_over_time(x[30d:5s])", start: now.Add(-time.Hour), end: now, step: time.Second}, false},
		{queryRequest{text: "max_over_time(avg_over_time(x[1h:1m])[1y:1h])", end: now}, false},
	} {
		_, err := e.parseQuery(t.Context(), &source{}, test.queryRequest)
		if refused := err != nil && strings.Contains(err.Error(), "too costly"); refused != test.refused || err != nil && !refused {
			t.Errorf("%s: %v", test.text, err)
		}
	}
}

// tripwire cancels a query when the engine has read some samples of a series, and counts them all.
type tripwire struct {
	*series
	inner  chunkenc.Iterator
	cancel func()
	read   int
}

type tripped struct {
	chunkenc.Iterator
	wire *tripwire
}

func (w *tripwire) Iterator(chunkenc.Iterator) chunkenc.Iterator { return tripped{w.inner, w} }

func (it tripped) Next() chunkenc.ValueType {
	it.wire.read++
	if it.wire.read == 100 {
		it.wire.cancel()
	}
	return it.Iterator.Next()
}

func TestCancellationEndsTheEvaluationOfOneSeries(t *testing.T) {
	const samples = 10_000
	s := &series{}
	for i := range int64(samples) {
		s.floats = append(s.floats, promql.FPoint{T: (i + 1) * 1000})
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	wire := &tripwire{series: s, inner: s.Iterator(nil), cancel: cancel}
	q := queryRequest{text: "sum_over_time(x[1d])", start: time.Unix(1, 0), end: time.Unix(samples, 0), step: time.Second}
	prepared, err := New(Config{}).parseQuery(ctx, &fixed{read: func(window) storage.Series { return wire }}, q)
	if err != nil {
		t.Fatal(err)
	}
	if result := prepared.Exec(ctx); result.Err == nil || wire.read > 200 {
		t.Errorf("it read %d samples, and ended with %v", wire.read, result.Err)
	}
}

func TestRulesHavePlacesThatUsersAndTenantsCannotTake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := New(Config{})
		for _, c := range []class{forUser, forTenantRule, forConsumer, forRule} {
			ctx, cancel := context.WithTimeout(context.WithValue(t.Context(), classKey{}, c), time.Minute)
			for range cap(e.slots[c]) {
				if _, err := e.admit(ctx); err != nil {
					t.Fatalf("class %d: %v", c, err)
				}
			}
			if _, err := e.admit(ctx); model.KindOf(err) != model.KindTimeout {
				t.Errorf("class %d has no limit: %v", c, err)
			}
			cancel()
		}
	})
}
