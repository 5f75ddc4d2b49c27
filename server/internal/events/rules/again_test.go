package rules

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"banyan/internal/condition"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// everyKind has a rule of each kind.
func everyKind() []Rule {
	rules := []Rule{
		{When: `name == "fail"`, By: []string{"source"}, Count: 3, Window: 10 * time.Second, Message: "{count} by {source}"},
		{When: `name == "fail"`, By: []string{"user"}, Distinct: "source", Count: 3, Window: 20 * time.Second, Message: "{count} {user}"},
		{When: `name == "fail"`, Then: `name == "in"`, By: []string{"source", "user"}, Count: 2, Window: 30 * time.Second, Message: "in {source}"},
		{When: `name == "in"`, Unless: `name == "out"`, By: []string{"source"}, Count: 1, Window: 15 * time.Second, Message: "no out {source}"},
		{When: `severity >= debug`, By: []string{"user"}, Usual: 1.5, Count: 3, Window: 10 * time.Second, Message: "more {user}"},
		{When: `true`, By: []string{"name", "source", "user"}, Count: 1, Window: 4 * time.Second, Message: "{name} {source} {user}"},
	}
	for i := range rules {
		rules[i].ID, rules[i].Severity = model.ContextID{Number: uint64(i + 1)}, model.SeverityWarning
	}
	return rules
}

// drawn returns random events in arrival order: most on time, some slightly late, some too late.
func drawn(draw *rand.Rand, count int) []*condition.Subject {
	var all []*condition.Subject
	at := 0.0
	for range count {
		at += draw.ExpFloat64() * 0.7
		s := happen(fmt.Sprintf("%f s%d %s user=u%d", at, draw.IntN(4), []string{"fail", "in", "out"}[draw.IntN(3)], draw.IntN(3)))
		switch draw.IntN(20) {
		case 0:
			s.Committed -= model.Time(time.Minute)
		case 1, 2, 3:
			s.Committed -= model.Time(draw.Int64N(int64(Slack)))
		}
		all = append(all, s)
	}
	return all
}

// TestFindingsDependOnEventsAlone checks that an engine saved and restored at any point has the same
// findings as one that never stopped, however often either clock is advanced.
func TestFindingsDependOnEventsAlone(t *testing.T) {
	needs.Time(t)
	draw := seedtest.Rand(t)
	for range 100 {
		events := drawn(draw, 300)
		run := func(restless bool) (all []model.Event) {
			e := &Engine{}
			if err := e.Set(everyKind()); err != nil {
				t.Fatal(err)
			}
			for _, s := range events {
				e.Observe(s)
				if restless && draw.IntN(3) == 0 {
					e.Advance(s.Key.Time())
				}
				if restless && draw.IntN(20) == 0 {
					var state bytes.Buffer
					if err := e.Save(&state); err != nil {
						t.Fatal(err)
					}
					all = append(all, e.Findings()...)
					e = &Engine{}
					if err := e.Set(everyKind()); err != nil {
						t.Fatal(err)
					}
					if err := e.Restore(state.Bytes(), nil); err != nil {
						t.Fatal(err)
					}
				}
			}
			e.Advance(events[len(events)-1].Key.Time() + model.Time(time.Hour))
			return append(all, e.Findings()...)
		}
		a, b := texts(run(false)), texts(run(true))
		if len(a) < 50 || !slices.Equal(a, b) {
			t.Fatalf("%d and %d findings, and they differ:\n%q\n%q", len(a), len(b), a, b)
		}
	}
}

// TestBehindFindings checks that exactly the events behind a finding can be found again. With
// out-of-order events, the result may include one that arrived after the finding ended. Awaited
// events are found even if they arrived before the rule began to wait.
func TestBehindFindings(t *testing.T) {
	needs.Time(t)
	draw := seedtest.Rand(t)
	rules := everyKind()
	checked := 0
	for round := range 30 {
		events := drawn(draw, 300)
		ordered := round%2 == 0
		if ordered {
			for _, s := range events {
				s.Committed = s.Key.Time()
			}
		}
		e := &Engine{}
		if err := e.Set(rules); err != nil {
			t.Fatal(err)
		}
		for _, s := range events {
			e.Observe(s)
			for _, f := range e.Findings() {
				rule := rules[f.Context.Number-1]
				behind, err := rule.Behind(&f)
				if err != nil {
					t.Fatal(err)
				}
				var count uint64
				for _, of := range events {
					if of.Key <= s.Key && behind(of) {
						count++
					}
				}
				if rule.Usual == 0 && (count < f.Count || count > f.Count && ordered && rule.Then == "") {
					t.Errorf("%s %s stands for %d events, and %d are found", rule.When, told([]model.Event{f}), f.Count, count)
				}
				checked++
			}
		}
	}
	if checked < 500 {
		t.Errorf("only %d findings", checked)
	}
}

