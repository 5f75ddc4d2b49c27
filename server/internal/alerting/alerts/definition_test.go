package alerts

import (
	"strings"
	"testing"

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
	f.Fuzz(func(t *testing.T, settings string) {
		if s, err := parseSpec(settingsOf(&definitionSchema, settings)); err == nil {
			if text := s.message.Render(func(string) string { return settings }); len(text) > lifecycle.MaxMessageBytes {
				t.Errorf("a message of %d bytes", len(text))
			}
		}
	})
}

func TestValuesStayTextInMessages(t *testing.T) {
	message, err := template.Parse("{{{name}}} says {value}", variableNames)
	if got := message.Render(func(string) string { return "{path}" }); err != nil || got != "{{path}} says {path}" {
		t.Errorf("got %q, %v", got, err)
	}
}
