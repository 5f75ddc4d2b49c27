package zabbixtemplate

import (
	"fmt"
	"strings"
	"testing"

	"banyan/devices/profiles"
	"banyan/devices/zabbix"
	"banyan/internal/condition"
	"banyan/model"
)

// withItems is a template with one trigger. The item hw is 0 where the device lacks it.
func withItems(expression, recovery string) string {
	if recovery != "" {
		recovery = fmt.Sprintf(", recovery_mode: RECOVERY_EXPRESSION, recovery_expression: %q", recovery)
	}
	return fmt.Sprintf(`zabbix_export: {templates: [{template: T, macros: [{macro: "{$M}", value: "7"}], items: [
  {key: a, triggers: [{name: "Over {$M}", expression: %q%s}]}, {key: b}, {key: s, value_type: CHAR, preprocessing: [{type: DISCARD_UNCHANGED_HEARTBEAT, parameters: [12h]}]},
  {key: errors, preprocessing: [{type: CHANGE_PER_SECOND}]},
  {key: hw, preprocessing: [{type: CHECK_NOT_SUPPORTED, error_handler: CUSTOM_VALUE, error_handler_params: "0"}, {type: MULTIPLIER, parameters: ["0.01"]}]}]}]}`,
		expression, recovery)
}

func parsed(t *testing.T, source string) (p *profiles.Profile) {
	t.Helper()
	r, err := Convert("t", []byte(source), Options{Check: func(name string, source []byte) (err error) {
		p, err = profiles.Parse(name, name, source, map[string]profiles.Check{kindAgent: zabbix.Check})
		return err
	}})
	if err != nil || p == nil || len(p.Checks) == 0 {
		t.Fatal(r, err)
	}
	return p
}

func TestChecksDecideAsTheirTriggers(t *testing.T) {
	const restarted = `last(/T/hw)>0 and last(/T/hw)<10m or last(/T/hw)=0 and last(/T/a)<10m`
	type vars = map[string]model.Value // the device lacks the others
	one, fraction := model.Int64(1), model.Float64(0.2)
	for _, test := range []struct {
		expression string
		vars       vars
		want       string
	}{
		{`last(/T/a)<>1 or last(/T/b)<>1`, vars{"a": one}, "unknown"},
		{`last(/T/a)<>1 or last(/T/b)<>1`, vars{"a": one, "b": one}, "false"},
		{`last(/T/a)=1 or last(/T/b)<>1`, vars{"a": one}, "true"},
		{`last(/T/a)<>last(/T/b)`, vars{"a": one}, "unknown"},
		{`last(/T/a)=1 and last(/T/s)<>"ok"`, vars{"a": one}, "unknown"},
		{`last(/T/a)=1 and find(/T/b,,"ne","1")=1`, vars{"a": one}, "unknown"},
		{`last(/T/a)=1 and find(/T/s,,"eq","ok")=0`, vars{"a": one}, "unknown"},
		{`find(/T/s,,,"fail")=1`, vars{"s": model.String("fan failed")}, "true"},
		{restarted, vars{"a": one}, "true"},
		{restarted, vars{"a": one, "hw": model.Float64(9000)}, "false"},
		{`last(/T/errors)<>0`, vars{"errors": fraction}, "false"},
		{`last(/T/a)=1 and nodata(/T/a,5m)=0`, vars{"a": one}, "true"},
		{`last(/T/a)=1 and (last(/T/b)<5 or timeleft(/T/a,1h,100)<1d)`, vars{"a": one, "b": one}, "true"},
	} {
		check := parsed(t, withItems(test.expression, "")).Checks[0]
		c, err := condition.ParseCheck(check.Warning.When)
		if err != nil {
			t.Fatal(test.expression, err)
		}
		in := &condition.Input{Value: test.vars[check.Variable], Vars: vars{}}
		for _, name := range c.Vars {
			in.Vars[name] = test.vars[name]
		}
		holds, err := c.Holds(in)
		got := fmt.Sprint(holds)
		if err != nil || in.Value.IsNone() {
			got = "unknown"
		}
		if got != test.want {
			t.Errorf("%s on %v is %s, want %s: %s", test.expression, test.vars, got, test.want, check.Warning.When)
		}
	}
}

func TestThresholdsAndFunctions(t *testing.T) {
	for expression, want := range map[string]string{
		`min(/T/errors,5m)>0`:                   `measure: 'floor(min_over(value, "5m"))'`,
		`avg(/T/errors,5m)>0`:                   "sees the decimals",
		`last(/T/a)>{$M}`:                       "message: 'Over {threshold}'",
		`timeleft(/T/a,1h,100)<1d`:              `time_left(value, "1h", 100)`,
		`{T:a.timeleft(1h,,100)}<1d`:            `time_left(value, "1h", 100)`,
		`timeleft(/T/a,1h,1,"power")<1d`:        "with a linear fit",
		`fuzzytime(/T/a,1m)=0`:                  "'!(abs(clock_offset(value, 1)) <= 60)'",
		`change(/T/s) and length(last(/T/s))>0`: "clear_after: '12h'",
		`change(/T/s) and last(/T/s)="x"`:       "its alert ends with the next poll",
		`last(/T/hw)=0`:                         "for which Zabbix takes 0",
		`nodata(/T/a,5m)=1`:                     "missing_for",
		`nodata(/T/a,5m) or last(/T/a)`:         "nodata counts as 0",
	} {
		expect(t, withItems(expression, ""), want)
	}
}

