package server

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
	"github.com/prometheus/prometheus/promql/parser"
)

var staleValue = math.Float64frombits(value.StaleNaN)

// pointsNode is a node with a receiver and a clock that stands still. Times are seconds since its start.
type pointsNode struct {
	*ruleNode
	zero int64
}

func startPointsNode(t *testing.T, rules string) *pointsNode {
	t.Helper()
	n := startRuleNode(t, rules)
	return &pointsNode{n, n.clock.Load()}
}

func (n *pointsNode) at(second int) int64 { return n.zero + int64(second)*1000 }

func (n *pointsNode) restart() {
	n.t.Helper()
	if err := n.stop(); err != nil {
		n.t.Fatal(err)
	}
	n.running = runNodeWith(n.t, n.dir, n.password, n.configure)
}

func (n *pointsNode) push(path, media string, body []byte, want string) {
	n.t.Helper()
	request, _ := http.NewRequestWithContext(n.t.Context(), http.MethodPost, n.url()+path, bytes.NewReader(body))
	request.Header = http.Header{"Content-Type": {media}, "Authorization": {"Bearer " + n.token}}
	response, err := n.client.Do(request)
	if err != nil {
		n.t.Fatal(err)
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	if got := fmt.Sprint(response.StatusCode, " ", string(answer)); !strings.Contains(got, want) {
		n.t.Fatalf("got %s, want %s", got, want)
	}
}

func (n *pointsNode) write(want string, series ...prompb.TimeSeries) {
	n.t.Helper()
	encoded, _ := (&prompb.WriteRequest{Timeseries: series}).Marshal()
	n.push("/prometheus/api/v1/write", "application/x-protobuf", snappy.Encode(nil, encoded), want)
}

func (n *pointsNode) float(name string, second int, v float64) prompb.TimeSeries {
	of, _ := parser.NewParser(parser.Options{}).ParseMetric(name)
	return prompb.TimeSeries{Labels: prompb.FromLabels(of, nil), Samples: []prompb.Sample{{Timestamp: n.at(second), Value: v}}}
}

// delta sends a point of a metric that is named like its type.
func (n *pointsNode) delta(typ string, start, end int, fields, want string) {
	n.t.Helper()
	n.push("/v1/metrics", "application/json", fmt.Appendf(nil, `{"resourceMetrics": [{
		"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]},
		"scopeMetrics": [{"metrics": [{"name": "my.%.3s", "unit": "s", %[1]q: {"aggregationTemporality": 1, "isMonotonic": true,
		"dataPoints": [{"startTimeUnixNano": "%d000000", "timeUnixNano": "%d000000", %s}]}}]}]}]}`, typ, n.at(start), n.at(end), fields), want)
}

// expect compares the values of a query, followed by the reasons of its gaps.
func (n *pointsNode) expect(text string, second int, want string) {
	n.t.Helper()
	answer, err := n.query.Instant(n.t.Context(), administrator, text, time.UnixMilli(n.at(second)))
	var got []string
	for _, s := range answer.GetSeries() {
		got = append(got, fmt.Sprintf("%.6g", s.GetValues()))
	}
	for _, g := range answer.GetGaps() {
		got = append(got, g.GetReason())
	}
	if err != nil || strings.Join(got, " ") != want {
		n.t.Errorf("%s at %d s: got %s, %v; want %s", text, second, got, err, want)
	}
}

func TestDeltasAreStoredAsTotals(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startPointsNode(t, "")
	const ok = "200 {}"
	export := func(start int, exponential string) {
		t.Helper()
		n.delta("sum", start, start+10, `"asInt": 3`, ok)
		n.delta("histogram", start, start+10, `"count": 3, "sum": 5, "explicitBounds": [1], "bucketCounts": [1, 2]`, ok)
		n.delta("exponentialHistogram", start, start+10, `"count": 1, "sum": 2, `+exponential, ok)
	}
	for range 2 { // the second time, all are repeats
		export(0, `"scale": 20, "positive": {"offset": 1048575, "bucketCounts": [1]}`)
		export(10, `"scale": 0, "positive": {"offset": 3, "bucketCounts": [1]}`)
		n.restart()
	}
	export(20, `"zeroCount": 1`)
	n.expect("my_sum_seconds_total", 31, "[9]")
	n.expect("my_his_seconds_bucket", 31, "[9] [3]")
	n.expect("my_his_seconds_sum", 31, "[15]")
	n.expect("histogram_sum(my_exp_seconds)", 31, "[6]")
	n.expect(`histogram_quantile(1, {"my.exp"})`, 31, "[16]")
	n.expect("histogram_quantile(0.5, my_exp_seconds_bucket)", 31, "[1.5]")
	n.expect("histogram_count(my_exp_seconds) / my_sum_seconds_total", 31, "[0.333333]")

	// Other bounds begin anew, and the idle series go on.
	n.delta("histogram", 30, 400, `"count": 3, "sum": 5, "explicitBounds": [2], "bucketCounts": [2, 1]`, ok)
	n.expect("my_his_seconds_bucket", 400, "[3] [2]")
	n.expect("histogram_count(my_exp_seconds)", 400, "[3]")

	for _, typ := range []string{"sum", "histogram", "exponentialHistogram"} {
		n.delta(typ, 400, 410, `"flags": 1`, ok)
	}
	n.expect(`{__name__=~"my.*"}`, 411, "")
	n.delta("sum", 420, 430, `"asInt": 3`, ok)
	n.expect("my_sum_seconds_total[15s]", 430, "[9 12]")
}

// TestEndedTargetWithdrawsItsAlerts: a is removed, b is down and then removed, c is down, and d is silent.
func TestEndedTargetWithdrawsItsAlerts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startPointsNode(t, `groups:
- name: pods
  rules:
  - {record: "room:heap", expr: max by (room) (heap)}
  - {alert: Heap, expr: heap > 5}
  - {alert: Via, expr: 'room:heap{room="a"} > 5'}
  - {alert: Down, expr: up == 0}
`)
	input := map[string]string{}
	for room, values := range map[string][2]string{
		"a": {"9 stale _ _ _ _ _", "1 stale _ _ _ _ _"},
		"b": {"9 stale _ _ _ _ _", "1 0 0 stale _ _ _"},
		"c": {"9 stale _ _ _ _ _", "1 0 0 0 0 0 0"},
		"d": {"9 _ _ _ _ _ _", "1 _ _ _ _ _ _"},
	} {
		input[fmt.Sprintf(`heap{instance="pod",room=%q}`, room)] = values[0]
		input[fmt.Sprintf(`up{instance="pod",room=%q}`, room)] = values[1]
	}

	for minute := range 7 {
		want := map[int]string{
			0: "Heap a firing, Heap b firing, Heap c firing, Heap d firing, Via a firing",
			2: "Down b firing, Down c firing, Heap b unknown, Heap c unknown, Heap d firing",
			6: "Down c firing, Heap c unknown, Heap d unknown",
		}[minute]
		if got := states(n.step(input)); want != "" && got != want {
			t.Fatalf("minute %d: got %s, want %s", minute, got, want)
		}
		if minute == 2 {
			n.restart()
		}
	}
	n.expect(`heap{room="a"}`, 120, "")
	n.expect(`heap{room="a"}[10m]`, 400, "[9]")
	n.expect(`heap{room="b"}[10m]`, 400, "[9] bad")
	n.expect(`heap{room="b"}`, 250, "")
	n.expect(`heap{room="c"}`, 250, "bad")
}

func TestIdleDeltasContinueAfterARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startPointsNode(t, "")
	const ok = "200 {}"
	export := func(start int) {
		n.delta("sum", start, start+10, `"asInt": 3`, ok)
		n.delta("histogram", start, start+10, `"count": 3, "sum": 5, "explicitBounds": [1], "bucketCounts": [1, 2]`, ok)
		n.delta("exponentialHistogram", start, start+10, `"count": 1, "sum": 2, "positive": {"bucketCounts": [1]}`, ok)
	}
	cumulative := func(second int) {
		n.push("/v1/metrics", "application/json", fmt.Appendf(nil, `{"resourceMetrics": [{"resource": {%s}, "scopeMetrics": [{"metrics": [{"name": "my.sum", "unit": "s",
			"sum": {"aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [{"timeUnixNano": "%d000000", "asInt": 1}]}}]}]}]}`,
			otlpAttributes("service.name=shop"), n.at(second)), ok)
	}

	cumulative(0)
	export(0)
	n.restart()
	n.delta("gauge", 0, 200, `"asInt": 1`, ok)
	n.expect("my_sum_seconds_total", 400, "[4]")
	n.expect("my_his_seconds_bucket", 400, "[3] [1]")
	n.expect("histogram_sum(my_exp_seconds) + my_his_seconds_sum", 400, "[7]")

	export(200)
	n.expect("my_sum_seconds_total", 211, "[7]")
	n.expect("my_his_seconds_bucket", 211, "[6] [2]")
	n.expect("histogram_count(my_exp_seconds)", 211, "[2]")

	// A series that has become cumulative is not repeated.
	cumulative(220)
	n.restart()
	n.delta("gauge", 0, 230, `"asInt": 1`, ok)
	n.expect("count_over_time(my_sum_seconds_total[15s])", 231, "[1]")
	n.expect("count_over_time(my_his_seconds_sum[15s])", 231, "[2]")
}
