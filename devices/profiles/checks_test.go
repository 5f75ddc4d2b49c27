package profiles_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/model"
)

func withChecks(checks string) (*profiles.Profile, error) {
	source := "kind: any\npoints: {heat: {type: float64}, door: {type: string}, pump: {values: {1: running, 2: idle, 3: jammed}}}\ntables: {probes: {columns: {heat: {type: int64}}}}\nchecks:\n  " + checks + "\n"
	return profiles.Parse("p.yaml", "p", []byte(source), map[string]profiles.Check{"any": func(*profiles.Profile) {}})
}

func TestChecksTakeDefaultsByName(t *testing.T) {
	p, err := withChecks(`temperature: [{table: probes, value: heat, warning: 30}, {value: heat, critical: none, delay: 0s}, {value: door, critical_when: 'value == "hot"'}]`)
	if err != nil {
		t.Fatal(err)
	}
	row, point, state := p.Checks[0], p.Checks[1], p.Checks[2]
	if *row.Warning.Threshold != 30 || *row.Critical.Threshold != 90 || row.Delay != time.Minute || !strings.Contains(row.Message, "{label}") {
		t.Errorf("for rows: %+v", row)
	}
	if *point.Warning.Threshold != 75 || point.Critical.Threshold != nil || point.Delay != 0 || !strings.Contains(point.Message, "heat") {
		t.Errorf("for a point: %+v", point)
	}
	if state.Warning != (profiles.Level{}) || state.Critical != (profiles.Level{When: `value == "hot"`}) {
		t.Errorf("for a state: %+v", state)
	}
}

func TestOnlyListedStatesAreHealthy(t *testing.T) {
	for check, healthy := range map[string]string{
		`{value: pump, ok: Running|idle}`:                     "running idle",
		`{value: door, ok: run.*}`:                            "running",
		`{value: pump, ok: idle|7}`:                           "idle 7",
		`{value: pump, ok_when: 'value == "idle"'}`:           "idle",
		`{value: pump, ok: .*, warning_when: 'value != "7"'}`: "7",
	} {
		p, err := withChecks("pump: " + check)
		if err != nil {
			t.Fatal(err)
		}
		warns, err := condition.ParseCheck(p.Checks[0].Warning.When)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, state := range []string{"running", "idle", "jammed", "7", ""} {
			if holds, err := warns.Holds(&condition.Input{Value: model.String(state)}); !holds && err == nil {
				got = append(got, state)
			}
		}
		if strings.Join(got, " ") != healthy {
			t.Errorf("%s is ok for %q, expected %q", check, got, healthy)
		}
	}
}

func TestMistakesInChecks(t *testing.T) {
	for checks, want := range map[string][2]string{
		"Hot: {value: heat}":                               {"5:3", "cannot be the name of a check"},
		"hot: {warning: 1}":                                {"5:8", "has no value"},
		"hot: {value: haet, warning: 1}":                   {"5:16", "did you mean heat"},
		"hot: {table: x, value: heat}":                     {"5:16", "there is no table"},
		"hot: {value: heat}":                               {"5:8", "it can never fail"},
		"hot: {value: heat, warnign: 1}":                   {"5:22", "did you mean warning"},
		"hot: {value: heat, warning: value > 1}":           {"5:31", "belongs in warning_when"},
		"hot: {value: door, warning: 1}":                   {"5:31", "no number"},
		"hot: {value: heat, warning: 2, critical: 1}":      {"5:31", "is reached before warning"},
		"hot: {value: heat, warning_when: valeu > 1}":      {"5:36", "undeclared reference"},
		"hot: {value: door, warning_when: value == 1}":     {"5:36", "can never hold"},
		"hot: {value: heat, warning_limit: vars.limit}":    {"5:37", `there is no "limit"`},
		"hot: {value: heat, warning: 1, measure: '\"a\"'}": {"5:43", "number"},
		"hot: {value: pump, ok: runnin|idle}":              {"5:26", "did you mean running"},
		"hot: {value: door, ok: '(shut'}":                  {"5:26", "missing closing )"},
		"hot: {value: pump, ok: idle, unless: vars.dor}":   {"5:40", `there is no "dor"`},
		"hot: {value: heat, warning: 1, hysteresis: -1}":   {"5:46", "negative"},
	} {
		if _, err := withChecks(checks); !strings.Contains(fmt.Sprint(err), "p.yaml:"+want[0]+":") || !strings.Contains(fmt.Sprint(err), want[1]) {
			t.Errorf("%s: got %v, expected %q", checks, err, want)
		}
	}
}

// FuzzChecks: the measure of a check that is accepted can be compiled.
func FuzzChecks(f *testing.F) {
	f.Add(`hot: {value: heat, measure: value * 2.0, warning: 1, critical_when: 'vars.door == "open"'}`)
	f.Fuzz(func(t *testing.T, checks string) {
		p, err := withChecks(checks)
		if err != nil {
			return
		}
		for _, c := range p.Checks {
			if _, err := condition.ParseMeasure(c.Measure); c.Measure != "" && err != nil {
				t.Error(err)
			}
		}
	})
}
