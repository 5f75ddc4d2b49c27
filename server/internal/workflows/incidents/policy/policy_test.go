package policy

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/timeline"
)

const minute = model.Time(time.Minute)

func policyWith(setting string) (*Policy, error) {
	given, text, _ := strings.Cut(setting, "=")
	return New(model.MustPath("/incident-policies/p"), func(name string) model.Value {
		declared := Schema.Settings[Schema.SettingIndex(name)]
		if name != given {
			return declared.Default
		}
		value, _ := model.ParseText(declared.Type, text)
		return value
	})
}

func facts(definition, site, device, hall string) *Facts {
	path := model.MustPath(site + "/devices/" + device)
	quote := subjects.Quote{Path: model.MustPath("/alerts/" + definition + path.String()), Subject: path}
	return &Facts{
		Alert:  &timeline.Alert{ID: definition + device, Site: model.MustPath(site), Quote: quote, Active: true},
		Device: path, Definition: model.MustPath("/alerts/" + definition), Tags: model.Tags{"hall": hall},
	}
}

func opened(p *Policy, f *Facts) *timeline.Incident {
	in, _ := timeline.Begin(timeline.Entry{}, model.SeverityError, []*timeline.Alert{f.Alert}, minute)
	in.Group = p.Group(f)
	return in
}

func TestWhichIncidentAnAlertJoins(t *testing.T) {
	first, caused := facts("hot", "/a", "pump", "1"), facts("hot", "/b", "fan", "")
	caused.Cause = first.ID
	for i, c := range []struct {
		by       string
		next     *Facts
		after    model.Time
		resolved bool
		want     Fit
	}{
		{"cause", facts("wet", "/a", "pump", ""), 15, false, SameGroup},
		{"cause", facts("wet", "/a", "pump", ""), 16, false, Unrelated},
		{"cause", facts("hot", "/a", "fan", "1"), 1, false, Unrelated},
		{"cause", caused, 600, false, Caused},
		{"site", facts("wet", "/a", "fan", ""), 1, false, SameGroup},
		{"site", facts("hot", "/b", "pump", "1"), 1, false, Unrelated},
		{"site", facts("wet", "/a", "fan", ""), 1, true, Unrelated},
		{"definition", facts("hot", "/b", "fan", ""), 1, false, SameGroup},
		{"tags.hall", facts("wet", "/b", "fan", "1"), 1, false, SameGroup},
		{"site,tags.hall", facts("wet", "/b", "fan", "1"), 1, false, Unrelated},
		{"tags.missing", facts("wet", "/a", "fan", "1"), 1, false, Unrelated},
		{"site", first, 600, false, Recurs},
		{"site", first, 10, true, Reopens},
		{"site", first, 20, true, Unrelated},
	} {
		p, _ := policyWith("group_by=" + c.by)
		in := opened(p, first)
		if c.resolved {
			_ = in.Write(timeline.Entry{ID: "r", Kind: timeline.KindState, Value: timeline.Resolved}, minute)
		}
		if got := p.Fit(in, c.next, p.Group(c.next), (1+c.after)*minute); got != c.want {
			t.Errorf("case %d: got %d, want %d", i, got, c.want)
		}
	}
}

func TestOnlyRecoveryResolves(t *testing.T) {
	p, _ := policyWith("resolve_after=5m")
	for end, want := range map[string]bool{lifecycle.Cleared: true, lifecycle.Withdrawn: false, lifecycle.Shelved: false} {
		f := facts("hot", "/a", "pump", "")
		in := opened(p, f)
		_ = in.Write(timeline.Entry{ID: "e", Kind: timeline.KindAlertChange, Of: f.ID, Value: end}, 10*minute)
		if p.Resolves(in, 14*minute) || p.Resolves(in, 15*minute) != want {
			t.Errorf("wrong after %s", end)
		}
	}
}

func TestTitleIsOneLineOfText(t *testing.T) {
	p, _ := policyWith("title=Hall {tags.hall}, {label}: {message}")
	f := facts("hot", "/a", "pump", "1")
	f.Message = "says {site}\r\n\x1bnow"
	if got := p.Title(f); got != "Hall 1, pump: says {site} now" {
		t.Error(got)
	}
}

func TestMistakesAreNamed(t *testing.T) {
	for setting, want := range map[string]string{
		"group_by=sites": `no field "sites"`, "title={mesage}": "message", "within=-1s": "negative", "severity=high": "severity", "paths=devices": "paths",
	} {
		if _, err := policyWith(setting); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", setting, err)
		}
	}
	for steps, want := range map[string]string{"": "1 to 200", "a\n=> set /a:b 1": "line 2 has only", "a\n\nb => sett /a:b 1": "line 3"} {
		if _, err := ParseSteps(steps); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", steps, err)
		}
	}
}

func FuzzParseSteps(f *testing.F) {
	f.Add("\ufeffCall\r\nStop => set {path}:setpoint 0\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		steps, _ := ParseSteps(text)
		for _, step := range steps {
			if step.Text == "" || step.Text != strings.TrimSpace(step.Text) || len(step.Text) > timeline.MaxValueBytes {
				t.Errorf("%q", step.Text)
			}
		}
	})
}
