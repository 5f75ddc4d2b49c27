package zabbixtemplate

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"banyan/devices/profiles"
	"banyan/devices/snmp"
	"banyan/devices/zabbix"
)

func convert(source string) (profile, notes string, err error) {
	r, err := Convert("t", []byte(source), Options{Check: func(name string, source []byte) error {
		_, err := profiles.Parse(name, name, source, map[string]profiles.Check{kindSNMP: snmp.Check, kindAgent: zabbix.Check})
		return err
	}})
	if err != nil {
		return "", "", err
	}
	for _, n := range r.Notes {
		notes += fmt.Sprintln(n.Line, n.Text)
	}
	return string(r.File()), notes, nil
}

func expect(t *testing.T, source string, wanted ...string) {
	t.Helper()
	profile, notes, err := convert(source)
	for _, want := range wanted {
		if got := fmt.Sprint(profile, notes, err); !strings.Contains(got, want) {
			t.Errorf("no %s in\n%s", want, got)
		}
	}
}

func cabinet(t testing.TB) string {
	source, err := os.ReadFile("testdata/cabinet.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return string(source)
}

func TestWhatIsLeftOutIsReported(t *testing.T) {
	expect(t, cabinet(t), "depends_on: [door-is]", `warning_limit: 'vars.fan == "rear" ? 900.0 : 500.0'`,
		`27 trigger "Silent" is not converted`, `41 item "snmptrap.fallback" is not converted`, `58 "graph_prototypes" is left out`)
}

func withTrigger(expression string) string {
	return `{"zabbix_export": {"templates": [{"template": "T", "macros": [{"macro": "{$M}", "value": "2K"}], "items": [
		{"key": "a", "triggers": [{"name": "x", "expression": ` + fmt.Sprintf("%q", expression) + `}]},
		{"key": "b[1,\"],\"]", "name": "b"}, {"key": "s", "value_type": "CHAR"}]}]}}`
}

func TestTriggers(t *testing.T) {
	for expression, want := range map[string]string{
		`last(/T/a)>={$M}`:                       "warning: 2048\n",
		`5>last(/T/a)`:                           "below: true\n            strict: true",
		`{avg(300)}>1`:                           `avg_over(value, "5m")`,
		`{T:a.diff()}=1`:                         "'value != ago(value, 1)'",
		`{T:a.last(0)}#1 & {T:s.str(up)}=0`:      `'value != 1 && !vars.s.contains("up")'`,
		`last(/T/a)/last(/T/b[1,"],"])*100>9`:    "'divide(value, vars.b) * 100.0'",
		`(last(/T/a)=1 or last(/T/a)=2) and 1=1`: "'value == 1 || value == 2'",
		`count(/T/a,#5,"gt","3")>2`:              `count_over(value, 5, ">", 3)`,
		`last(/T/a,#3)<>0 and last(/T/s)="ok"`:   `'ago(value, 2) != 0 && string(vars.s) == "ok"'`,
		`{TRIGGER.VALUE}=0 and last(/T/a)>85 or {TRIGGER.VALUE}=1 and last(/T/a)>75`: "warning: 85\n            strict: true\n            clear_when: '!(value > 75)'",
		`last(/T/a)>{$NONE}`:                      "{$NONE} has no value",
		`last(/Other/a)>1`:                        `an item of "Other"`,
		`avg(/T/a,1h:now-1d)>1`:                   "time shift",
		`last(/T/a)>>1`:                           "at character 12",
		strings.Repeat("(", 99) + `last(/T/a)>1)`: "cannot be read",
	} {
		expect(t, withTrigger(expression), want)
	}
}

const oldXML = `<zabbix_export><version>3.0</version><templates><template><template>T</template><items>
<item><name>In</name><key>in</key><type>4</type><snmp_oid>IF-MIB::ifInOctets.1</snmp_oid><delta>1</delta><multiplier>1</multiplier><formula>8</formula></item>
</items><discovery_rules><discovery_rule><name>Disks</name><key>vfs.fs.discovery</key><type>0</type>
<filter><conditions><condition><macro>{#FSTYPE}</macro><value>ext</value><operator>8</operator></condition></conditions></filter>
<item_prototypes><item_prototype><name>Free</name><key>vfs.fs.size[{#FSNAME},free]</key></item_prototype></item_prototypes>
</discovery_rule></discovery_rules></template></templates>
<triggers><trigger><name>Busy</name><expression>{T:in.min(5m)}&gt;1M</expression><priority>4</priority></trigger></triggers></zabbix_export>`

func TestOldXMLWithAgentItems(t *testing.T) {
	expect(t, oldXML, "oid: 1.3.6.1.2.1.2.2.1.10.1, type: float64, rate: true, scale: 8", "critical: 1048576", "/profiles/zabbix-t-agent:", `vars.fstype.matches("ext")`)
}

func TestMalformedFilesHavePositions(t *testing.T) {
	for source, want := range map[string]string{
		"<a>\n<b></a>": "t:2:", "{\n\"a\": }": "t:2:6:", "a: 1\nb: [\n": "t:3:", "a: &x [*x]": "t:1:", "a: 1": "no zabbix_export",
		strings.Repeat("<a>", 99): "nested", strings.Repeat(" ", MaxBytes+1): "more than 8388608 bytes",
	} {
		if _, _, err := convert(source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: got %v, want %s", source, err, want)
		}
	}
}

func TestAliases(t *testing.T) {
	expect(t, `zabbix_export: {templates: [{template: T, items: [
  &a {key: a, name: A, units: &u V, delay: 1h}, {<<: *a, key: b, name: B}, {key: c, name: C, units: *u, delay: 2m}]}]}`,
		"b: {key: b, type: int64, min: 0, unit: V", "c: {key: c, type: int64, min: 0, unit: V", "poll_interval=2m")
	bomb := "a0: &a0 [x, x]\n"
	for i := range 40 {
		bomb += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	expect(t, bomb, "aliases add more than")
}

func TestNamesHaveTheParametersOfKeys(t *testing.T) {
	expect(t, `zabbix_export: {templates: [{template: T, items: [{key: "cpu[,idle]", name: CPU $2 time}]}]}`, "cpu_idle_time: ")
}

func TestLinearScripts(t *testing.T) {
	for script, want := range map[string]string{
		"// idle\nreturn (100 - value);": "{-1 100 false}", "return (parseFloat(value) + 40) / 2": "{0.5 20 false}", "return value*0.5-30": "{0.5 -30 false}",
		"return value + 1": "", "return value * value": "", "return 1 / value": "", "return value * 010": "", "return\nvalue * 2": "", "return other * 2": "",
	} {
		if got, ok := linearScript(script); ok != (want != "") || ok && fmt.Sprint(got) != want {
			t.Errorf("%q gives %v, %v", script, got, ok)
		}
	}
}

// host has the shapes that agent templates use since Zabbix 6.0.
const host = `zabbix_export: {templates: [{template: T,
  items: [{key: vfs.fs.get, name: All, value_type: TEXT}, {key: "vfs.file.contents[/x]", name: Raw, value_type: TEXT,
      preprocessing: [{type: JAVASCRIPT, parameters: ["return JSON.stringify(value.trim().split(/ +/));"]}]},
    {key: reads, name: Reads, type: DEPENDENT, master_item: {key: "vfs.file.contents[/x]"}, preprocessing: [{type: JSONPATH, parameters: ["$[2]"]}]}],
  discovery_rules: [{key: fs, name: Volumes, type: DEPENDENT, master_item: {key: vfs.fs.get},
    preprocessing: [{type: JAVASCRIPT, parameters: ["var all = JSON.parse(value); few = all.map(function (x) { return {'fsname': x.fsname}; }); return JSON.stringify(few);"]}],
    lld_macro_paths: [{lld_macro: "{#N}", path: $.fsname}],
    overrides: [{name: Skip, step: 1, filter: {conditions: [{macro: "{#N}", value: boot}]}, operations: [{operator: LIKE, value: Lock, discover: NO_DISCOVER}]}],
    item_prototypes: [
      {key: "data[{#N}]", name: Data, value_type: TEXT, type: DEPENDENT, master_item: {key: vfs.fs.get},
        preprocessing: [{type: JSONPATH, parameters: ["$.[?(@.fsname=='{#N}')].first()"]}]},
      {key: "ro[{#N}]", name: Locked, type: DEPENDENT, master_item: {key: "data[{#N}]"},
        preprocessing: [{type: JSONPATH, parameters: [$.options]}, {type: REGEX, parameters: [ro, "1"], error_handler: CUSTOM_VALUE, error_handler_params: "0"}],
        trigger_prototypes: [{name: Above $1, expression: "last(/T/ro[{#N}])>0"}]}]}]}]}`

func TestDependentAgentItemsAndOverrides(t *testing.T) {
	expect(t, host, `json: '$.[?(@.fsname==''{#N}'')].options', preprocess: [{regex: ro, output: '1', otherwise: '0'}]`,
		`regex: '^\s*(?:[^ ]+ +){2}(\S+)'`, `where: '!((vars.n != null && vars.n.matches("boot")))'`, "message: Above 0")
}

func FuzzConvert(f *testing.F) {
	for _, seed := range []string{cabinet(f), oldXML, host, withTrigger(`find(/T/s,5m,"iregexp","a")=1 or abs(change(/T/a))>{$M}`)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, source string) {
		if _, notes, _ := convert(source); strings.Contains(notes, "its profile would be invalid") {
			t.Error(notes)
		}
	})
}
