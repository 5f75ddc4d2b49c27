package query

import (
	"strings"
	"testing"
	"time"
)

func TestQueriesBeyondTheLimitsAreRefusedBeforeTheyRun(t *testing.T) {
	e, now := New(Config{}), time.Now()
	for want, q := range map[string]queryRequest{
		"parse error":          {text: "sum(", end: now},
		"longer than":          {text: strings.Repeat("a", maxQueryBytes+1), end: now},
		"more than 11000":      {text: "a", start: now.Add(-24 * time.Hour), end: now, step: time.Second},
		"a subquery has more":  {text: "max_over_time(max_over_time(vector(1)[1s:1ms])[1y:1d])", end: now},
		"ends before it begin": {text: "a", start: now, end: now.Add(-time.Hour), step: time.Second},
	} {
		if _, err := e.parseQuery(t.Context(), &source{}, q); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func FuzzParameters(f *testing.F) {
	for _, seed := range []string{"1700000000.5", "15s", "NaN", `a{b="c"}`} {
		f.Add(seed)
	}
	e := New(Config{})
	f.Fuzz(func(t *testing.T, text string) {
		if _, step, err := parseRange("start", text, text); err == nil && step < time.Millisecond {
			t.Fatalf("%q is a step of %s", text, step)
		}
		_, _ = e.parseSelectors([]string{text})
		_, _ = e.parseQuery(t.Context(), &source{}, queryRequest{text: text, end: time.Unix(1, 0)})
	})
}
