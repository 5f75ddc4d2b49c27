package rules

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
)

func TestWrongRules(t *testing.T) {
	for says, spoil := range map[string]func(*Rule){
		"":                                  func(*Rule) {},
		"wrong in line 1":                   func(r *Rule) { r.When = `severty == 3` },
		"undeclared reference to 'x'":       func(r *Rule) { r.Then = `x == 3` },
		"a count of 0":                      func(r *Rule) { r.Count = 0 },
		"at most 256":                       func(r *Rule) { r.Distinct, r.Count = "source", 300 },
		"a window of 1ms":                   func(r *Rule) { r.Window = time.Millisecond },
		"an event and for its absence":      func(r *Rule) { r.Then, r.Unless = "true", "true" },
		"a rule with `usual` cannot have":   func(r *Rule) { r.Usual, r.Then = 2, "true" },
		"0.5 times as many as usual":        func(r *Rule) { r.Usual = 0.5 },
		"cannot be read":                    func(r *Rule) { r.Pattern = "(" },
		"repeats too much":                  func(r *Rule) { r.Pattern = "(abcdefgh){900}" },
		"names {who}, which a finding does": func(r *Rule) { r.Message = "by {who}" },
		"a { without its }":                 func(r *Rule) { r.Message = "by {" },
		`grouped by "source": the name is reserved or used twice`: func(r *Rule) { r.By = []string{"source", "source"} },
		`grouped by "depth"`:          func(r *Rule) { r.By = []string{"fields.depth"} },
		`grouped by "late"`:           func(r *Rule) { r.By = []string{"fields.late"} },
		"`by` or `distinct` is empty": func(r *Rule) { r.By = []string{""} },
		"has no severity":             func(r *Rule) { r.Severity = 0 },
	} {
		r := Rule{When: "true", Count: 1, Window: time.Minute, Severity: model.SeverityInfo, By: []string{"source"}, Message: "{count} by {source}"}
		spoil(&r)
		err := r.Check()
		if says == "" && err != nil || says != "" && (err == nil || !strings.Contains(err.Error(), says) || model.KindOf(err) != model.KindInvalid) {
			t.Errorf("%q: %v", says, err)
		}
	}
}

// TestRulesEndWithWhatRulesFind: two rules that each match everything do not find each other's findings for ever.
func TestRulesEndWithWhatRulesFind(t *testing.T) {
	e := &Engine{}
	rules := []Rule{{ID: model.ContextID{Number: 1}}, {ID: model.ContextID{Number: 2}}}
	for i := range rules {
		rules[i].When, rules[i].Count, rules[i].Window, rules[i].Severity, rules[i].By = "true", 1, time.Second, model.SeverityInfo, []string{"message"}
		rules[i].Message = "{message}" + strings.Repeat("+", i+1)
	}
	if err := e.Set(rules); err != nil {
		t.Fatal(err)
	}
	e.Observe(happen("1 a boom"))
	total := 0
	for found := e.Findings(); len(found) > 0; found = e.Findings() {
		total += len(found)
		for i := range found {
			s := happen("1 a x")
			s.Event = found[i]
			e.Observe(s)
		}
	}
	if total != 2*maxDepth {
		t.Errorf("%d findings", total)
	}
}

// TestOneRuleForgetsItsOldest: what a flood of new keys takes is bounded.
func TestOneRuleForgetsItsOldest(t *testing.T) {
	e := &Engine{}
	if err := e.Set([]Rule{{ID: ruleID, When: "true", Count: 2, Window: time.Hour, Severity: model.SeverityInfo, By: []string{"message"}}}); err != nil {
		t.Fatal(err)
	}
	s := happen("1 a x")
	for i := range maxGroups + 500 {
		s.Message, s.Committed = strings.Repeat("x", i%7)+time.Duration(i).String(), s.Committed+1000
		s.Key = model.EventKeyAt(s.Committed)
		e.Observe(s)
	}
	if counts, groups := e.Counts(ruleID); groups != maxGroups || counts.Forgotten != 500 || counts.Matched != maxGroups+500 {
		t.Errorf("%+v, %d groups", counts, groups)
	}
}

// TestOddEventsHarmNobody checks that neither an event from a clock that is ahead nor one with an
// impossible count affects the findings or their timing.
func TestOddEventsHarmNobody(t *testing.T) {
	e := &Engine{}
	rules := []Rule{
		{ID: model.ContextID{Number: 1}, When: `name == "fail"`, By: []string{"source"}, Count: 3, Window: 10 * time.Second, Message: "{source}"},
		{ID: model.ContextID{Number: 2}, When: `name == "open"`, Unless: `name == "close"`, By: []string{"source"}, Count: 1, Window: 10 * time.Second, Message: "{source} is open"},
	}
	for i := range rules {
		rules[i].Severity = model.SeverityInfo
	}
	if err := e.Set(rules); err != nil {
		t.Fatal(err)
	}
	ahead := happen("1 a fail")
	ahead.Committed += model.Time(time.Hour)
	e.Observe(ahead)
	ahead = happen("1 x open")
	ahead.Committed += model.Time(time.Hour)
	e.Observe(ahead)
	for _, text := range []string{"2 y open", "3 a fail", "4 a fail", "5 b fail", "6 b fail"} {
		s := happen(text)
		if s.Source == "b" {
			s.Count = 1<<63 - 1
		}
		e.Observe(s)
	}
	e.Advance(happen("60 a x").Committed)
	found := e.Findings()
	for i := range found {
		if err := found[i].Validate(); err != nil {
			t.Error(err)
		}
	}
	if got := told(found); got != "a [1-4]; b [5-5]; x is open [1-11]; y is open [2-12]" {
		t.Error(got)
	}
}
