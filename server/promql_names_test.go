package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/query"
	"banyan/store"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/prompb"
	"github.com/prometheus/prometheus/promql/parser"
)

// exposing serves metrics that a test can replace. Empty ones are an error.
func exposing(t *testing.T, text string) (address string, replace func(string)) {
	var body atomic.Pointer[string]
	body.Store(&text)
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		text := *body.Load()
		if text == "" {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(exporter.Close)
	return "url=" + exporter.URL, func(text string) { body.Store(&text) }
}

// promResult writes the result of a query as sorted lines of labels and value, without node_id.
func promResult(t *testing.T, n *Node, text string, at time.Time) string {
	answer, err := n.query.Instant(t.Context(), administrator, text, at)
	if err != nil {
		return err.Error()
	}
	var lines []string
	for _, s := range answer.GetSeries() {
		delete(s.GetLabels(), "node_id")
		lines = append(lines, fmt.Sprint(strings.ReplaceAll(labels.FromMap(s.GetLabels()).StringNoSpace(), `"`, ""), " ", s.GetValues()[0]))
	}
	slices.Sort(lines)
	return strings.Join(lines, "; ")
}

// awaitResults waits until each query, which is followed by its result, has had that result.
func awaitResults(t *testing.T, n *Node, pairs ...string) {
	t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		for began := time.Now(); ; <-time.After(20 * time.Millisecond) {
			got := promResult(t, n, pair[0], time.Now())
			if got == pair[1] {
				break
			} else if t.Failed() || time.Since(began) > 60*time.Second {
				t.Errorf("%s\n got %s\nwant %s", pair[0], got, pair[1])
				break
			}
		}
	}
}

// pushSeries sends series, which are followed by their values, by remote write.
func (r *running) pushSeries(pairs ...any) {
	r.t.Helper()
	if answer := r.tryPushSeries(pairs...); answer != "" {
		r.t.Fatal(answer)
	}
}

func (r *running) tryPushSeries(pairs ...any) (answer string) {
	r.t.Helper()
	var write prompb.WriteRequest
	for pair := range slices.Chunk(pairs, 2) {
		set, err := parser.NewParser(parser.Options{}).ParseMetric(pair[0].(string))
		if err != nil {
			r.t.Fatal(err)
		}
		sample := prompb.Sample{Timestamp: time.Now().UnixMilli(), Value: float64(pair[1].(int))}
		write.Timeseries = append(write.Timeseries, prompb.TimeSeries{Labels: prompb.FromLabels(set, nil), Samples: []prompb.Sample{sample}})
	}
	encoded, _ := write.Marshal()
	return r.promAPI(http.MethodPost, "write", snappy.Encode(nil, encoded))
}

func (r *running) promAPI(method, path string, body []byte) string {
	r.t.Helper()
	request, _ := http.NewRequestWithContext(r.t.Context(), method, r.url()+"/prometheus/api/v1/"+path, bytes.NewReader(body))
	request.Header.Set("Content-Type", "application/x-protobuf")
	request.Header.Set("Authorization", "Bearer "+r.token)
	response, err := r.client.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	return string(answer)
}

const appMetrics = `# HELP free_bytes Free space.
# TYPE free_bytes gauge
free_bytes{disk="a"} 2
size_bytes{disk="a"} 100
# TYPE wait histogram
wait_bucket{le="1"} 0
wait_bucket{le="3e+00"} 8
wait_bucket{le="+Inf"} 8
wait_sum 16
wait_count 8
# TYPE pause summary
pause{quantile="0.75"} 4
# TYPE hits_total counter
hits_total{path="/api",code="200"} 5
hits_total{code="404"} 1
`

