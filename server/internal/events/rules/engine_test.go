package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/condition"
	"banyan/internal/ruleevent"
	"banyan/model"
)

var ruleID = model.ContextID{Number: 7}

// happen is an event at a second, from a source: "12 alice in", with its fields behind it.
func happen(text string) *condition.Subject {
	var second float64
	parts := strings.Fields(text)
	_, _ = fmt.Sscan(parts[0], &second)
	at := model.Time(1_800_000_000e9 + second*1e9)
	s := &condition.Subject{KeptEvent: &model.KeptEvent{
		Event: model.Event{Source: parts[1], Name: parts[2], Severity: model.SeverityInfo, Message: strings.Join(parts[2:], " ")}, Committed: at, Key: model.EventKeyAt(at),
	}}
	for _, field := range parts[3:] {
		if name, value, is := strings.Cut(field, "="); is {
			s.Fields = append(s.Fields, model.Argument{Name: name, Value: model.String(value)})
		}
	}
	return s
}

// told renders findings as short texts.
func told(found []model.Event) string {
	var all []string
	for i := range found {
		f := &found[i]
		kind := ""
		if f.Name == ruleevent.Ended {
			kind = "end: "
		}
		all = append(all, fmt.Sprintf("%s%s [%v-%v]", kind, f.Message, float64(f.First-1_800_000_000e9)/1e9, float64(f.Last-1_800_000_000e9)/1e9))
	}
	return strings.Join(all, "; ")
}

func TestRules(t *testing.T) {
	for name, c := range map[string]struct {
		rule   Rule
		events string
		want   string
	}{
		"so many in a window": {
			Rule{When: `name == "fail"`, By: []string{"source"}, Count: 3, Window: 10 * time.Second, Message: "{count} by {source}"},
			"1 a fail; 2 b fail; 3 a fail; 12 a fail; 13 a in; 14 a fail; 15 a fail; 16 a fail; 26 a fail; 40 b fail",
			"3 by a [12-15]; end: 5 by a [12-26]",
		},
		"each once": {
			Rule{When: `true`, By: []string{"source", "name"}, Count: 1, Window: 5 * time.Second, Message: "{name} of {source}, {count} times"},
			"1 a up; 2 a up; 3 b up; 6 a up; 20 a up",
			"up of a, 1 times [1-1]; up of b, 1 times [3-3]; end: up of a, 3 times [1-6]; up of a, 1 times [20-20]",
		},
		"many sources": {
			Rule{When: `name == "fail"`, By: []string{"user"}, Distinct: "source", Count: 3, Window: 10 * time.Second, Message: "{user} from {count}"},
			"1 a fail user=x; 2 a fail user=x; 3 b fail user=x; 4 b fail user=y; 5 c fail; 6 c fail user=x; 7 d fail user=x",
			"x from 4 [1-6]; end: x from 5 [1-7]",
		},
		"one after the other": {
			Rule{When: `name == "fail"`, Then: `name == "in"`, By: []string{"source"}, Count: 2, Window: 10 * time.Second, Message: "{source} {count}"},
			"1 a fail; 2 a in; 3 a fail; 4 b fail; 5 b fail; 6 b fail; 7 c in; 12 a in; 16 b in; 40 a in",
			"a 3 [1-12]; b 4 [4-16]",
		},
		"one without the other": {
			Rule{When: `name == "down"`, Unless: `name == "up"`, By: []string{"source"}, Count: 1, Window: 10 * time.Second, Message: "{source} stays down"},
			"1 a down; 2 b down; 5 a up; 11 b down; 12 c down; 13 c up; 60 a x",
			"b stays down [2-12]",
		},
		"what must come again and again": {
			Rule{When: `name == "beat"`, Unless: `name == "beat"`, By: []string{"source"}, Count: 1, Window: 10 * time.Second, Message: "{source} is silent"},
			"1 a beat; 6 a beat; 16 a beat; 27 a beat; 30 a beat; 90 b x",
			"a is silent [16-26]; a is silent [30-40]",
		},
		"more than usual": {
			Rule{When: `true`, Usual: 3, Count: 4, Window: 10 * time.Second, Message: "{count}"},
			"1 a x; 2 a x; 11 a x; 21 a x; 22 a x; 32 a x; 41 a x; 42 a x; 51 a x; 52 a x; 53 a x; 54 a x; 55 a x; 56 a x; 57 a x",
			"5 [50-55]",
		},
		"parts out of the message": {
			Rule{When: `name == "Failed"`, Pattern: `for (?P<user>\S+) from (?P<address>\S+)`, By: []string{"address"}, Count: 2, Window: 10 * time.Second, Message: "{address}"},
			"1 h Failed password for root from 10.0.0.9; 2 h Failed password for x from 10.0.0.8; 3 h Failed; 4 g Failed password for y from 10.0.0.9",
			"10.0.0.9 [1-4]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.rule.ID, c.rule.Severity = ruleID, model.SeverityWarning
			e := &Engine{}
			if err := e.Set([]Rule{c.rule}); err != nil {
				t.Fatal(err)
			}
			var last model.Time
			for text := range strings.SplitSeq(c.events, "; ") {
				s := happen(text)
				last = s.Committed
				e.Observe(s)
				e.Advance(last)
			}
			e.Advance(last + model.Time(30*time.Second))
			if got := told(e.Findings()); got != c.want {
				t.Errorf("\n got %s\nwant %s", got, c.want)
			}
		})
	}
}