func TestEnteringAStateIsLearned(t *testing.T) {
	for _, test := range [][3]string{
		{`last(/T/a)=2 and last(/T/a,#1)<>last(/T/a,#2)`, `last(/T/a)<>2`, "value == 2|value != 2"},
		{`last(/T/a)<>2 and change(/T/a)<>0`, `last(/T/a)=2 or last(/T/b)=0`, "value != 2|value == 2"},
		{`last(/T/a)=2 and last(/T/a,#1)<>last(/T/a,#2)`, `last(/T/a)=1`, "value == 2 && value != ago(value, 1)|"},
		{`last(/T/a)=2 and last(/T/a,#1)<>last(/T/a,#2)`, ``, "value == 2 && value != ago(value, 1)|"},
	} {
		check := parsed(t, withItems(test[0], test[1])).Checks[0]
		if got := check.Warning.When + "|" + check.Learn; got != test[2] {
			t.Errorf("%v gives %s", test, got)
		}
	}
}

func TestScriptsThatReplaceTexts(t *testing.T) {
	for script, want := range map[string]string{
		"var n;\nswitch(value) { case 'up': n = 6; break; case \"down\": n = 2; break; default: n = 'odd'; }\nreturn n;": "{map: {up: '6', down: '2'}, otherwise: odd}",
		"switch (value) { case 'a': return 1; default: return 0 }":                                                       "{map: {a: '1'}, otherwise: '0'}",
		"return (value=='99' ? 0 : value)":                                                                               "{map: {'99': '0'}}",
		"var n; switch(value) { case 'a': n = 1; case 'b': n = 2; break; default: n = 0 } return n":                      "{}",
		"switch (value) { case 1: return 1; default: return 0 }":                                                         "{}",
		"switch (value) { case 'a': return 1; }":                                                                         "{}",
	} {
		if got := mapScript(script).String(); got != want {
			t.Errorf("%q gives %s", script, got)
		}
	}
}

func withRule(rule string) string {
	return `zabbix_export: {templates: [{template: T, discovery_rules: [{key: d, name: D, ` + rule + `}]}]}`
}

const storage = `type: SNMP_AGENT, snmp_oid: "discovery[{#TYPE},hrStorageType,{#UNIT},hrStorageAllocationUnits]",
  item_prototypes: [{key: "u[{#SNMPINDEX}]", name: Used, type: SNMP_AGENT, snmp_oid: "hrStorageUsed.{#SNMPINDEX}", preprocessing: [{type: MULTIPLIER, parameters: ["{#UNIT}"]}]}]`

func TestDiscoveryRules(t *testing.T) {
	filter := func(macro, pattern string) string {
		return withRule(fmt.Sprintf("%s, filter: {conditions: [{macro: %q, value: %q}]}", storage, macro, pattern))
	}
	expect(t, withRule(storage), "unit_number: {oid: 1.3.6.1.2.1.25.2.3.1.4, type: int64}", "times: unit_number")
	expect(t, filter("{#TYPE}", "hrStorageFixedDisk"), `|| vars.type == "1.3.6.1.2.1.25.2.1.4"))`)
	expect(t, filter("{#TYPE}", ".1.3.6.1.2.1.25.2.1.2"), `|| vars.type == "1.3.6.1.2.1.25.2.1.2"))`)
	expect(t, filter("{#UNIT}", `^\.1\.3\.6\.1\.4`), `("." + vars.unit).matches(`)
	const prototype = `item_prototypes: [{key: "in[{#ID}]", name: "{#NAME}: In"}], preprocessing: `
	expect(t, withRule(prototype+`[{type: STR_REPLACE, parameters: ["{#INSTANCE}", "{#ID}"]}]`), `macros: {'{#ID}': '$[''{#INSTANCE}'']'}`)
	expect(t, withRule(prototype+`[{type: JAVASCRIPT, parameters: ["all = JSON.parse(value).map(function(x) { return {'{#ID}': x.GUID, '{#NAME}': x.Name} }); return JSON.stringify({'data': all})"]}]`),
		`macros: {'{#ID}': '$.GUID', '{#NAME}': '$.Name'}`, "index: ['{#ID}']", "label: name")

	r, err := Convert("t", []byte(filter("{#UNIT}", "@Units")), Options{Macros: map[string]string{"@Units": "!^1$", "{$TYPO}": "1"}, Check: func(string, []byte) error { return nil }})
	if err != nil || !strings.Contains(string(r.File()), `!vars.unit.matches("(?m)^1$")`) || strings.Count(fmt.Sprint(r.Notes), "has no effect") != 1 {
		t.Errorf("with --macro: %v, %v", r, err)
	}
}

func TestSpellingsAndCustomIntervals(t *testing.T) {
	item := func(keys, priority string) string {
		return `zabbix_export: {templates: [{template: T, items: [{key: a, ` + keys + `, triggers: [{name: x, expression: "last(/T/a)>1", priority: ` + priority + `}]}]}]}`
	}
	expect(t, item(`delay: "30s;5m/1-5,09:00-18:00"`, "high"), "critical: 1", "custom intervals are left out", "poll_interval=30s")
	expect(t, item("delay: 1m", "URGENT"), `its priority "URGENT" is unknown`)
}

func TestTheSizeOfAChangeDependsOnTheInterval(t *testing.T) {
	for expression, want := range map[string]bool{"abs(change(/T/a))>10": true, "last(/T/a)>2*last(/T/a,#2)": true, "change(/T/a)>0": false, "last(/T/a)<>last(/T/a,#2)": false} {
		_, notes, _ := convert(`zabbix_export: {templates: [{template: T, items: [{key: b}, {key: a, delay: 1h, triggers: [{name: x, expression: "` + expression + `"}]}]}]}`)
		if strings.Contains(notes, "over 1h in Zabbix") != want {
			t.Errorf("%s: %s", expression, notes)
		}
	}
}
