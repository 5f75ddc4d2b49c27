package wire

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

func describe(b *Batch) string {
	var lines []string
	for _, p := range b.TakePoints() {
		lines = append(lines, fmt.Sprint("point ", p.Total.Key.Name(), " ", p.Value()))
	}
	for _, s := range b.Series {
		name, labels := s.Key.Split()
		lines = append(lines, strings.TrimSpace(fmt.Sprintln(name, labels, s.Samples, s.Unit)))
	}
	return strings.Join(append(lines, fmt.Sprint(b.Rejected, " rejected: ", b.Reason)), "\n")
}

func writeRequest(t testing.TB) []byte {
	one := []prompb.Sample{{Timestamp: 5, Value: 1}}
	encoded, err := (&prompb.WriteRequest{Metadata: []prompb.MetricMetadata{{Help: "ignored"}}, Timeseries: []prompb.TimeSeries{
		{
			Labels:  []prompb.Label{{Name: "path", Value: "/größe"}, {Name: "__name__", Value: "job:up"}, {Name: "empty"}, {Name: "a.b", Value: "c"}},
			Samples: []prompb.Sample{{Timestamp: 1, Value: 0.5}, {Timestamp: 2}},
		},
		{Samples: one},
		{Labels: []prompb.Label{{Name: "__name__", Value: "x"}, {Name: "a", Value: "b\xffc\xffd"}}, Samples: one},
		{Labels: []prompb.Label{{Name: "__name__", Value: "x"}, {Name: "a", Value: strings.Repeat("b", maxLabelBytes)}}, Samples: one},
		{Labels: []prompb.Label{{Name: "__name__", Value: "x"}}, Histograms: []prompb.Histogram{{}}},
	}}).Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestRemoteWrite(t *testing.T) {
	const want = "point x_count 0\njob:up map[a_b:c path:/größe] [{1 0.5} {2 0}]\n3 rejected: a metric needs a name of at most 200 bytes"
	request := writeRequest(t)
	if b, err := DecodeRemoteWrite(snappy.Encode(nil, request)); err != nil || describe(b) != want {
		t.Errorf("got %+v, %v", b, err)
	}
	if _, err := DecodeRemoteWrite(snappy.Encode(nil, request[:len(request)-1])); !errors.Is(err, errMalformed) {
		t.Errorf("a truncated request: %v", err)
	}
	if _, err := DecodeRemoteWrite(snappy.Encode(nil, make([]byte, MaxBytes+1))); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a large request: %v", err)
	}
}

const otlpJSON = `{"resourceMetrics": [{"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "pump"}}]}, "scopeMetrics": [{"metrics": [
	{"name": "flow.rate", "unit": "l/s", "gauge": {"dataPoints": [{"timeUnixNano": "7000000", "asDouble": 2.5, "attributes": [{"key": "line", "value": {"intValue": "3"}}],
		"exemplars": [{"traceId": "5b8efff798038103d269b633813fc60c", "spanId": "eee19b7ec3c1b174"}]}]}},
	{"name": "starts", "sum": {"aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [{"timeUnixNano": 7000000, "asInt": "4"}]}},
	{"name": "stops", "sum": {"aggregationTemporality": 1, "dataPoints": [{"asInt": "4"}]}},
	{"name": "wait", "histogram": {"aggregationTemporality": 2, "dataPoints": [
		{"timeUnixNano": "7000000", "count": "6", "sum": 9, "explicitBounds": [0.5, 2], "bucketCounts": ["1", "2", "3"]}]}}]}]}]}`

func TestOTLP(t *testing.T) {
	const want = `point stops 4
flow_rate map[job:pump line:3 service_name:pump] [{7 2.5}] l/s
starts_total map[job:pump service_name:pump] [{7 4}]
wait_bucket map[job:pump le:0.5 service_name:pump] [{7 1}]
wait_bucket map[job:pump le:2 service_name:pump] [{7 3}]
wait_bucket map[job:pump le:+Inf service_name:pump] [{7 6}]
wait_count map[job:pump service_name:pump] [{7 6}]
wait_sum map[job:pump service_name:pump] [{7 9}]
0 rejected: `
	var request metrics.MetricsData
	if err := protojson.Unmarshal([]byte(otlpJSON), &request); err != nil {
		t.Fatal(err)
	}
	encoded, _ := proto.Marshal(&request)
	for isJSON, body := range map[bool][]byte{true: []byte(otlpJSON), false: encoded} {
		if b, err := DecodeOTLP(body, isJSON); err != nil {
			t.Error(err)
		} else if got := describe(b); got != want {
			t.Errorf("JSON %v: got\n%s", isJSON, got)
		}
	}
	if _, err := DecodeOTLP(bytes.Repeat([]byte{1<<3 | 2, 0}, maxMessages+1), false); !errors.Is(err, ErrTooLarge) {
		t.Errorf("many empty messages: %v", err)
	}
}

// FuzzDecode: the key of an accepted series survives being stored as a name and labels.
func FuzzDecode(f *testing.F) {
	f.Add(writeRequest(f))
	f.Add([]byte(otlpJSON))
	f.Fuzz(func(t *testing.T, body []byte) {
		check := func(b *Batch, err error) {
			for i := 0; err == nil && i < len(b.Series); i++ {
				name, set := b.Series[i].Key.Split()
				var labels []Label
				for name, value := range set {
					labels = append(labels, Label{name, value})
				}
				if again, err := ExactKeyOf(name, labels); again != b.Series[i].Key {
					t.Fatalf("%q became %q: %v", b.Series[i].Key, again, err)
				}
			}
		}
		check(DecodeRemoteWrite(snappy.Encode(nil, body)))
		check(DecodeOTLP(body, false))
		check(DecodeOTLP(body, true))
		check(DecodeOTLPAs(body, false, Options{Standard: true}))
		check(DecodeOTLPAs(body, true, Options{Standard: true}))
	})
}
