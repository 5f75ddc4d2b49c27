package devices

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestLeftOutCoversEveryMetricWithinItsLimit(t *testing.T) {
	if got := NewLeftOut([]string{"b", "a, b", "b"}, map[string]string{"job": "a b"}); got != `a*,b {"job":"a b"}` || got.Labels()["job"] != "a b" {
		t.Errorf("got %s", got)
	}

	var metrics []string
	for i := range 3000 {
		metrics = append(metrics, fmt.Sprintf("m%04d_total", i))
	}
	got := NewLeftOut(metrics, nil)
	listed := slices.Collect(got.Metrics())
	for _, name := range metrics {
		covers := func(pattern string) bool { return strings.HasPrefix(name, strings.TrimSuffix(pattern, "*")) }
		if len(got) > maxLeftOutNames || !slices.ContainsFunc(listed, covers) {
			t.Fatalf("%s: got %s", name, got)
		}
	}
}
