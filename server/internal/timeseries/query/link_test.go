package query

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

func TestOnlyWhatTreatsEachSeriesAloneIsAggregatedAtTheOwner(t *testing.T) {
	e := New(Config{})
	e.cfg.Tree = tree.New(tree.Config{})
	for text, want := range map[string]string{
		`sum by (node) (rate(a{b="c"}[5m] offset 1h) * 8)`: "rate(x[5m] offset 1h) * 8",
		"count(a > 1) / 2":                        "x > 1",
		"topk(3, avg(max_over_time(a[1h:1m])))":   "max_over_time(x[1h:1m])",
		"count by (__name__) (a)":                 "x",
		"sum(a * b)":                              "",
		"sum(a > scalar(b))":                      "",
		"stddev(a)":                               "",
		"sum by (__name__) (-a)":                  "",
		"sum(absent(a))":                          "",
		"max_over_time(sum(a)[1h:1m])":            "",
		`sum(label_replace(a, "b", "c", "", ""))`: "",
	} {
		s := &source{reader: &reader{engine: e}, request: queryRequest{text: text, start: time.Unix(9000, 0), end: time.Unix(9000, 0)}}
		prepared, err := e.parseQuery(t.Context(), s, s.request)
		if err == nil {
			_, err = s.plan(t.Context(), prepared)
		}
		got := ""
		for _, a := range s.aggregations {
			got += a.expression
		}
		if err != nil || got != want {
			t.Errorf("%s: got %q (%v), want %q", text, got, err, want)
		}
	}
}

func TestMalformedAggregationsAreRefused(t *testing.T) {
	e, of := New(Config{}), make([]model.Address, 2)
	request := func() *linkv1.AggregateRequest {
		return &linkv1.AggregateRequest{Groups: []uint32{0, 0}, Expression: "x", Operation: "sum", Start: 1000, End: 2000, Step: 1000}
	}
	b, err := e.decodeBatch(of, request())
	if err != nil {
		t.Fatal(err)
	}
	for name, spoil := range map[string]func(*linkv1.AggregateRequest){
		"a group too high": func(q *linkv1.AggregateRequest) { q.Groups[1] = 2 },
		"too few groups":   func(q *linkv1.AggregateRequest) { q.Groups = nil },
		"two selectors":    func(q *linkv1.AggregateRequest) { q.Expression = "x + y" },
		"a range":          func(q *linkv1.AggregateRequest) { q.Expression = "x[1h]" },
		"too costly":       func(q *linkv1.AggregateRequest) { q.Expression = "sum_over_time(sum_over_time(x[2d:1s])[2d:1s])" },
		"too many steps":   func(q *linkv1.AggregateRequest) { q.End, q.Step = 1e9, 1 },
		"no step":          func(q *linkv1.AggregateRequest) { q.Step = 0 },
		"an operation":     func(q *linkv1.AggregateRequest) { q.Operation = "topk" },
	} {
		q := request()
		spoil(q)
		if _, err := e.decodeBatch(of, q); err == nil {
			t.Errorf("a request with %s is accepted", name)
		}
	}
	for name, answer := range map[string]*linkv1.AggregateResponse{
		"another group":   {Groups: []*linkv1.AggregateGroup{{Group: 1, Counts: []uint32{1, 1}, Values: []float64{1, 1}}}},
		"too few steps":   {Groups: []*linkv1.AggregateGroup{{Counts: []uint32{1}, Values: []float64{1}}}},
		"too many series": {Groups: []*linkv1.AggregateGroup{{Counts: []uint32{3, 1}, Values: []float64{1, 1}}}},
		"another series":  {Skipped: []uint32{2}},
		"text as reason":  {Gaps: []*linkv1.AggregateGap{{Reason: "call\nus"}}},
	} {
		if decodeResult(b, answer, &batchResult{totals: make([]total, 2), members: make([]member, 2)}) {
			t.Errorf("an answer with %s is accepted", name)
		}
	}
}