func TestScrapedSeriesHaveTheirPrometheusNames(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, oslo := makeNode(t, "hq"), makeNode(t, "berlin"), makeNode(t, "oslo")
	address, replace := exposing(t, appMetrics+`queue{name="mail"} 7`)
	createFromText(t, berlin.Node, "/devices/app", "prometheus", address, "instance=w", "poll_interval=100ms", "timeout=1m")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	for n, root := range map[*Node]string{berlin.Node: "", hq.Node: "/berlin"} {
		awaitResults(t, n,
			`up`, `{__name__=up,instance=w,job=app} 1`,
			`queue`, `{__name__=queue,instance=w,job=app,name=mail} 7`,
			`free_bytes / size_bytes`, `{disk=a,instance=w,job=app} 0.02`,
			`free_bytes{node="berlin"} / size_bytes`, `{disk=a,instance=w,job=app,node=berlin} 0.02`,
			`sum by (node) (free_bytes / size_bytes)`, `{node=berlin} 0.02`,
			`sum without (code, path) (hits_total)`, `{instance=w,job=app} 6`,
			`sum by (path) (hits_total)`, `{path=/api} 5; {} 1`,
			`hits_total{path="/api"}`, `{__name__=hits_total,code=200,instance=w,job=app,path=/api} 5`,
			`hits_total{path=""}`, `{__name__=hits_total,code=404,instance=w,job=app} 1`,
			`histogram_quantile(0.5, wait_bucket)`, `{instance=w,job=app} 2`,
			`wait_bucket{le="3e+00"} + ignoring (le) wait_sum / wait_count`, `{instance=w,job=app} 10`,
			`sum by (le) (wait_bucket{le="1.0"})`, `{le=1} 0`,
			`pause`, `{__name__=pause,instance=w,job=app,quantile=0.75} 4`,
			`free_bytes{path!="/x"} / size_bytes`, `{disk=a,instance=w,job=app} 0.02`,
			`free_bytes{path=~".*/app/.+"} / size_bytes`, `{disk=a,instance=w,job=app} 0.02`,
			`free_bytes{path!="/x"} unless size_bytes`, ``,
			`count(free_bytes{path=~".+"} or size_bytes)`, `{} 2`,
			`wait_sum{kind!="x"} * up`, `{instance=w,job=app} 16`,
			`sum without (disk) (free_bytes{path!="/x"})`, `{instance=w,job=app} 2`,
			`wait_sum{path!="/x"} / wait_count`, `{instance=w,job=app,kind=prometheus.series,node=berlin,path=`+root+`/devices/app/wait/value} 2`,
			`free_bytes unless size_bytes`, ``,
			`count by (node) (label_replace(hits_total, "node", "x", "code", "200"))`, `{node=x} 1; {} 1`,
			`count({job="app"})`, `{} 16`,
			`value{path="`+root+`/devices/app/queue/name-mail"}`, `{__name__=value,kind=prometheus.series,node=berlin,path=`+root+`/devices/app/queue/name-mail} 7`,
			`count by (__name__) ({path=~".*/app/wait/.+"})`, `{__name__=count} 1; {__name__=p50} 1; {__name__=p90} 1; {__name__=p99} 1; {__name__=sum} 1`,
		)
	}

	before := time.Now()
	waittest.Until(t, "a query can look for removed series", func() bool { return time.Since(before) > time.Second })
	replace(strings.Replace(appMetrics, "wait_bucket{le=\"1\"} 0\n", "", 1))
	for _, n := range []*Node{berlin.Node, hq.Node} {
		awaitResults(t, n, `queue`, ``, `count(wait_bucket)`, `{} 2`,
			`last_over_time(queue{name="mail"}[1h])`, `{__name__=queue,instance=w,job=app,name=mail} 7`,
			fmt.Sprintf(`count(wait_bucket @ %.3f)`, float64(before.UnixMilli())/1000), `{} 3`)
	}
	replace("")
	awaitResults(t, hq.Node, `up == 0`, `{__name__=up,instance=w,job=app} 0`, `free_bytes`, ``, `count_over_time(up[1h]) > bool 3`, `{instance=w,job=app} 1`)
	if answer, err := hq.query.Instant(t.Context(), administrator, "avg_over_time(up[1h])", time.Now()); err != nil || answer.GetIncomplete() {
		t.Errorf("up is not good while scrapes fail: %v, %v", answer, err)
	}

	// Another site has a target of the same name.
	replace(appMetrics)
	createFromText(t, oslo.Node, "/devices/app", "prometheus", address, "instance=w", "metrics=free_bytes", "poll_interval=100ms", "timeout=1m")
	linkUp(oslo, hq, "oslo", "/oslo", "view")
	awaitResults(t, hq.Node, `sum(free_bytes)`, `{} 4`, `free_bytes / size_bytes`, `{banyan_source=/berlin/devices/app,disk=a,instance=w,job=app} 0.02`)

	if _, err := berlin.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/devices/app/scrape.target"), Name: history.SettingLabels, Value: model.String("{}")}); err == nil {
		t.Error("a user has changed the labels of a series")
	}
	berlin.set("/devices/app", "labels", model.String("rack=7"))
	awaitResults(t, berlin.Node, `free_bytes`, `{__name__=free_bytes,disk=a,instance=w,job=app,rack=7} 2`)
}

