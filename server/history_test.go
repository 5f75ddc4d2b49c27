package server

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"connectrpc.com/connect"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
	"google.golang.org/protobuf/types/known/structpb"
)

// pastSeries returns series that end at a time: those of the CSV files in BANYAN_SERIES, or else
// random walks with holes, longer together than one answer over a link.
func pastSeries(t *testing.T, end time.Time) (all [][]promql.FPoint) {
	if dir := os.Getenv("BANYAN_SERIES"); dir != "" {
		files, _ := filepath.Glob(filepath.Join(dir, "*.csv"))
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var points []promql.FPoint
			for line := range strings.Lines(string(text)) {
				when, what, _ := strings.Cut(strings.TrimSpace(line), ",")
				at, _ := time.Parse(time.DateTime, when)
				if v, err := strconv.ParseFloat(what, 64); err == nil && (points == nil || at.UnixMilli() > points[len(points)-1].T) {
					points = append(points, promql.FPoint{T: at.UnixMilli(), F: v})
				}
			}
			all = append(all, points)
		}
	} else {
		rng := rand.New(rand.NewPCG(1, 2))
		for range 3 {
			points := []promql.FPoint{{F: 50}}
			for i := range 15_000 {
				points = append(points, promql.FPoint{T: points[i].T + 60_000*int64(1+rng.IntN(20)/19*9), F: points[i].F + float64(rng.IntN(21)-10)/10})
			}
			all = append(all, points)
		}
	}
	for _, points := range all {
		shift := end.UnixMilli() - points[len(points)-1].T
		for i := range points {
			points[i].T += shift
		}
	}
	return all
}

// plainSamples is storage as Prometheus has it: samples in memory, without gaps or held values.
type plainSamples struct {
	storage.LabelQuerier
	rest []promql.Series
	at   promql.Series
}

func (p *plainSamples) Querier(int64, int64) (storage.Querier, error) { return p, nil }
func (*plainSamples) Close() error                                    { return nil }
func (*plainSamples) Err() error                                      { return nil }
func (*plainSamples) Warnings() annotations.Annotations               { return nil }
func (p *plainSamples) At() storage.Series                            { return promql.NewStorageSeries(p.at) }

func (p *plainSamples) Next() bool {
	if len(p.rest) == 0 {
		return false
	}
	p.at, p.rest = p.rest[0], p.rest[1:]
	return true
}

func (p *plainSamples) Select(_ context.Context, _ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	return &plainSamples{rest: slices.DeleteFunc(slices.Clone(p.rest), func(s promql.Series) bool {
		return slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.Metric.Get(m.Name)) })
	})}
}

func comparedQueries() []string {
	queries := []string{
		"X", "X offset 1d", "X > 50", "X - X offset 1h", "timestamp(X)", `X{path=~".*s[01]"}`, "clamp(X, 10, 60)", "round(X, 5)", "abs(X) ^ 0.5",
		"topk(2, X)", "quantile(0.9, X)", "X / on (node) group_left sum by (node) (X)", "quantile_over_time(0.95, X[1d])", "predict_linear(X[6h], 3600)",
		"max_over_time(avg_over_time(X[1h])[1d:30m])", "avg_over_time(X[6h:7m])", "sum_over_time(X[100d])", "X @ end()", `absent(X{node="other"})`,
		"X unless X > 40", "X offset -1h",
	}
	for name := range strings.FieldsSeq("sum avg min max count stddev stdvar group") {
		queries = append(queries, name+" by (node) (X)")
	}
	for name := range strings.FieldsSeq("rate irate increase delta idelta deriv changes resets avg_over_time min_over_time max_over_time " +
		"sum_over_time count_over_time stddev_over_time stdvar_over_time last_over_time present_over_time") {
		queries = append(queries, name+"(X[3h])")
	}
	return append(queries, "count_over_time(X[4m])", "sum(rate(X[1d]))", "bottomk(1, avg_over_time(X[2d]))", "sort_desc(X) * 2")
}

