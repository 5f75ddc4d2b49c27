package promparser

import (
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
)

func TestErrorsNameNoFeatureFlag(t *testing.T) {
	for query, want := range map[string]string{
		"limitk(3, load)": "1:1: Banyan does not have limitk()",
		"1 + double_exponential_smoothing(load[1h], 0.3, 0.3)": "1:5: Banyan does not have double_exponential_smoothing()",
		"holt_winters(load[1h], 0.3, 0.3)":                     "Banyan does not have holt_winters()",
		"a + fill(0) b":                                        "Banyan does not have fill()",
		"rat(load[1h])":                                        "parse error: unknown function",
	} {
		if _, err := New().ParseExpr(query); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", query, err)
		}
	}
}

func FuzzParseExpr(f *testing.F) {
	f.Add("limit_ratio(0.5, sort_by_label(load, 'job'))")
	f.Fuzz(func(t *testing.T, query string) {
		_, err := stableParser{parser.NewParser(parser.Options{})}.ParseExpr(query)
		if err != nil && strings.Contains(err.Error(), "--enable-feature") && !strings.Contains(query, "enable") {
			t.Errorf("%s: %v", query, err)
		}
	})
}