func TestSitesWithEqualLabelsAggregateAsWithExternalLabels(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq := makeNode(t, "hq")
	address, _ := exposing(t, "sessions 10\npods{node=\"w\"} 1\n")
	for name, instances := range map[string][]string{"north": {"a", "b"}, "south": {"a", "b", "c"}} {
		site := makeNode(t, name)
		for _, instance := range instances {
			createFromText(t, site.Node, "/devices/"+instance, "prometheus", address, "job=web", "instance="+instance, "poll_interval=100ms", "timeout=1m")
		}
		linkUp(site, hq, name, "/"+name, "view")
	}

	awaitResults(t, hq.Node,
		`sum without (instance) (sessions)`, `{job=web,node=north} 20; {job=web,node=south} 30`,
		`sum without (instance) (sessions * up)`, `{job=web,node=north} 20; {job=web,node=south} 30`,
		`sum without (instance, node) (sessions)`, `{job=web} 50`,
		`sessions{instance="a"} / ignoring (instance) sessions{instance="b"}`, `{job=web,node=north} 1; {job=web,node=south} 1`,
		`sum without (instance) (pods)`, `{job=web,node=w} 2; {job=web,node=w} 3`) // by node_id
}

func TestListingsIncludeSeriesThatHaveGone(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	address, replace := exposing(t, appMetrics+`queue{name="mail"} 7`)
	createFromText(t, n.Node, "/devices/app", "prometheus", address, "instance=w", "poll_interval=100ms", "timeout=1m")
	awaitResults(t, n.Node, `count_over_time(queue[1h]) > bool 1`, `{instance=w,job=app,name=mail} 1`)
	before := time.Now()
	replace(appMetrics)
	waittest.Until(t, "the series is removed", func() bool {
		return strings.Contains(n.promAPI(http.MethodGet, "series?match[]=queue", nil), `"data":[]`)
	})
	awaitResults(t, n.Node, `last_over_time(queue[1h])`, `{__name__=queue,instance=w,job=app,name=mail} 7`)
	then, later := before.Add(-time.Minute).UTC().Format(time.RFC3339), time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	for path, want := range map[string]string{
		"series?match[]=queue":                                      `"data":[]`,
		"series?match[]=queue&start=" + later:                       `"data":[]`,
		"series?match[]=queue&end=2001-01-01T00:00:00Z":             `"data":[]`,
		"series?match[]=queue&start=" + then:                        `"data":[{"__name__":"queue","instance":"w","job":"app","name":"mail"}]`,
		"label/name/values?match[]=queue&start=0":                   `"data":["mail"]`,
		"label/__name__/values?end=292277025-08-18T07:12:54.999Z":   `"queue"`,
		"labels?match[]=queue&start=-9223309901257974&end=" + later: `"name"`,
		"labels?start=soon":                                         `start \"soon\" is not a time`,
	} {
		if got := n.promAPI(http.MethodGet, path, nil); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

// putSeries creates a context with one variable, and publishes nothing.
func putSeries(t *testing.T, n *Node, path string, schema model.Schema, settings ...store.Setting) {
	t.Helper()
	encoded, err := proto.NewSchema(schema)
	if err == nil {
		create := store.Create{ID: n.store.NewID(), Path: model.MustPath(path), Schema: encoded.Hash, Settings: settings}
		_, err = n.commits.Do(t.Context(), store.Commit{Class: store.ClassSettings, Changes: []store.Change{store.PutSchema{Schema: encoded}, create}})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestPrometheusNamesCanBeSwitchedOff(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	createFromText(t, n.Node, "/metrics/default", "metrics-receiver")
	// This is how release 0.2.0 stored pods:count{node="w1"}.
	putSeries(t, n.Node, "/metrics/default/pods_count/old", model.Schema{
		Kind: archive.KindReceived, Variables: []model.Variable{{Name: "pods_count", Type: model.TypeFloat64}},
		Settings: []model.Setting{{Name: history.SettingLabels, Type: model.TypeString, Right: model.RightConfigure}},
	}, store.Setting{Name: history.SettingLabels, Value: model.String(`{"exported_node":"w1"}`)})
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	n = runNode(t, n.dir, n.password)
	n.pushSeries(`pods:count{node="w1"}`, 3, `a{job="j"}`, 1, `b{job="j"}`, 4, `pod{node="w1",n="1"}`, 1, `pod{n="2"}`, 1, `sent_total`, 1)
	address, _ := exposing(t, appMetrics)
	createFromText(t, n.Node, "/devices/app", "prometheus", address, "instance=w", "poll_interval=100ms", "timeout=1m")
	createFromText(t, n.Node, "/devices/host", "host")
	always := []string{
		`sum by (path) (pods_count)`, `{path=/metrics/default/pods_count/old} 3`,
		`sum by (exported_node) (pod)`, `{exported_node=w1} 1; {} 1`,
		`pods:count`, `{__name__=pods:count,node=w1} 3`,
		`a / ignoring (path) b`, `{job=j,kind=metrics.series,node=berlin} 0.25`,
		`sum by (node) (a)`, `{node=berlin} 1`,
		`free_bytes / size_bytes`, `{disk=a,instance=w,job=app} 0.02`,
		`up{job="app"}`, `{__name__=up,instance=w,job=app} 1`,
		`group(up{path=~"/devices/host/.+"})`, `{} 1`,
	}
	awaitResults(t, n.Node, always...)
	awaitResults(t, n.Node, `a / b`, `{job=j} 0.25`, `count by (node) (pod)`, `{node=w1} 1; {} 1`, `count(pod{node!=""})`, `{} 1`, `pod{node!="w1"}`, `{__name__=pod,n=2} 1`, `count(up)`, `{} 1`)
	for path, want := range map[string]string{
		"metadata?metric=sent_total":                   `"type":"counter"`,
		"metadata?metric=wait":                         `"type":"histogram"`,
		"metadata?metric=free_bytes":                   `"help":"Free space.","type":"gauge"`,
		"label/job/values":                             `["app","j"]`,
		"label/node/values?match[]=pod":                `["w1"]`,
		"labels?match[]=wait_bucket":                   `"le"`,
		"series?match[]=up":                            `[{"__name__":"up","instance":"w","job":"app"}]`,
		"query_exemplars?query=a":                      `"data":[]`,
		"format_query?query=" + url.QueryEscape("a+b"): `"a + b"`,
	} {
		if got := n.promAPI(http.MethodGet, path, nil); !strings.Contains(got, want) || !json.Valid([]byte(got)) {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
	sent := func(name, want string) {
		t.Helper()
		var seen sync.Map
		remote := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var write prompb.WriteRequest
			body, _ := io.ReadAll(r.Body)
			body, _ = snappy.Decode(nil, body)
			_ = write.Unmarshal(body)
			for _, s := range write.Timeseries {
				seen.Store(labels.NewBuilder(s.ToLabels(new(labels.NewScratchBuilder(0)), nil)).Del("node_id").Labels().StringNoSpace(), true)
			}
		}))
		t.Cleanup(remote.Close)
		createFromText(t, n.Node, "/history/"+name, "remote-write", "url="+remote.URL, "paths=/devices/app/**", "every=100ms")
		waittest.Until(t, want+" is sent", func() bool { _, has := seen.Load(want); return has })
	}
	sent("on", `{__name__="wait_bucket",instance="w",job="app",le="+Inf",node="berlin"}`)

	(&linkedNode{Node: n.Node, t: t}).set("/system", query.SettingPrometheusNames, model.Bool(false))
	awaitResults(t, n.Node, always...)
	awaitResults(t, n.Node, `a / b`, ``, `count by (node) (pod)`, `{node=berlin} 2`, `count(up) - count(up{path=~"/devices/host/.+"})`, `{} 0`)
	sent("off", `{__name__="value",kind="prometheus.series",node="berlin",path="/devices/app/free_bytes/disk-a"}`)
}
