package server

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
)

// promRig is a Prometheus that scrapes recordings of a node_exporter, a node that scrapes them too,
// and a node that Prometheus pushes to. The samples have timestamps, so that all store the same.
type promRig struct {
	t           *testing.T
	prometheus  string
	nodes       map[string]*running
	instance    string
	body        atomic.Pointer[string]
	first, last time.Time
}

func fetchText(address string) string {
	response, err := http.Get(address) //nolint:noctx // a local process
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// newPromRig records so many scrapes. more returns further lines for each.
func newPromRig(t *testing.T, rounds int, more func(round int) string, exporterFlags ...string) *promRig {
	r := &promRig{t: t, prometheus: porttest.Reserve(t), nodes: map[string]*running{"scraped": startNode(t), "pushed": startNode(t)}}
	r.body.Store(new("\n"))
	exporter, dir, pushed := porttest.Reserve(t), t.TempDir(), r.nodes["pushed"]
	runPeer(t, "prometheus-node-exporter", append(exporterFlags, "--web.listen-address", exporter)...)
	replay := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		text := *r.body.Load()
		if text == "" {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(replay.Close)
	r.instance = replay.Listener.Addr().String()
	createFromText(t, pushed.Node, "/metrics/default", "metrics-receiver")
	createFromText(t, r.nodes["scraped"].Node, "/devices/web", "prometheus", "url="+replay.URL, "job=node", "poll_interval=500ms", "timeout=1m")
	config := fmt.Sprintf(`{global: {scrape_interval: 1s}, scrape_configs: [{job_name: node, static_configs: [{targets: [%q]}]}],
  remote_write: [{url: %q, bearer_token: %q, tls_config: {ca_file: %q}, queue_config: {batch_send_deadline: 100ms, max_shards: 1}}]}`,
		r.instance, pushed.url()+"/prometheus/api/v1/write", pushed.token, filepath.Join(pushed.dir, "ca.pem"))
	if err := os.WriteFile(filepath.Join(dir, "config.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	runPeer(t, "prometheus", "--config.file", filepath.Join(dir, "config.yml"), "--storage.tsdb.path", dir, "--web.listen-address", r.prometheus)
	r.await("up", 1)
	for round := range rounds {
		var scrape string
		waittest.Until(t, "node_exporter answers", func() bool {
			scrape = fetchText("http://" + exporter + "/metrics")
			return strings.Contains(scrape, "node_cpu_seconds_total")
		})
		if r.last = time.Now().Truncate(time.Millisecond); round == 0 {
			r.first = r.last
		}
		var stamped strings.Builder
		samples := 0
		for line := range strings.Lines(scrape + more(round)) {
			if line[0] != '#' && !strings.HasSuffix(line, " NaN\n") {
				line, samples = fmt.Sprintln(strings.TrimSpace(line), r.last.UnixMilli()), samples+1
			}
			stamped.WriteString(line)
		}
		r.body.Store(new(stamped.String() + "passing 1\n"))
		// A range of 1 ms has the same samples in Prometheus 2, where it includes its beginning.
		r.await(fmt.Sprintf(`count(last_over_time({job="node",__name__!~"up|scrape_.+|passing"}[1ms] @ %s))`, promTime(r.last)), float64(samples))
	}
	return r
}

func promTime(at time.Time) string { return fmt.Sprintf("%.3f", float64(at.UnixMilli())/1000) }

// promAnswer has the values of each series by its labels, or is nil after an error.
type promAnswer map[string][]float64

// ask sends a request to a node, or to Prometheus if that is nil.
func (r *promRig) ask(n *running, request string) (promAnswer, string) {
	var text string
	if n == nil {
		text = fetchText("http://" + r.prometheus + "/api/v1/" + request)
	} else {
		text = n.promAPI(http.MethodGet, request, nil)
	}
	var answer struct {
		Status string
		Data   struct {
			Result []struct {
				Metric map[string]string
				Value  []any
				Values [][]any
			}
		}
	}
	if json.Unmarshal([]byte(text), &answer) != nil || answer.Status != "success" {
		return nil, text
	}
	all := promAnswer{}
	for _, s := range answer.Data.Result {
		for _, point := range append(s.Values, s.Value) {
			if len(point) == 2 {
				v, _ := strconv.ParseFloat(fmt.Sprint(point[1]), 64)
				all[fmt.Sprint(s.Metric)] = append(all[fmt.Sprint(s.Metric)], v)
			}
		}
	}
	return all, text
}

func (a promAnswer) agrees(b promAnswer) bool {
	return a != nil && b != nil && maps.EqualFunc(a, b, func(a, b []float64) bool {
		return slices.EqualFunc(a, b, func(x, y float64) bool {
			return x == y || math.IsNaN(x) && math.IsNaN(y) || math.Abs(x-y) <= 1e-9*max(math.Abs(x), 1)
		})
	})
}

// await waits until a query has one series with a value, with the same labels everywhere.
func (r *promRig) await(text string, value float64) {
	r.t.Helper()
	request := "query?query=" + url.QueryEscape(text)
	waittest.Until(r.t, fmt.Sprint(text, " is ", value), func() bool {
		want, _ := r.ask(nil, request)
		same := len(want) == 1 && slices.Collect(maps.Values(want))[0][0] == value
		for _, n := range r.nodes {
			if same {
				got, _ := r.ask(n, request)
				same = got.agrees(want)
			}
		}
		return same
	})
}

// requests returns a query at the last sample, and over all of them. $all is a range that
// begins a millisecond before the first, so that no version of Prometheus extrapolates.
func (r *promRig) requests(text string) []string {
	whole := r.last.Sub(r.first).Milliseconds()
	instant := "query?time=" + promTime(r.last) + "&query=" + url.QueryEscape(strings.ReplaceAll(text, "$all", fmt.Sprint(whole+1, "ms")))
	if strings.Contains(text, "$all") {
		return []string{instant}
	}
	return []string{instant, "query_range?step=0.25&start=" + promTime(r.first) + "&end=" + promTime(r.last) + "&query=" + url.QueryEscape(text)}
}

const differentialQueries = `{job="node",__name__!~"up|scrape_.+|passing"}
node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes
node_memory_MemTotal_bytes - node_memory_MemFree_bytes - (node_memory_Cached_bytes + node_memory_Buffers_bytes)
node_load1 / on (instance) group_left count by (instance) (node_cpu_seconds_total{mode="idle"})
node_load1 / count without (cpu, mode) (node_cpu_seconds_total{mode="idle"})
1 - avg without (cpu) (rate(node_cpu_seconds_total{mode="idle"}[$all]))
sum without (mode) (increase(node_cpu_seconds_total{mode!="idle"}[$all]))
irate(node_context_switches_total[5m]) + irate(node_intr_total[5m])
node_cpu_seconds_total / ignoring (mode) group_left sum without (mode) (node_cpu_seconds_total)
node_load1 * on (instance) group_left (nodename) node_uname_info
node_load1 and node_load5
node_load1 or node_load5
node_cpu_seconds_total unless node_cpu_seconds_total{mode="idle"}
node_memory_MemFree_bytes < node_memory_MemTotal_bytes
node_memory_MemFree_bytes > bool node_memory_MemTotal_bytes
topk(1, node_cpu_seconds_total{mode="idle",cpu="0"})
stddev without (cpu) (node_cpu_seconds_total)
quantile by (mode) (0.5, node_cpu_seconds_total)
count_values without (collector) ("success", node_scrape_collector_success)
count_values("node", node_load1)
label_replace(node_load1, "node", "$1", "instance", "(.*):.*") + on (node) label_replace(node_load5, "node", "$1", "instance", "(.*):.*")
label_join(node_uname_info, "path", "/", "sysname", "machine")
absent(node_nothing{job="node"})
absent_over_time(node_nothing[5m])
count by (__name__) ({__name__=~"node_memory_.+"})
max without (quantile) (go_gc_duration_seconds) + go_gc_duration_seconds_sum / go_gc_duration_seconds_count
predict_linear(node_memory_MemFree_bytes[1h], 60) / node_memory_MemTotal_bytes
max_over_time(node_load1[1h]) - min_over_time(node_load1[1h])
changes(node_time_seconds[1h])
count_over_time(node_load1[1h])
timestamp(node_load1) - node_boot_time_seconds
histogram_quantile(0.9, request_seconds_bucket)
histogram_quantile(0.5, sum without (path) (rate(request_seconds_bucket[$all])))
sum by (path) (request_seconds_sum / request_seconds_count)
request_seconds_bucket{path="/api",le="0.5"}
count by (node) (pod_info)
pod_info{node!=""}
pod_info{node!="w1"}
pod_info * on (node) group_left (kind) worker_info
pod_info{exported_job="kube"}
job:errors:rate5m / on (instance) node_memory_MemTotal_bytes`

// otherMetrics are what node_exporter lacks: histograms, and labels that are named like Banyan's.
func otherMetrics(round int) string {
	text := "# TYPE request_seconds histogram\n"
	for i, path := range []string{"/api", "/system"} {
		for j, le := range []string{"0.5", "2.5", "+Inf"} {
			text += fmt.Sprintf("request_seconds_bucket{path=%q,le=%q} %d\n", path, le, (round+100)*(i+j+1))
		}
		text += fmt.Sprintf("request_seconds_sum{path=%q} %d\nrequest_seconds_count{path=%[1]q} %[3]d\n", path, round, (round+100)*(i+3))
	}
	return text + `pod_info{pod="a",node="w1",job="kube"} 1
pod_info{pod="b",node="w2"} 1
pod_info{pod="c",node=""} 1
worker_info{node="w1",kind="spot",exported_node="x"} 1
job:errors:rate5m 2
`
}

func TestHeavyPromQLAgreesWithPrometheus(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := newPromRig(t, 4, otherMetrics, "--collector.disable-defaults", "--collector.cpu", "--collector.meminfo", "--collector.loadavg",
		"--collector.stat", "--collector.uname", "--collector.time")
	for text := range strings.SplitSeq(differentialQueries, "\n") {
		for _, request := range r.requests(text) {
			want, said := r.ask(nil, request)
			if len(want) == 0 {
				t.Errorf("%s proves nothing: %s", text, said)
			}
			for way, n := range r.nodes {
				if got, answered := r.ask(n, request); !got.agrees(want) {
					t.Errorf("%s, %s:\n got %.1000s\nwant %.1000s", text, way, answered, said)
				}
			}
		}
	}
	// Prometheus ends only series without timestamps.
	r.await("passing", 1)
	r.body.Store(new("staying 2\n"))
	r.await("absent(passing) + on () staying", 3)
	r.await("max_over_time(passing[1h])", 1)
	r.body.Store(new(""))
	r.await("up == 0 unless staying", 0)
}
