package wire

import (
	"errors"
	"testing"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
)

func TestKnownSeriesDecodeAsNewOnesDo(t *testing.T) {
	known := &Known{}
	encode := func(series ...prompb.TimeSeries) []byte {
		encoded, err := (&prompb.WriteRequest{Timeseries: series}).Marshal()
		if err != nil {
			t.Fatal(err)
		}
		return encoded
	}
	up := []prompb.Label{{Name: "__name__", Value: "up"}}
	plain := encode(prompb.TimeSeries{Labels: up, Samples: []prompb.Sample{{Timestamp: 1, Value: 2}, {Timestamp: 3}}})
	behind := append(append([]byte{}, plain...), "\x0a\x06\x0a\x01a\x12\x01b"...) // a label behind the samples
	behind[1] += 8
	histogram := encode(prompb.TimeSeries{Labels: up, Samples: []prompb.Sample{{Timestamp: 9}}, Histograms: []prompb.Histogram{{}}})
	for _, request := range [][]byte{behind, plain, plain, behind, histogram, encode(prompb.TimeSeries{Labels: up}), writeRequest(t), writeRequest(t)} {
		want, wantErr := DecodeRemoteWrite(snappy.Encode(nil, request))
		got, err := known.DecodeRemoteWrite(snappy.Encode(nil, request), Options{})
		if err = errors.Join(wantErr, err); err != nil {
			t.Fatal(err)
		}
		if describe(got) != describe(want) {
			t.Errorf("got %s, want %s", describe(got), describe(want))
		}
	}
	if len(known.keys) != 2 {
		t.Errorf("it knows %v", known.keys)
	}
}