func TestQueriesThroughALink(t *testing.T) {
	needs.Program(t, "promtool")
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	end := time.Now().Add(-2 * time.Hour).Truncate(time.Second)
	series := pastSeries(t, end)
	reference := &plainSamples{}
	createFromText(t, site.Node, "/history/plain", "history-policy", "expected_interval=none") // an hourly sample must not hold for an hour
	var exported []string
	for i, points := range append(series, series[0][:10]) { // the last one is not exported
		path := fmt.Sprint("/devices/s", i)
		if _, err := site.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: "simulator", Arguments: []model.Argument{
			{Name: "points", Value: model.Int64(1)}, {Name: "poll_interval", Value: model.Duration(time.Hour)},
		}}); err != nil {
			t.Fatal(err)
		}
		for part := range slices.Chunk(points, 9000) {
			q := &apiv1.ImportHistoryRequest{Address: path + ":setpoint", Hold: "5m"} // Prometheus's lookback
			for _, p := range part {
				q.Samples = append(q.Samples, &apiv1.HistorySample{Time: model.Time(p.T * 1e6).String(), Value: structpb.NewNumberValue(p.F)})
			}
			if done, err := site.history.ImportHistory(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), q); err != nil || done.GetSkipped() != 0 {
				t.Fatal(done, err)
			}
		}
		if i < len(series) {
			exported = append(exported, path)
			reference.rest = append(reference.rest, promql.Series{Floats: points, Metric: labels.FromStrings(
				"__name__", "setpoint", "kind", "simulator", "node", "site", "node_id", site.ID().String(), "path", "/site"+path)})
		}
	}
	above := &linkedNode{Node: hq.Node, t: t}
	invitation := above.call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	link := site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", strings.Join(exported, ",")))["link"].Text()
	for _, path := range exported {
		above.waits("/site"+path+":all_bool", is("true good"))
	}

	t.Run("they agree with the engine over plain samples", func(t *testing.T) {
		client := apiv1connect.NewQueryServiceClient(hq.client, hq.url(), connect.WithInterceptors(bearer(hq.token)))
		engine := promql.NewEngine(promql.EngineOpts{
			MaxSamples: 1e8, Timeout: time.Minute, EnableAtModifier: true, EnableNegativeOffset: true, Parser: parser.NewParser(parser.Options{}),
		})
		const step = 151 * time.Minute
		start := end.Add(-100 * step)
		for _, text := range comparedQueries() {
			text = strings.ReplaceAll(text, "X", "setpoint")
			q, err := engine.NewRangeQuery(t.Context(), reference, nil, text, start, end, step)
			if err != nil {
				t.Fatal(err)
			}
			want, err := q.Exec(t.Context()).Matrix()
			got, failed := client.Query(t.Context(), &apiv1.QueryRequest{Query: text, From: start.Format(time.RFC3339), Time: end.Format(time.RFC3339), Step: step.String()})
			if err != nil || failed != nil || len(want) == 0 || len(got.GetSeries()) != len(want) {
				t.Fatalf("%s: %d series (%v, missing %v), want %d (%v)", text, len(got.GetSeries()), failed, got.GetMissing(), len(want), err)
			}
			for i, s := range got.GetSeries() {
				same := labels.Equal(labels.FromMap(s.GetLabels()), want[i].Metric) && len(s.GetTimes()) == len(want[i].Floats)
				for j, p := range want[i].Floats {
					same = same && s.GetTimes()[j] == p.T && (math.Abs(s.GetValues()[j]-p.F) <= 1e-9 || math.IsNaN(p.F) && math.IsNaN(s.GetValues()[j]))
				}
				if !same {
					t.Fatalf("%s: got %v, want %v", text, s, want[i])
				}
			}
		}
	})

	t.Run("nothing passes the export", func(t *testing.T) {
		hidden := fmt.Sprint("/devices/s", len(series))
		answer, err := site.history.Serve(t.Context(), link, &linkv1.HistoryRequest{
			Principal: &linkv1.Principal{Person: AdminName, Node: "hq"}, Addresses: []string{exported[0] + ":setpoint", hidden + ":setpoint", "/devices/absent:setpoint"},
			From: []int64{1, 1, 1}, Until: time.Now().UnixMilli(), Limit: 9,
		})
		if err != nil {
			t.Fatal(err)
		}
		if s := answer.GetSeries(); s[0].GetFailure() != "" || s[1].GetFailure() != "not-found" || s[1].String() != s[2].String() {
			t.Errorf("exported, hidden and absent: %v", s)
		}
		for _, name := range []string{"label/path/values", "series?match[]=setpoint", "query?query=setpoint", "labels", "metadata", "status/buildinfo"} {
			if status, body := hq.post("/prometheus/api/v1/"+name, hq.token, ""); status != 200 || strings.Contains(string(body), hidden) {
				t.Errorf("%s: %d %s", name, status, body)
			}
			if status, _ := hq.post("/prometheus/api/v1/"+name, "", ""); status != 401 {
				t.Errorf("%s without a token: %d", name, status)
			}
		}
	})

	t.Run("promtool", func(t *testing.T) {
		// Older versions of promtool can send no token and trust no private CA.
		proxy := httptest.NewServer(&httputil.ReverseProxy{Transport: hq.client.Transport, Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "https", Host: hq.APIAddress()})
			r.Out.Header.Set("Authorization", "Bearer "+hq.token)
		}})
		defer proxy.Close()
		for want, args := range map[string][]string{
			fmt.Sprintf(`{node="site"} => %d @`, len(series)): {"instant", "count by (node) (setpoint)", "--time", strconv.FormatInt(end.Unix(), 10)},
			`{node="site"} =>`: {"range", "max by (node) (setpoint)", "--start", strconv.FormatInt(end.Unix()-3600, 10)},
			"simulator":        {"labels", "kind"},
			"/site/devices/s0": {"series", "--match=setpoint"},
		} {
			args = append([]string{"query", args[0], proxy.URL + "/prometheus"}, args[1:]...)
			if out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
				t.Errorf("promtool %v: %v, want %q in:\n%s", args, err, want, out)
			}
		}
	})
}
