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

// TestIncidentOfIncidents checks that findings at several sites become one finding above them. It
// names the sites and, once they have sent their final reports, counts all their events.
func TestIncidentOfIncidents(t *testing.T) {
	all := Rule{By: []string{"user"}, Distinct: "path", Count: 2, Window: time.Minute, Message: "{count} of {user} at {distinct}"}
	for when, want := range map[string]string{
		`name == "incident"`: "6 of x at /north, /south; end: 16 of x at /north, /south, /west", // 5 + 4 + 7
		`severity >= info`:   "6 of x at /north, /south; end: 16 of x at /north, /south, /west",
		// A rule that counts only final reports counts all the events behind them.
		`name == "incident_end"`: "9 of x at /north, /south; end: 16 of x at /north, /south, /west",
	} {
		all.When, all.ID, all.Severity = when, ruleID, model.SeverityCritical
		centre := engineOf(t, all)
		sites := map[string]*Engine{}
		names := []string{"/north", "/south", "/west"}
		for i, name := range names {
			sites[name] = engineOf(t, Rule{ID: model.ContextID{Number: uint64(i + 10)}, When: `name == "fail"`, By: []string{"user"}, Count: 3, Window: 10 * time.Second, Severity: model.SeverityWarning})
		}
		for second := range 100 {
			for i, name := range names {
				s := happen(fmt.Sprintf("%d.%d a fail user=x", second, i))
				if second < []int{5, 4, 7}[i] {
					sites[name].Observe(s)
				}
				sites[name].Advance(s.Committed)
				for _, f := range sites[name].Findings() {
					centre.Observe(&condition.Subject{Path: name, KeptEvent: &model.KeptEvent{Event: f, Committed: s.Committed, Key: s.Key}})
				}
				centre.Advance(s.Committed)
			}
		}
		var got []string
		for _, f := range centre.Findings() {
			got = append(got, map[string]string{ruleevent.Ended: "end: "}[f.Name]+f.Message)
			if named := fieldOf(&f, FieldDistinct); !strings.HasSuffix(f.Message, named) || named == "" {
				t.Errorf("%s names %q", f.Message, named)
			}
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s\n got %s\nwant %s", when, strings.Join(got, "; "), want)
		}
	}
}

// TestLastWordsMayComeLate checks that final reports may arrive late, as after an outage, but are not
// attributed to anything that began after them.
func TestLastWordsMayComeLate(t *testing.T) {
	for _, c := range []struct {
		committed string
		want      uint64
	}{{"12", 9}, {"0", 5}} {
		e := engineOf(t, Rule{ID: ruleID, When: `name == "incident"`, Count: 1, Window: time.Minute, Severity: model.SeverityInfo})
		first, last := happen("1 a incident"), happen(c.committed+" a incident_end")
		first.Count, last.Count = 5, 9
		last.Fields, last.Key = []model.Argument{{Name: FieldTold, Value: model.Int64(5)}}, happen("40 a x").Key
		e.Observe(first)
		e.Observe(last)
		e.Advance(happen("200 a x").Committed)
		if found := e.Findings(); found[len(found)-1].Count != c.want {
			t.Errorf("one of second %s: %s", c.committed, told(found))
		}
	}
}

func engineOf(t *testing.T, rule Rule) *Engine {
	t.Helper()
	e := &Engine{}
	if err := e.Set([]Rule{rule}); err != nil {
		t.Fatal(err)
	}
	return e
}

func fieldOf(e *model.Event, field string) string {
	for i := range e.Fields {
		if e.Fields[i].Name == field {
			return e.Fields[i].Value.Text()
		}
	}
	return ""
}
