package main

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"banyan/internal/testing/needs"

	"github.com/prometheus/prometheus/prompb"
)

// A chunk is written four times: for the head, and in blocks of 2, 6 and 18 hours. Random values take
// about 7 bytes each.
func TestReplayCountsEveryLevelOfCompaction(t *testing.T) {
	needs.Time(t)
	needs.Program(t, "prometheus")

	series := make([]scrapedSeries, 100)
	for i := range series {
		series[i].labels = []prompb.Label{{Name: "__name__", Value: fmt.Sprint("noise_", i)}}
		series[i].jitter = []int64{0}
		for range 60 {
			series[i].values = append(series[i].values, rand.Float64())
		}
	}
	daily, err := compactionWrites(t.Context(), t.TempDir(), series, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if each := daily / float64(len(series)*8640); each < 26 || each > 36 {
		t.Errorf("%.1f bytes for each sample", each)
	}
}
