package server

import (
	"testing"
	"time"

	"banyan/internal/ruleevent"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/rules"
)

// TestAllThatWasToldIsCompared checks that late events are compared with all earlier findings, even
// more than one page of them. A finding left out would be recorded twice.
func TestAllThatWasToldIsCompared(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq")
	n.makeRule("never", map[string]any{"when": "false"})
	c, _ := n.tree.Lookup(model.MustPath("/rules/never"))
	const findings = 2*correlation.ReadAtOnce + 10
	told := make([]model.Event, findings)
	for i := range told {
		told[i] = model.Event{Name: ruleevent.Incident, Severity: model.SeverityWarning}
	}
	before := model.TimeOf(time.Now())
	if _, err := n.logs.All[model.LogEvent].Add(t.Context(), c.ID, told, nil); err != nil {
		t.Fatal(err)
	}
	past, heard := correlation.RulePast{Findings: n.logs.All[model.LogEvent].Kept, Rule: &rules.Rule{ID: c.ID}}, 0
	err := past.Told(t.Context(), before, func(*model.KeptEvent) bool {
		heard++
		return heard < findings
	})
	if err != nil || heard != findings {
		t.Errorf("%d of %d findings are heard of: %v", heard, findings, err)
	}
}
