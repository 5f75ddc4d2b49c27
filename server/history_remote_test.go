package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"

	"connectrpc.com/connect"
	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/emptypb"
)

// runPeer runs a program until the test ends.
func runPeer(t *testing.T, program string, arguments ...string) {
	t.Helper()
	var output safeBuffer
	cmd := exec.CommandContext(t.Context(), needs.Program(t, program), arguments...)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: tools/peers installs it", err)
	}
	t.Cleanup(func() {
		if _ = cmd.Wait(); t.Failed() {
			t.Log(output.String())
		}
	})
}

func TestRemoteWriteToVictoriaMetrics(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	store := &url.URL{Scheme: "http", Host: porttest.Reserve(t)}
	runPeer(t, "victoria-metrics", "-httpListenAddr", store.Host, "-storageDataPath", t.TempDir(), "-retentionPeriod", "2", "-memory.allowedBytes", "100MB")
	get := func(path string) []byte {
		response, err := http.Get(store.String() + path) //nolint:noctx // a local process
		if err != nil {
			return nil
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return body
	}
	waittest.Until(t, "VictoriaMetrics answers", func() bool { return get("/health") != nil })
	var refusal atomic.Int64
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if code := int(refusal.Load()); code != 0 || r.Header.Get("Authorization") != "Bearer hush-hush" {
			http.Error(w, "not now, "+r.Header.Get("Authorization"), max(code, http.StatusBadRequest))
			return
		}
		httputil.NewSingleHostReverseProxy(store).ServeHTTP(w, r)
	}))
	defer front.Close()

	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	createFromText(t, site.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	importMinutes(t, site.Node, "/devices/sim:setpoint", 3000, time.Now().Add(-time.Hour))
	linkUp(site, hq, "site", "/site", "view")
	hq.waits("/site/devices/sim:all_bool", is("true good"))
	createFromText(t, hq.Node, "/history/out", "remote-write", "url="+front.URL+"/api/v1/write", "token=hush-hush", "variables=setpoint", "every=100ms", "backfill=100h")
	set := func(v float64) {
		site.set("/devices/sim", "setpoint", model.Float64(v))
		waittest.Until(t, "the value is recorded", func() bool {
			points := pastOf(t, site.Node, "/devices/sim", "setpoint", time.Now(), 0).Points
			return points[len(points)-1].Number(model.TypeFloat64) == v
		})
	}
	set(0.25)
	waitComplete(t, hq.Node, "/history/out", time.Now())

	// Neither an expired token nor a restart loses or repeats a sample.
	refusal.Store(http.StatusUnauthorized)
	set(0.5)
	hq.waits("/history/out:detail", func(v string) bool { return strings.Contains(v, `HTTP 401 Unauthorized: "not now, Bearer (secret)"`) })
	address := hq.LinksAddress()
	hq.stop()
	set(0.75)
	refusal.Store(0)
	hq.startAt("hq", address)
	waitComplete(t, hq.Node, "/history/out", time.Now())
	var times []int64
	var values []float64
	for _, p := range pastOf(t, site.Node, "/devices/sim", "setpoint", time.Now(), 0).Points {
		if p.Good() {
			times, values = append(times, p.Time), append(values, p.Number(model.TypeFloat64))
		}
	}
	var got struct {
		Metric     map[string]string
		Values     []*float64
		Timestamps []int64
	}
	var gotTimes []int64
	var gotValues []float64
	waittest.Until(t, "VictoriaMetrics has the last sample", func() bool {
		get("/internal/force_flush")
		// Depending on its version, it exports a stale marker as NaN or as null.
		got.Values, gotTimes, gotValues = nil, nil, nil
		_ = json.Unmarshal(bytes.ReplaceAll(get("/api/v1/export?match[]=setpoint"), []byte("NaN"), []byte("null")), &got)
		for i, v := range got.Values {
			if v != nil {
				gotTimes, gotValues = append(gotTimes, got.Timestamps[i]), append(gotValues, *v)
			}
		}
		return slices.Contains(gotValues, 0.75) && len(gotValues) >= len(values)
	})
	if !slices.Equal(gotTimes, times) || !slices.Equal(gotValues, values) || got.Metric["node"] != "site" || got.Metric["path"] != "/site/devices/sim" {
		t.Errorf("%v has %d samples that differ from the %d recorded", got.Metric, len(gotValues), len(values))
	}

	refusal.Store(http.StatusBadRequest)
	set(1.25)
	hq.waits("/history/out:rejected", is("1 good"))

	var err error
	narrow := administrator
	if narrow.Scope, err = access.NewScope("narrow", []access.Rule{{Pattern: model.MustPattern("/history/**"), Right: model.RightAdminister}}); err != nil {
		t.Fatal(err)
	}
	if _, err := hq.Router().Execute(t.Context(), narrow, router.Request{
		Op: controller.OpCreate, Path: model.MustPath("/history/leak"), Kind: "remote-write", Arguments: []model.Argument{textArgument("url", front.URL)},
	}); model.KindOf(err) != model.KindDenied {
		t.Errorf("who sees only /history could send everything: %v", err)
	}
}

