package series

import (
	"context"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/query/lineage"
)

func TestOnlyItsOwnInputsKeepAnAlertFromClearing(t *testing.T) {
	e := &Evaluator{lastLacks: &lineage.Lacks{}}
	e.lastLacks.Add(lineage.AtLeast(map[string]string{"node": "oslo"}), lineage.Lack{Kind: lineage.Unanswered})
	input := map[string]string{"__name__": "power", "path": "/devices/a", "node": "berlin", "floor": "2"}
	o := Outcome{notGood: []badInput{{labels: input, feeds: new(inputTracer).feeds(input)}}}
	for _, test := range []struct {
		labels   map[string]string
		doubtful bool
	}{
		{map[string]string{"path": "/devices/a", "node": "berlin"}, true},
		{map[string]string{"path": "/devices/b", "node": "berlin"}, false},
		{map[string]string{"node": "berlin", "floor": "2"}, true},
		{map[string]string{"node": "berlin", "floor": "3"}, false},
		{map[string]string{"node": "oslo"}, true},
		{nil, true},
	} {
		if got := e.Doubt(test.labels) != "" || o.Missed(test.labels, nil); got != test.doubtful {
			t.Errorf("%v: got %t", test.labels, got)
		}
	}
}

// evaluated returns an evaluator whose query has given these series.
func evaluated(t *testing.T, gap *apiv1.QueryGap, lacks *lineage.Lacks, all ...map[string]string) (*Evaluator, []Sample) {
	t.Helper()
	e := NewEvaluator(&Rule{Query: "increase(errors[1h]) > 0"}, nil)
	samples, err := e.Evaluate(t.Context(), time.Now, func(_ context.Context, at time.Time) (*apiv1.QueryResponse, *lineage.Lacks, error) {
		answer := &apiv1.QueryResponse{Gaps: []*apiv1.QueryGap{gap}}
		for _, labels := range all {
			answer.Series = append(answer.Series, &apiv1.QuerySeries{Labels: labels, Times: []int64{at.UnixMilli()}, Values: []float64{1}})
		}
		return answer, lacks, nil
	})
	if err != nil || len(samples) != len(all) {
		t.Fatalf("got %+v, %v", samples, err)
	}
	return e, samples
}

func TestIncompleteHistoryIsNoRecovery(t *testing.T) {
	a, b := map[string]string{"path": "/devices/a"}, map[string]string{"path": "/devices/b"}
	lacks := &lineage.Lacks{}
	lacks.Add(lineage.Exactly(a), lineage.Lack{Kind: lineage.Gap, Reason: "failover"})
	e, samples := evaluated(t, &apiv1.QueryGap{Labels: a, Reason: "failover"}, lacks, a, b)
	if samples[0].Caveat == "" || samples[1].Caveat != "" {
		t.Errorf("got %+v", samples)
	}
	if !strings.Contains(e.Doubt(a), "failover") || e.Doubt(b) != "" {
		t.Errorf("the series with the gap: %q, another series: %q", e.Doubt(a), e.Doubt(b))
	}
}

func TestBadSamplesMarkAnAlertButLetItClear(t *testing.T) {
	e, samples := evaluated(t, &apiv1.QueryGap{Labels: map[string]string{"path": "/devices/a"}, Reason: "bad"}, nil, nil)
	if samples[0].Caveat == "" || e.Doubt(nil) != "" {
		t.Errorf("got %+v, and the doubt %q", samples, e.Doubt(nil))
	}
}

func TestAnAlertIsAboutItsTargetWhileThatIsDown(t *testing.T) {
	o := Outcome{Inputs: Set{}, Good: Set{}}
	for _, in := range []struct {
		instance, source string
		good             bool
	}{
		{"up", "/devices/up", true}, {"down", "/devices/down", false},
		{"moved", "/devices/old", false}, {"moved", "/devices/new", true},
		{"twice", "/devices/a", false}, {"twice", "/devices/b", false},
	} {
		labels := map[string]string{"instance": in.instance, labelSource: in.source}
		o.Inputs.Add(labels)
		if in.good {
			o.Good.Add(labels)
		}
	}
	for instance, want := range map[string]string{"up": "/devices/up", "down": "/devices/down", "moved": "/devices/new", "twice": "/", "other": "/"} {
		if got := o.Subject(map[string]string{"instance": instance}, func(model.Path) bool { return true }); got.String() != want {
			t.Errorf("%s: got %s, want %s", instance, got, want)
		}
	}
}

func TestDefaultMessageOfAbsence(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		`absent(load{site="a"})`:     "no data for {series}",
		`absent_over_time(load[5m])`: "no data for {series}",
		`absent(load) or load > 5`:   "{series} is {value}",
		`absent(`:                    "{series} is {value}",
	} {
		if got := (&Rule{Query: query}).Message(); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}
