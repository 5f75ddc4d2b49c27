package lineage

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
)

var promQL = parser.NewParser(parser.Options{})

func labelsOf(t *testing.T, text string) map[string]string {
	t.Helper()
	of, err := promQL.ParseMetric(text)
	if err != nil {
		t.Fatal(err)
	}
	return of.Map()
}

func routesOf(t *testing.T, query string) Routes {
	t.Helper()
	expression, err := promQL.ParseExpr(query)
	if err != nil {
		t.Fatal(query, err)
	}
	return RoutesOf(expression)
}

// without returns what a query lacks if these series cannot be read.
func without(routes Routes, dark ...map[string]string) *Lacks {
	lacks := &Lacks{}
	for _, r := range routes {
		for _, of := range dark {
			if r.maySelect(of[labelName], Exactly(of)) {
				lacks.AddInput(r, Exactly(of), Lack{Path: model.MustPath("/sites/north")})
			}
		}
	}
	return lacks
}

func TestOnlyWhatDependsOnAnInputLacksIt(t *testing.T) {
	dark := labelsOf(t, `a{job="app",instance="north:80",le="1"}`)
	const north, south, db = `{job="app",instance="north:80",le="1"}`, `{job="app",instance="south:80",le="1"}`, `{job="db",instance="south:81",le="1"}`
	for _, test := range []struct{ query, lacking, whole string }{
		{`rate(a[5m]) > 1`, north, south},
		{`sum(a)`, `{}`, ""},
		{`sum by (job) (a)`, `{job="app"}`, `{job="db"}`},
		{`sum by (floor) (a)`, `{}`, `{floor="2"}`},
		{`sum without (le) (a)`, `{job="app",instance="north:80"}`, `{job="app",instance="south:80"}`},
		{`topk(1, a)`, db, ""},
		{`topk by (job) (1, a)`, south, db},
		{`a > on (job) group_left avg by (job) (a)`, south, db},
		{`b * on (instance) group_left (job) a`, `{job="x",instance="north:80"}`, `{job="app",instance="south:80"}`},
		{`b unless on (job) a`, south, db},
		{`a or b`, north, south},
		{`a or on (job) b`, south, db},
		{`b > scalar(a)`, db, ""},
		{`absent(a{job="app"}) or b`, `{job="app"}`, south},
		{`histogram_quantile(0.9, a)`, `{job="app",instance="north:80"}`, `{job="app",instance="south:80"}`},
		{`sum by (host) (label_replace(a, "host", "$1", "instance", "(.*):.*"))`, `{host="north"}`, `{host="south"}`},
		{`sum by (id) (label_join(a, "id", "/", "job", "instance"))`, `{id="app/north:80"}`, `{id="app/south:80"}`},
		{`sum(a{job="db"})`, "", `{}`},
	} {
		lacks := without(routesOf(t, test.query), dark)
		if test.lacking != "" && len(lacks.Of(labelsOf(t, test.lacking))) == 0 {
			t.Errorf("%s: %s lacks nothing", test.query, test.lacking)
		}
		if test.whole != "" && len(lacks.Of(labelsOf(t, test.whole))) > 0 {
			t.Errorf("%s: %s lacks the input", test.query, test.whole)
		}
	}
}

func TestOnlyAbsentIsPutDownToTheMissingInput(t *testing.T) {
	for query, want := range map[string]bool{
		`absent(a)`: true, `absent_over_time(a[5m]) == 1`: true, `absent(sum(a) > 0)`: true, `b > 1 or absent(a)`: true, `b and on () absent(a)`: true,
		`sum(a) > 1`: false, `count(a) < 2`: false, `b unless on () a`: false, `b unless on () absent(a)`: false,
		`absent(absent(a))`: false, `absent(a) or on () b`: false, `sum(absent(a) or b)`: false,
	} {
		lacks := without(routesOf(t, query), labelsOf(t, `a{job="app"}`)).Of(nil)
		if got := slices.ContainsFunc(lacks, func(l Lack) bool { return l.Absence }); got != want {
			t.Errorf("%s: got %t", query, got)
		}
	}
}

func TestLacksPassThroughRecordingRules(t *testing.T) {
	rule := without(routesOf(t, `sum by (job) (a)`), labelsOf(t, `a{job="app"}`)).Labelled(map[string]string{"env": "prod"})
	for _, test := range []struct {
		query, series string
		visible       bool
		want          string
	}{
		{`sum(r)`, `{}`, true, "/sites/north"},
		{`sum(r)`, `{}`, false, "/"},
		{`r`, `{job="app",env="prod",node="hq"}`, true, "/sites/north"},
		{`r`, `{job="db",env="prod"}`, true, ""},
		{`sum(r{env="test"})`, `{}`, true, ""},
		{`sum(other)`, `{}`, true, ""},
	} {
		lacks, got := &Lacks{}, ""
		lacks.Inherit(routesOf(t, test.query), Recorded{"r", rule, func(model.Path) bool { return test.visible }})
		for _, l := range lacks.Of(labelsOf(t, test.series)) {
			got += l.Path.String()
		}
		if got != test.want {
			t.Errorf("%s, %s: got %q, want %q", test.query, test.series, got, test.want)
		}
	}
}

