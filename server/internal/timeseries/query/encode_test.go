package query

import (
	"bytes"
	"encoding/json"
	"math"
	"runtime"
	"testing"
	"time"
	"weak"

	"banyan/internal/testing/needs"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
)

func TestMatrixIsEncodedAsPrometheusDoes(t *testing.T) {
	needs.Time(t)
	values := []float64{0, math.Copysign(0, -1), 7, -0.1, 1e21, 1e-9, math.NaN(), math.Inf(-1), 1 << 53, -math.SmallestNonzeroFloat64}
	for _, points := range []int{len(values), 200_000} {
		matrix := promql.Matrix{{Metric: labels.FromStrings("a", `"<é>`)}, {}}
		for i := range points {
			matrix[i%2].Floats = append(matrix[i%2].Floats, promql.FPoint{T: 1_700_000_000_000 + int64(i)*250, F: values[i%len(values)]})
		}
		result, _ := json.Marshal(matrix)

		out := &envelope{Status: "success"}
		out.setResult(&queryResult{value: matrix, shortfall: &shortfall{}, close: func() {}})
		var got parts
		out.write(&got)

		if want := `{"status":"success","data":{"resultType":"matrix","result":` + string(result) + "}}\n"; got.String() != want {
			t.Errorf("%d points: got %d bytes, %.500s\nwant %d bytes, %.500s", points, got.Len(), &got.Buffer, len(want), want)
		}
		if freed := matrix[1].Floats == nil; freed != (points > len(values)) {
			t.Errorf("%d points: freed is %t", points, freed)
		}
		if got.largest > partBytes {
			t.Errorf("%d points: a part has grown to %d bytes", points, got.largest)
		}
	}
}

// parts notes the largest write.
type parts struct {
	bytes.Buffer
	largest int
}

func (p *parts) Write(b []byte) (int, error) {
	p.largest = max(p.largest, len(b))
	return p.Buffer.Write(b)
}

func TestOtherResultsAreEncodedAsPrometheusDoes(t *testing.T) {
	metric, h := labels.FromStrings("a", "<b>"), &histogram.FloatHistogram{Count: 2, Sum: 3, ZeroCount: 2}
	for _, value := range []parser.Value{
		promql.Scalar{T: 1500, V: 7},
		promql.String{T: 1500, V: "text"},
		promql.Vector{},
		promql.Vector{{Metric: metric, T: 1500, F: 7}, {T: 1500, H: h}},
		promql.Matrix{{Metric: metric, Floats: []promql.FPoint{{T: 1, F: 2}}}, {Histograms: []promql.HPoint{{T: 1, H: h}}}},
	} {
		result, _ := json.Marshal(value)
		out := &envelope{Status: "success"}
		out.setResult(&queryResult{value: value, shortfall: &shortfall{}, close: func() {}})
		var got bytes.Buffer
		out.write(&got)

		want := `{"status":"success","data":{"resultType":"` + string(value.Type()) + `","result":` + string(result) + "}}\n"
		if got.String() != want {
			t.Errorf("got %s, want %s", &got, want)
		}
	}
}

func TestEvaluatedQueryDropsTheSamplesThatItRead(t *testing.T) {
	read := &series{metric: labels.FromStrings("a", "b"), floats: []promql.FPoint{{T: 1000, F: 7}}}
	gone := weak.Make(read)
	from := &storage.MockQueryable{MockQuerier: &storage.MockQuerier{
		SelectMockFunction: func(bool, *storage.SelectHints, ...*labels.Matcher) storage.SeriesSet {
			return &seriesSet{rest: []*series{read}}
		},
	}}
	prepared, err := New(Config{}).parseQuery(t.Context(), from, queryRequest{text: "x + max_over_time(x[1m])", end: time.Unix(2, 0)})
	if err != nil {
		t.Fatal(err)
	}
	defer prepared.Close()
	result := prepared.Exec(t.Context())
	read = nil

	dropSamples(prepared)
	runtime.GC()
	if vector, err := result.Vector(); err != nil || len(vector) != 1 || vector[0].F != 14 || gone.Value() != nil {
		t.Errorf("got %v (%v); the samples are still held: %t", vector, err, gone.Value() != nil)
	}
}
