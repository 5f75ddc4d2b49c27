package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// TestLookAtLateEventsIsBounded checks that re-evaluating late events counts its findings, the
// earlier reports and its groups towards the state limit. Over the limit, no report is revised.
func TestLookAtLateEventsIsBounded(t *testing.T) {
	for name, c := range map[string]struct {
		count int
		late  bool
	}{"findings": {count: 1}, "late groups": {count: 2, late: true}} {
		p := newPast(t, Rule{ID: ruleID, When: "true", By: []string{"source"}, Count: c.count, Window: time.Second, Severity: model.SeverityInfo})
		for i := range 3000 {
			p.comes(happen(fmt.Sprint(i, " s", i, " x")))
		}
		for i := range 3000 {
			if s := happen(fmt.Sprint(i, " l", i, " x")); i == 0 || i == 2900 || c.late {
				s.Key = model.EventKeyAt(p.now + 1000)
				p.comes(s)
			}
		}
		p.now += model.Time(time.Minute)
		p.engine.Advance(p.now)
		if _, err := p.rule.Review(t.Context(), p.engine.Missed(ruleID), p.engine.Over(), p); err != nil {
			t.Errorf("%s: with room for all: %v", name, err)
		}
		if say, err := p.rule.review(t.Context(), p.engine.Missed(ruleID), p.engine.Over(), p, 1<<20); model.KindOf(err) != model.KindExhausted || len(say.Events) > 0 {
			t.Errorf("%s: with little room %d are told otherwise: %v", name, len(say.Events), err)
		}
	}
}

// TestWhatFollowsIsBounded checks that awaited events, which are retained for some seconds, count
// towards the limit too.
func TestWhatFollowsIsBounded(t *testing.T) {
	e := &Engine{Memory: 1 << 20}
	if err := e.Set([]Rule{{ID: ruleID, When: `name == "fail"`, Then: `name == "in"`, By: []string{"message"}, Count: 1, Window: time.Second, Severity: model.SeverityInfo}}); err != nil {
		t.Fatal(err)
	}
	in := func(second, count int) {
		for i := range count {
			e.Observe(happen(fmt.Sprint(second, " a in ", i, strings.Repeat("x", 1000))))
		}
	}
	for second := range 10 {
		in(6*second, 300) // what is older is forgotten
	}
	if why := e.Stopped(ruleID); why != "" {
		t.Errorf("with few of them it is stopped: %s", why)
	}
	in(60, 2000)
	if e.Stopped(ruleID) == "" {
		t.Error("it remembers all of them")
	}
}

func TestFindingThatBeganTooLongAgoIsOnlyPartlyReviewed(t *testing.T) {
	for hours, want := range map[int]bool{2: false, 20: true} {
		p := newPast(t, Rule{ID: ruleID, When: "true", By: []string{"source"}, Count: 3, Window: 10 * time.Minute, Severity: model.SeverityInfo})
		for minute := range hours * 60 {
			p.comes(happen(fmt.Sprint(minute*60, " a x")))
		}
		late := happen(fmt.Sprint(hours*3600-630, " a x"))
		late.Key = model.EventKeyAt(p.now + 1000)
		p.comes(late)
		p.now += model.Time(time.Hour)
		p.engine.Advance(p.now)
		p.keep(p.engine.Findings())

		result, err := p.rule.Review(t.Context(), p.engine.Missed(ruleID), p.engine.Over(), p)
		if corrected := len(result.Events) > 0; err != nil || result.Partial != want || corrected == want {
			t.Errorf("after %d hours: partial is %t, with the corrections %s: %v", hours, result.Partial, told(result.Events), err)
		}
	}
}