func TestPushedMetrics(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	push := func(path, token, media string, body []byte) string {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, n.url()+path, bytes.NewReader(body))
		request.Header.Set("Content-Type", media)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := n.client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		answer, _ := io.ReadAll(response.Body)
		return fmt.Sprint(response.StatusCode, " ", string(answer))
	}
	start := time.Now().Add(-3 * time.Hour).Truncate(time.Second)
	write := func(token, room string, minutes ...float64) string {
		series := prompb.TimeSeries{Labels: []prompb.Label{{Name: "__name__", Value: "temp"}, {Name: "node", Value: "n1"}, {Name: "room", Value: room}}}
		for _, m := range minutes {
			sample := prompb.Sample{Timestamp: start.UnixMilli() + int64(math.Abs(m)*60_000), Value: m}
			if m < 0 {
				sample.Value = math.Float64frombits(value.StaleNaN)
			}
			series.Samples = append(series.Samples, sample)
		}
		encoded, _ := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{series}}).Marshal()
		return push("/prometheus/api/v1/write", token, "application/x-protobuf", snappy.Encode(nil, encoded))
	}
	expect := func(got, want string) {
		t.Helper()
		if !strings.Contains(got, want) {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
	query := func(text string, at time.Time) string {
		answer, err := n.query.Instant(t.Context(), administrator, text, at)
		if err != nil {
			t.Fatal(err)
		}
		var values []float64
		for _, s := range answer.GetSeries() {
			values = append(values, s.GetValues()...)
		}
		return fmt.Sprint(values)
	}

	expect(write(n.token, "a", 1), "name a metrics-receiver")
	createFromText(t, n.Node, "/metrics/default", "metrics-receiver", "max_series=3")
	for _, a := range n.askers() {
		if got := write(a.token, "a"); strings.HasPrefix(got, "204") && a.has < model.RightOperate {
			t.Errorf("%s: %s", a.name, got)
		}
	}
	expect(write(n.token, "a", 1, 2, 20, -21, 30), "204")
	expect(write(n.token, "a", 30), "204")
	expect(write(n.token, "a", -30), "already has another value")
	expect(write(n.token, "a", 31, 3, 12), "204") // late, and out of order
	expect(write(n.token, "a", 1, 2, 3), "204")
	expect(write(n.token, "a", 300), "ahead of the node's clock")
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	n = runNode(t, n.dir, n.password)
	expect(write(n.token, "a", 40), "204")
	for minute, want := range map[time.Duration]string{0: "[]", 1: "[1]", 2: "[2]", 7: "[3]", 9: "[]", 12: "[12]", 16: "[12]", 18: "[]", 20: "[20]", 22: "[]", 35: "[31]", 37: "[]", 44: "[40]", 46: "[]"} {
		expect(query(`temp{room="a",exported_node="n1",node="berlin"}`, start.Add(minute*time.Minute)), want)
	}

	gauge := func(name string) string {
		return fmt.Sprintf(`{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":%q,"gauge":{"dataPoints":[{"timeUnixNano":"%d","asInt":"7"}]}}]}]}]}`, name, start.UnixNano())
	}
	expect(push("/v1/metrics?path=/metrics/default", n.token, "application/json", []byte(gauge("by.http"))), "200 {}")
	var request otlp.MetricsData
	if err := protojson.Unmarshal([]byte(gauge("by.grpc")), &request); err != nil {
		t.Fatal(err)
	}
	grpc := connect.NewClient[otlp.MetricsData, emptypb.Empty](n.client, n.url()+"/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
		connect.WithGRPC(), connect.WithSendGzip(), connect.WithInterceptors(bearer(n.token)))
	if _, err := grpc.CallUnary(t.Context(), connect.NewRequest(&request)); err != nil {
		t.Fatal(err)
	}
	expect(query("by_http + by_grpc", start), "[14]")
	expect(query("by_http + on (node) by_grpc", start), "[14]")
	lag := func(unit string, at time.Time) []byte {
		return []byte(strings.NewReplacer(`"gauge"`, `"unit":"`+unit+`","gauge"`, fmt.Sprint(start.UnixNano()), fmt.Sprint(at.UnixNano())).Replace(gauge("lag")))
	}
	expect(push("/v1/metrics", n.token, "application/json", lag("ms", start)), "200 {}")
	expect(push("/v1/metrics", n.token, "application/json", lag("s", start.Add(time.Second))), "200 {}")
	expect(push("/v1/metrics", n.token, "application/json", lag("By", start.Add(2*time.Second))), "cannot be converted")
	expect(query("lag", start.Add(time.Minute)), "[7000]")
	// Those have ended, so they leave room for three that have not.
	current := func(name string) []byte {
		return []byte(strings.Replace(gauge(name), fmt.Sprint(start.UnixNano()), fmt.Sprint(time.Now().UnixNano()), 1))
	}
	for _, name := range []string{"first", "second", "third"} {
		expect(push("/v1/metrics", n.token, "application/json", current(name)), "200 {}")
	}
	expect(push("/v1/metrics", n.token, "application/json", current("fourth")), `which is its max_series","rejectedDataPoints":"1"`)
	expect(write(n.token, "a", 179), "204") // a series with a history always has a place
	(&linkedNode{Node: n.Node, t: t}).waits("/metrics/default:left_out", is("1 good"))
	expect(push("/v1/metrics", n.token, "application/json", []byte("{")), "400")
	expect(push("/prometheus/api/v1/write", n.token, "application/x-protobuf;proto=io.prometheus.write.v2.Request", nil), "415")

	(&linkedNode{Node: n.Node, t: t}).set("/metrics/default", "stale_after", model.Duration(time.Second))
	(&linkedNode{Node: n.Node, t: t}).set("/metrics/default", "forget_after", model.Duration(time.Second))
	waittest.Until(t, "a silent series is forgotten", func() bool {
		series, _ := n.Tree().Children(model.MustPath("/metrics/default/by_http"), "", 1)
		return len(series) == 0
	})
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/metrics/default")})
}

func TestRemoteWriteFromPrometheus(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, dir := startNode(t), t.TempDir()
	createFromText(t, n.Node, "/metrics/plant", "metrics-receiver", "stale_after=1s", "forget_after=1h")
	var silent atomic.Bool
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !silent.Load() {
			_, _ = io.WriteString(w, "wait_bucket{le=\"1\"} 0\nwait_bucket{le=\"3\"} 8\nwait_bucket{le=\"+Inf\"} 8\n")
		}
	}))
	defer exporter.Close()
	config := fmt.Sprintf(`{global: {scrape_interval: 200ms}, scrape_configs: [{job_name: pump, static_configs: [{targets: [%q]}]}],
  remote_write: [{url: %q, bearer_token: %q, tls_config: {ca_file: %q}, queue_config: {batch_send_deadline: 100ms}}]}`,
		exporter.Listener.Addr(), n.url()+"/prometheus/api/v1/write?path=/metrics/plant", n.token, filepath.Join(n.dir, "ca.pem"))
	if err := os.WriteFile(filepath.Join(dir, "config.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	runPeer(t, "prometheus", "--config.file", filepath.Join(dir, "config.yml"), "--storage.tsdb.path", dir, "--web.listen-address", "127.0.0.1:0")
	waittest.Until(t, "the histogram has arrived", func() bool {
		answer, err := n.query.Range(t.Context(), administrator, `histogram_quantile(0.5, sum by (le) (wait_bucket{job="pump"}))`, n.started, time.Now(), 100*time.Millisecond)
		return err == nil && len(answer.GetSeries()) == 1 && slices.Contains(answer.GetSeries()[0].GetValues(), 2)
	})
	silent.Store(true)
	bucket := controller.OwnWhere(n.Tree(), func(c *tree.Context) bool { return c.Path.Parent().Base() == "wait_bucket" })[0]
	waittest.Until(t, "a series that has vanished is stale", func() bool {
		r, _ := n.Tree().Read(model.Address{Path: bucket.Path, Name: "wait_bucket"})
		return r.Sample.Quality == model.QualityStale && !r.Sample.Value.IsNone()
	})
}
