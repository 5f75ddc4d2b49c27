package alerts

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/template"
)

// settingsOf reads "name=text" pairs separated by semicolons. Later ones win.
func settingsOf(s *model.Schema, pairs string) func(string) model.Value {
	return func(name string) model.Value {
		declared := s.Settings[s.SettingIndex(name)]
		v := declared.Default
		for pair := range strings.SplitSeq(pairs, ";") {
			if text, found := strings.CutPrefix(pair, name+"="); found {
				v, _ = model.ParseText(declared.Type, text)
			}
		}
		return v
	}
}

var badDefinitions = map[string]string{
	"when=value > 80 &&":             "when: the condition is wrong in line 1 at character 14",
	"clear=valeu < 75":               "clear: the condition is wrong in line 1 at character 1",
	"when=80":                        "has to be true or false",
	"when=":                          "has no condition",
	"when=size(vars) > 1":            "vars must be followed by a name",
	"query=x > 1":                    "query: a query cannot be combined",
	"baseline=24h":                   "baseline: a baseline needs a query",
	"alertname=A":                    "alertname: an alerting rule needs a query",
	"watch=;query=x;query_offset=1m": "need an alertname",
	"watch=;query=x;alertname=A;labels=name,value\na-b,c":          `labels: row 1: "a-b"`,
	"watch=;query=x;alertname=A;labels=key\na":                     "labels: it needs the 2 columns",
	"watch=;query=x;alertname=A;annotations=name,value\na,{{ b }}": `annotations: a: line 1: function "b"`,
	"watch=;query=x;baseline=1m":                                   "baseline: the season is out of range",
	"watch=;query=x;when=previous > 1":                             "when: a condition on a query cannot read that",
	"watch=;query=x > 1;when=;clear=value < 1":                     "clear: the query alone decides",
	"watch=":                                  "watches nothing",
	"watch=/devices/*:a,/devices/*":           "item 2 names no variable",
	"watch=devices:a":                         "watch: item 1",
	"log=event":                               "either on variables or on events",
	"watch=;log=audit":                        "log: ",
	"watch=;log=event":                        "undeclared reference to 'value'",
	"watch=;log=event;delay=1s":               "delay: this setting applies to variables only",
	"watch=;log=event;when=true;by=path,host": `item 2, "host"`,
	"message=größe {valu}":                    `unknown placeholder "valu" at character 7`,
	"message=at {value":                       "character 4 is not closed",
	"severity=event":                          "severity: ",
	"delay=-1s":                               "delay: the duration is out of range",
	"flap_count=1":                            "flap_count: ",
	"action_limit=0":                          "action_limit: ",
	"on_raise=reboot /devices/a:b":            "on_raise: word 1",
	"on_clear=set /devices/a 1":               "on_clear: word 2",
	"on_raise=call {path}:reset hard":         "word 3 is not NAME=VALUE",
	`on_raise=set {path}:text "open`:          "column",
}

const goodDefinition = "watch=/devices/*:setpoint;when=value > 80;"

func TestBadDefinitionsAreRefusedWithPositionAndHint(t *testing.T) {
	for settings, want := range badDefinitions {
		_, err := parseSpec(settingsOf(&definitionSchema, goodDefinition+settings))
		known, _ := err.(*model.Error) //nolint:errorlint // the router needs it bare
		if known == nil || known.Kind != model.KindInvalid || !strings.Contains(known.Name+": "+known.Error(), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		} else if known.Remedy == "" && known.Name != settingLog && known.Name != settingSeverity { // those list the choices
			t.Errorf("%s: %v has no hint", settings, err)
		}
	}
}

func TestBuiltinsAreValid(t *testing.T) {
	for name := range builtin.Definitions {
		usual := settingsOf(&definitionSchema, "builtin="+name)
		if _, err := parseSpec(func(setting string) model.Value {
			if v, given := builtin.Value(name, setting); given {
				return v
			}
			return usual(setting)
		}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzSettings(f *testing.F) {
	for settings := range badDefinitions {
		f.Add(goodDefinition + settings)
	}
	f.Add(goodDefinition + `principal={"chain":{},"scope":"t","rules":[{"pattern":"/**","right":"view"}]}`)
	f.Add("paths=/a;at=02:00;duration=1h;days=fri-mon")
	f.Fuzz(func(t *testing.T, settings string) {
		if s, err := parseSpec(settingsOf(&definitionSchema, settings)); err == nil {
			if text := s.message.Render(func(string) string { return settings }); len(text) > lifecycle.MaxMessageBytes {
				t.Errorf("a message of %d bytes", len(text))
			}
		}
		if w, err := parseWindow(model.Root, settingsOf(&maintenanceSchema, settings)); err == nil {
			w.Open(model.Time(len(settings)) << 50)
		}
	})
}

func TestValuesStayTextInMessages(t *testing.T) {
	message, err := template.Parse("{{{name}}} says {value}", variableNames)
	if got := message.Render(func(string) string { return "{path}" }); err != nil || got != "{{path}} says {path}" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestMaintenanceSchedule(t *testing.T) {
	const weekend = "at=23:00;duration=3h;days=fri-sat;timezone=Europe/Berlin"
	for _, c := range []struct {
		settings, at string
		open         bool
	}{
		{weekend, "2027-01-01T21:59:59Z", false}, // a Friday in winter
		{weekend, "2027-01-01T22:00:00Z", true},
		{weekend, "2027-01-03T00:59:00Z", true}, // Sunday, begun on Saturday
		{weekend, "2027-01-03T01:00:00Z", false},
		{weekend, "2027-01-03T22:30:00Z", false},
		{weekend, "2027-07-02T21:00:00Z", true}, // summer time
		{weekend + ";until=2027-07-01T00:00:00Z", "2027-07-02T21:00:00Z", false},
		{weekend + ";enabled=false", "2027-07-02T21:00:00Z", false},
		{"at=00:00;duration=1h;days=Sat-Mon", "2027-01-04T00:30:00Z", true},
		{"from=2027-01-01T00:00:00Z;until=2027-01-02T00:00:00Z", "2026-12-31T23:59:59Z", false},
		{"from=2027-01-01T00:00:00Z;until=2027-01-02T00:00:00Z", "2027-01-01T12:00:00Z", true},
	} {
		w, err := parseWindow(model.Root, settingsOf(&maintenanceSchema, "paths=/a;"+c.settings))
		if at, _ := model.ParseTime(c.at); err != nil || w.Open(at) != c.open {
			t.Errorf("%s at %s: want open=%v; error %v", c.settings, c.at, c.open, err)
		}
		at, _ := time.Parse(time.RFC3339, c.at)
		spanned := false
		for start, end := range w.Spans(at.AddDate(0, -1, 0), at.Add(time.Second)) {
			spanned = spanned || !start.After(at) && end.After(at)
		}
		if spanned != c.open {
			t.Errorf("%s at %s: its spans say open=%v", c.settings, c.at, spanned)
		}
	}
	for _, bad := range []string{"", "at=25:00;duration=1h", "at=02:00", "duration=1h", weekend + ";days=fry", weekend + ";timezone=Berlin", weekend + ";paths="} {
		if _, err := parseWindow(model.Root, settingsOf(&maintenanceSchema, "paths=/a;"+bad)); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%q: got %v", bad, err)
		}
	}
}