// TestWhatFollowsIsMissed checks that an awaited or forbidden event is also recognized as late.
func TestWhatFollowsIsMissed(t *testing.T) {
	for _, rule := range []Rule{{Then: `name == "in"`}, {Unless: `name == "in"`}} {
		rule.ID, rule.When, rule.Count, rule.Window, rule.Severity = ruleID, `name == "fail"`, 1, time.Minute, model.SeverityInfo
		e := &Engine{}
		if err := e.Set([]Rule{rule}); err != nil {
			t.Fatal(err)
		}
		late := happen("2 a in")
		late.Key = happen("9 a x").Key
		e.Observe(happen("1 a fail"))
		e.Observe(late)
		if missed := e.Missed(ruleID); missed.First != late.Committed {
			t.Errorf("then %q, unless %q: missed are %+v", rule.Then, rule.Unless, missed)
		}
	}
}

// texts returns findings in sorted order, since an end is reported with either the next event or the
// next clock tick.
func texts(found []model.Event) []string {
	all := make([]string, len(found))
	for i := range found {
		all[i] = fmt.Sprint(found[i].Context.Number, " ", told(found[i:i+1]), found[i].Count)
	}
	slices.Sort(all)
	return all
}

// TestNumbersAreGivenOnce checks that a rule continues its finding numbers after a change, an idle
// period or a restart.
func TestNumbersAreGivenOnce(t *testing.T) {
	rule := Rule{ID: ruleID, When: "true", Count: 1, Window: time.Second, By: []string{"source"}, Severity: model.SeverityInfo}
	e, last := &Engine{}, int64(0)
	set := func(idle bool) {
		t.Helper()
		rules, ids := []Rule{rule}, []model.ContextID(nil)
		if idle {
			rules, ids = nil, []model.ContextID{ruleID}
		}
		if err := e.Set(rules, ids...); err != nil {
			t.Fatal(err)
		}
	}
	finds := func(event string) {
		t.Helper()
		e.Observe(happen(event))
		for _, f := range e.Findings() {
			if number := f.Fields[1].Value.Int64(); f.Fields[1].Name != FieldFinding || number != last+1 {
				t.Errorf("%s is finding %d, not %d", event, number, last+1)
			}
			last++
		}
	}
	set(false)
	finds("1 a x")
	finds("2 b x")
	rule.Count, rule.Window = 1, time.Minute
	set(false)
	finds("3 c x")
	set(true)
	var state bytes.Buffer
	if err := e.Save(&state); err != nil {
		t.Fatal(err)
	}
	e = &Engine{}
	set(true)
	if err := e.Restore(state.Bytes(), nil); err != nil {
		t.Fatal(err)
	}
	set(false)
	finds("4 d x")
	if last != 4 {
		t.Errorf("%d findings", last)
	}
}

// FuzzRestore: whatever lies in the file, an engine goes on.
func FuzzRestore(f *testing.F) {
	e := &Engine{}
	if err := e.Set(everyKind()); err != nil {
		f.Fatal(err)
	}
	for _, s := range drawn(rand.New(rand.NewPCG(1, 2)), 100) {
		e.Observe(s)
	}
	var state bytes.Buffer
	if err := e.Save(&state); err != nil {
		f.Fatal(err)
	}
	f.Add(state.Bytes())
	f.Fuzz(func(t *testing.T, state []byte) {
		e := &Engine{}
		if err := e.Set(everyKind()); err != nil {
			t.Fatal(err)
		}
		_ = e.Restore(state, nil)
		for _, s := range drawn(rand.New(rand.NewPCG(3, 4)), 50) {
			e.Observe(s)
			e.Advance(s.Key.Time())
		}
	})
}
