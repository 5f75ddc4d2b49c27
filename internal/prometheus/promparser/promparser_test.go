package promparser

import (
	"strings"
	"testing"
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