func randomQuery(r *rand.Rand, depth int) string {
	one := func(all ...string) string { return all[r.IntN(len(all))] }
	if depth == 0 {
		return one("a", "b", `a{job="1"}`, `b{site!="2"}`, "max_over_time(a[1m])")
	}

	x, y := randomQuery(r, depth-1), randomQuery(r, r.IntN(depth))
	names := one("()", "(job)", "(site)", "(job, site)", "(le)", "(job, le, site)")
	grouping, matching := one("by ", "without ")+names, one("on ", "ignoring ")+names
	return one(
		fmt.Sprintf("%s %s (%s)", one("sum", "count", "max"), grouping, x),
		fmt.Sprintf("%s %s (%s, %s)", one("topk", "bottomk", "quantile"), grouping, one("1", "scalar(count(b)) / 4"), x),
		fmt.Sprintf(`count_values %s ("site", %s)`, grouping, x),
		fmt.Sprintf("(%s) %s %s (%s)", x, one("and", "or", "unless", "+", ">", "> bool"), one("", matching), y),
		fmt.Sprintf("(%s) %s %s %s %s (%s)", x, one("*", "<"), matching, one("group_left", "group_right"), one("()", "(le)", "(site)"), y),
		fmt.Sprintf(one("(%s) > 50", "absent(%s)", "absent((%s))", "absent((%s) > 50)", "vector(scalar(%s))", "b > scalar(%s)", "histogram_quantile(0.5, %s)", "max_over_time((%s)[1m:1s])"), x),
		fmt.Sprintf(one(`label_replace(%s, "job", "x$1", "site", "(1)")`, `label_replace(%s, "le", "", "job", ".*")`, `label_join(%s, "site", "-", "job", "le")`), x),
	)
}

type seriesSet struct {
	all []promql.Series
	at  int
}

func (s *seriesSet) Next() bool                      { s.at++; return s.at <= len(s.all) }
func (s *seriesSet) At() storage.Series              { return promql.NewStorageSeries(s.all[s.at-1]) }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }

// evaluate returns the series of a result as texts with their values, and their labels.
func evaluate(ctx context.Context, engine *promql.Engine, query string, all []promql.Series) (map[string]map[string]string, error) {
	source := &storage.MockQueryable{MockQuerier: &storage.MockQuerier{SelectMockFunction: func(_ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
		return &seriesSet{all: slices.DeleteFunc(slices.Clone(all), func(s promql.Series) bool {
			return slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.Metric.Get(m.Name)) })
		})}
	}}}
	q, err := engine.NewInstantQuery(ctx, source, nil, query, time.UnixMilli(2000))
	if err != nil {
		return nil, err
	}
	defer q.Close()

	vector, err := q.Exec(ctx).Vector()
	found := map[string]map[string]string{}
	for _, s := range vector {
		found[fmt.Sprintf("%s %.6g", s.Metric, s.F)] = s.Metric.Map()
	}
	return found, err
}

// TestEveryChangedSeriesLacksTheInput lets Prometheus's engine evaluate random queries with and
// without some series. Whatever differs must have been named.
func TestEveryChangedSeriesLacksTheInput(t *testing.T) {
	needs.Time(t)
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 1e6, Timeout: time.Minute, Parser: promQL})
	r, changed := rand.New(rand.NewPCG(1, 2)), 0
	for range 5000 {
		var all, healthy []promql.Series
		var dark []map[string]string
		for i := range 2 * 27 {
			value := func(n int) string { return strings.TrimPrefix(fmt.Sprint(n%3), "0") }
			of := labels.FromStrings(labelName, "ab"[i%2:][:1], "job", value(i/2), "site", value(i/6), "le", value(i/18)).WithoutEmpty()
			s := promql.Series{Metric: of, Floats: []promql.FPoint{{T: 1000, F: 100 * r.Float64()}}}
			switch n := r.IntN(20); {
			case n == 0:
				all, dark = append(all, s), append(dark, of.Map())
			case n < 4:
				all, healthy = append(all, s), append(healthy, s)
			}
		}

		depth := 1 + r.IntN(3)
		query := randomQuery(r, depth)
		whole, invalid := evaluate(t.Context(), engine, query, all)
		partial, err := evaluate(t.Context(), engine, query, healthy)
		mayTie := depth > 1 && (strings.Contains(query, "topk") || strings.Contains(query, "bottomk"))
		if invalid != nil || err != nil || mayTie { // which of equals they take is arbitrary
			continue
		}

		lacks, both := without(routesOf(t, query), dark...), maps.Clone(whole)
		maps.Copy(both, partial)
		for text, of := range both {
			if whole[text] != nil && partial[text] != nil {
				continue
			}
			named := lacks.Of(of)
			if !slices.ContainsFunc(slices.Collect(maps.Values(partial)), func(other map[string]string) bool { return Exactly(other).Matches(of) }) {
				named = slices.DeleteFunc(named, func(l Lack) bool { return l.OnlyAdds })
			}
			changed++
			if len(named) == 0 {
				t.Fatalf("%s without %v: %s has changed, but lacks nothing", query, dark, text)
			}
		}
	}
	if changed < 1000 {
		t.Errorf("only %d series have changed", changed)
	}
}

func TestQueryShowsOtherPathsOnlyThroughValuesAndLabels(t *testing.T) {
	for query, own := range map[string]bool{
		`rate(a[5m]) / rate(b[5m]) > 1`:       true,
		`sum by (path) (a) > 1`:               true,
		`a > on () group_left max(a)`:         true,
		`a > scalar(b) unless on () c`:        true,
		`a > on () group_left (customer) b`:   false,
		`a > bool on () group_left b`:         false,
		`b > on () group_right a`:             false,
		`a / scalar(sum(a))`:                  false,
		`a * on (node) group_left b`:          false,
		`label_join(a, "path", "", "serves")`: false,
	} {
		if got := routesOf(t, query).Shown().Keep("path"); got != own {
			t.Errorf("%s shows only its own path: %v", query, got)
		}
	}
}
