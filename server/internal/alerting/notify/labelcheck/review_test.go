package labelcheck

import (
	"slices"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/tags"
)

// rule returns the source of an alerting rule with labels like team=db.
func rule(query string, labels ...string) Source {
	table := &model.Table{Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "value", Type: model.TypeString}}}
	for _, label := range labels {
		name, value, _ := strings.Cut(label, "=")
		table.Rows = append(table.Rows, []model.Value{model.String(name), model.String(value)})
	}
	settings := map[string]model.Value{"query": model.String(query), "alertname": model.String("DiskFull"), "labels": model.TableValue(table)}
	return OfDefinition(func(name string) model.Value { return settings[name] })
}

func TestVerdict(t *testing.T) {
	sources := map[string]Source{
		"checks": OfChecks([]string{"fan", "port-down"}, true), "some-checks": OfChecks([]string{"port-down"}, false), "external": {Open: true},
		"db": rule("up == 0", "team=db", "host=web1"), "template": rule("sum by (room) (x)", "team={{ $labels.owner }}", "host={{ $labels.instance }}"),
	}
	for _, test := range []struct{ sources, selector, groupBy, want string }{
		{"checks", "check=port-down", "check", ""},
		{"checks", "chek=port-down", "", `failing: no alert is known to have the label "chek" (did you mean check?)`},
		{"checks", "chek", "", `failing: no alert is known to have the label "chek" (did you mean check?)`},
		{"checks", "check=port-dwn", "", `failing: no alert is known to have check="port-dwn" (did you mean port-down?)`},
		{"checks", "check=", "", ""},
		{"checks", "check=fan, check=port-dwn", "", `warning: no alert is known to have check="port-dwn" (did you mean port-down?)`},
		{"checks", "check!=port-dwn", "", `warning: no alert is known to have check="port-dwn" (did you mean port-down?)`},
		{"checks", "", "chek", `warning: in group_by, no alert is known to have the label "chek" (did you mean check?)`},
		{"some-checks", "check=door", "", `warning: no alert is known to have check="door"`},
		{"checks external", "job=x", "", `warning: no alert is known to have the label "job"`},
		{"db", "team=db, alertname=DiskFull, instance=a", "job", ""},
		{"db", "team=dba", "", `failing: no alert is known to have team="dba" (did you mean db?)`},
		{"db", "alertname=DiskFul", "", `failing: no alert is known to have alertname="DiskFul" (did you mean DiskFull?)`},
		{"db", "tema=db", "", `warning: no alert is known to have the label "tema" (did you mean team?)`},
		{"db external", "team=dba", "", `warning: no alert is known to have team="dba" (did you mean db?)`},
		{"db template", "team=dba", "", `warning: no alert is known to have team="dba" (did you mean db?)`},
		{"db template", "team=ui, host=web2, room=a", "", ""},
	} {
		selector, err := tags.ParseSelector(test.selector)
		if err != nil {
			t.Fatal(err)
		}
		review := NewReview(selector, strings.Fields(test.groupBy))
		for name := range strings.FieldsSeq(test.sources) {
			source := sources[name]
			review.Add(&source)
		}

		problem, warning := review.Verdict()
		got := strings.Replace(problem, "it can match no alert", "failing", 1)
		if warning != "" {
			got += "warning: " + warning
		}
		if got != test.want {
			t.Errorf("%q with %s:\n got %s\nwant %s", test.selector, test.sources, got, test.want)
		}
	}
}

const profile = "kind: modbus\nchecks:\n  door: {value: door, ok: closed}\n  flood: [{value: a}, {value: b}]\n"

func TestChecksOfAProfile(t *testing.T) {
	if s := OfProfile(profile); !slices.Equal(s.Values[LabelCheck], []string{"door", "flood"}) || !s.Fixes(LabelCheck) {
		t.Errorf("got %+v", s)
	}
	if s := OfProfile("checks: ["); s.Fixes(LabelCheck) {
		t.Error("a profile that cannot be read is taken to have no checks")
	}
}

func FuzzOfProfile(f *testing.F) {
	f.Add(profile)
	f.Fuzz(func(_ *testing.T, text string) { OfProfile(text) })
}
