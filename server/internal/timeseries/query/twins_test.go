package query

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
)

func TestJoinedSeriesIsInOrderAndEndsOnce(t *testing.T) {
	s := series{runs: []run{{from: 2, until: 3, count: 2, first: 2, last: 3}}, floats: []promql.FPoint{{T: 5, F: 5}, {T: 7, F: staleMarker}}}
	s.absorb(&series{floats: []promql.FPoint{{T: 1, F: 1}, {T: 4, F: 4}, {T: 5, F: staleMarker}, {T: 6, F: staleMarker}}})
	var got []float64
	for it := s.Iterator(nil); it.Next() == chunkenc.ValFloat; {
		_, v := it.At()
		got = append(got, v)
	}
	if fmt.Sprint(got) != "[1 2 3 4 5 NaN]" {
		t.Error(got)
	}
}
