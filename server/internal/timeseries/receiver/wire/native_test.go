package wire

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"banyan/server/internal/timeseries/buckets"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/prompb"
	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"
)

func spans(offsetsAndLengths ...int32) (all []histogram.Span) {
	for pair := range slices.Chunk(offsetsAndLengths, 2) {
		all = append(all, histogram.Span{Offset: pair[0], Length: uint32(pair[1])})
	}
	return all
}

var nativeCases = []struct {
	sent histogram.FloatHistogram
	want string
}{
	{histogram.FloatHistogram{}, "exponential [{+Inf 0}]"},
	{histogram.FloatHistogram{Count: 6, PositiveSpans: spans(1, 2, 2, 1), PositiveBuckets: []float64{1, 2, 3}}, "exponential [{1 0} {2 1} {4 3} {16 3} {32 6} {+Inf 6}]"},
	{histogram.FloatHistogram{Count: 3, ZeroCount: 1, NegativeSpans: spans(2, 1), NegativeBuckets: []float64{2}}, "[{-4 0} {-2 2} {-5e-324 2} {0 3} {+Inf 3}]"},
	{histogram.FloatHistogram{Count: 3, ZeroThreshold: 3, PositiveSpans: spans(1, 2), PositiveBuckets: []float64{1, 2}}, "[{-3 0} {3 1} {4 3} {+Inf 3}]"},
	{histogram.FloatHistogram{Count: 2, Schema: 9, PositiveSpans: spans(511, 2), PositiveBuckets: []float64{1, 1}}, "0} {2 2} {+Inf 2}]"},
	{histogram.FloatHistogram{Count: 0.1, ZeroCount: 0.1, ZeroThreshold: 1, CounterResetHint: histogram.GaugeType}, "exponential-gauge [{-1 0} {1 0.1} {+Inf 0.1}]"},
	{histogram.FloatHistogram{Count: 3, Schema: -53, CustomValues: []float64{1, 5}, PositiveSpans: spans(1, 2), PositiveBuckets: []float64{1, 2}}, "custom [{1 0} {5 1} {+Inf 3}]"},
	{histogram.FloatHistogram{Count: 1, PositiveSpans: spans(math.MaxInt32, 1), PositiveBuckets: []float64{1}}, "e+303 1} {+Inf 1}]"},
	{histogram.FloatHistogram{Count: 1000, Schema: 8, PositiveSpans: spans(1, 1000), PositiveBuckets: slices.Repeat([]float64{1}, 1000)}, "[{1 0} {1.0108892860517005 4}"},
	{histogram.FloatHistogram{Schema: -5}, "not valid"},
	{histogram.FloatHistogram{ZeroCount: 1}, "not valid"},
	{histogram.FloatHistogram{PositiveSpans: spans(0, math.MaxInt32)}, "not valid"},
	{histogram.FloatHistogram{Schema: -53, CustomValues: []float64{5, 1}}, "not valid"},
	{histogram.FloatHistogram{Schema: -53, CustomValues: make([]float64, buckets.Max)}, "more than 330"},
}

func decodeNative(sent ...prompb.Histogram) (*Batch, error) {
	series := prompb.TimeSeries{Labels: []prompb.Label{{Name: "__name__", Value: "x"}}, Histograms: sent}
	encoded, _ := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{series}}).Marshal()
	return DecodeRemoteWrite(snappy.Encode(nil, encoded))
}

func TestNativeHistogramsBecomeSteps(t *testing.T) {
	for i, c := range nativeCases {
		b, err := decodeNative(prompb.FromFloatHistogram(1, &c.sent))
		if err != nil {
			t.Fatal(err)
		}
		got := b.Reason
		for _, p := range b.TakePoints() {
			got = fmt.Sprint(p.Form, " ", p.Steps)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("case %d: got %.200s, want %s", i, got, c.want)
		}
	}
}

func TestSmallHistogramsCannotExpandWithoutBound(t *testing.T) {
	wide := prompb.FromIntHistogram(1, &histogram.Histogram{Count: 300, PositiveSpans: spans(0, 300), PositiveBuckets: append([]int64{1}, make([]int64, 299)...)})
	if _, err := decodeNative(slices.Repeat([]prompb.Histogram{wide}, 2000)...); !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

// FuzzHistograms: whatever is accepted has a bounded number of steps, from which it can be restored.
func FuzzHistograms(f *testing.F) {
	for _, c := range nativeCases {
		encoded, _ := new(prompb.FromFloatHistogram(1, &c.sent)).Marshal()
		f.Add(encoded)
	}
	side := &metrics.ExponentialHistogramDataPoint_Buckets{Offset: -3, BucketCounts: []uint64{1, 0, 2}}
	encoded, _ := proto.Marshal(&metrics.ExponentialHistogramDataPoint{Count: 7, Scale: 2, ZeroCount: 1, ZeroThreshold: 0.1, Positive: side, Negative: side})
	f.Add(encoded)

	f.Fuzz(func(t *testing.T, message []byte) {
		b := &Batch{}
		b.addNative("x", nil, message)
		if p := new(metrics.ExponentialHistogramDataPoint); proto.Unmarshal(message, p) == nil {
			b.addExponential(func(suffix string, v float64, extra ...Label) { b.add("x"+suffix, "", extra, []Sample{{1, v}}) }, p, true)
		}
		for _, p := range b.TakePoints() {
			if p.Ends() {
				continue
			}
			h := p.Steps.Restore(p.Form)
			if h == nil || len(p.Steps) > buckets.Max {
				t.Fatalf("%v cannot be restored", p.Steps)
			}
			if rest := buckets.Increase(h, h); rest.At(math.Inf(1)) != 0 {
				t.Fatalf("%v differs from itself by %v", p.Steps, rest)
			}
		}
	})
}
