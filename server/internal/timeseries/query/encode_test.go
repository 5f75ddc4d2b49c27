package query

import (
	"bytes"
	"encoding/json"
	"math"
	"runtime"
	"testing"
	"time"
	"weak"

	"banyan/internal/needs"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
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
		if err := out.take(&outcome{value: matrix, lacks: &shortfall{}}); err != nil {
			t.Fatal(err)
		}
		var got bytes.Buffer
		out.write(&got)

		if want := `{"status":"success","data":{"resultType":"matrix","result":` + string(result) + "}}\n"; got.String() != want {
			t.Errorf("%d points: got %d bytes, %.500s\nwant %d bytes, %.500s", points, got.Len(), &got, len(want), want)
		}
		if freed := matrix[1].Floats == nil; freed != (points > len(values)) {
			t.Errorf("%d points: freed is %t", points, freed)
		}
		for _, part := range out.encoded {
			if cap(part) > partBytes {
				t.Errorf("%d points: a part has grown to %d bytes", points, cap(part))
			}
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
	prepared, err := New(Config{}).parseQuery(t.Context(), from, question{text: "x + max_over_time(x[1m])", end: time.Unix(2, 0)})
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
