package processing

import (
	"fmt"
	"strings"
	"testing"

	"banyan/model"
)

func shown(e *model.Event) string {
	var all []string
	for _, f := range e.Fields {
		all = append(all, fmt.Sprintf("%s=%s", f.Name, f.Value))
	}
	return fmt.Sprintf("%s %s: %s", e.Severity, e.Source, strings.Join(all, " "))
}

func TestProcessors(t *testing.T) {
	hosts := &model.Table{
		Columns: []model.Column{{Name: "address", Type: model.TypeString}, {Name: "owner", Type: model.TypeString}, {Name: "floor", Type: model.TypeInt64}},
		Rows:    [][]model.Value{{model.String("10.0.0.7"), model.String("hall 3"), model.Int64(2)}, {model.String("10.0.0.8"), model.String("gate"), {}}},
	}
	for name, c := range map[string]struct {
		message string
		chain   []Processor
		want    string // empty: it is dropped
	}{
		"regexp":  {"Failed password for bob from 10.0.0.7 port 4", []Processor{{Parse: "regexp", Pattern: `for (?P<user>\w+) from (?P<address>\S+)( on (?P<host>\S+))?`}}, "info x: user=bob address=10.0.0.7"},
		"grok":    {`10.0.0.7 GET /a 200 0.25`, []Processor{{Parse: "grok", Pattern: `%{IP:client} %{WORD:method} %{URIPATH:path} %{INT:status:int} %{NUMBER:took:float}`}}, "info x: client=10.0.0.7 method=GET path=/a status=200 took=0.25"},
		"logfmt":  {`devid=7 action="deny all" alone src=10.0.0.7`, []Processor{{Parse: "logfmt"}}, `info x: devid=7 action=deny all src=10.0.0.7`},
		"json":    {`{"level":"warn","a":{"b":1,"c":[1,"x"]},"big":9007199254740993,"none":null,"half":0.5,"on":true}`, []Processor{{Parse: "json"}}, `info x: a.b=1 a.c=[1,"x"] big=9007199254740993 half=0.5 level=warn on=true`},
		"cef":     {`fw CEF:0|Acme|Wall\|1|2|100|blocked|8|src=10.0.0.7 msg=a \= b c=d act=`, []Processor{{Parse: "cef"}}, `info x: cef_version=0 device_vendor=Acme device_product=Wall|1 device_version=2 signature=100 event=blocked cef_severity=8 src=10.0.0.7 msg=a = b c=d act=`},
		"another": {"no object", []Processor{{Parse: "json"}, {Parse: "cef"}, {Parse: "regexp", Pattern: "^x"}, {Parse: "logfmt"}}, "info x:"},
		"one after the other": {
			`{"ip":"10.0.0.7","level":"error"}`,
			[]Processor{{Parse: "json"}, {When: `fields.level == "error"`, Severity: model.SeverityError}, {Table: hosts, Key: "ip", Source: "owner"}, {When: "severity < error", Drop: true}},
			"error hall 3: ip=10.0.0.7 level=error owner=hall 3 floor=2",
		},
		"a name":         {"src=10.0.0.7", []Processor{{Parse: "logfmt"}, {Resolve: "src", Source: "host"}}, "info db-1.example: src=10.0.0.7 host=db-1.example"},
		"when and where": {"x", []Processor{{When: `time > timestamp("1970-01-01T00:00:00Z") && node.size() == 64 && path == "/devices/log"`, Severity: model.SeverityError}}, "error x:"},
		"no key":         {"x", []Processor{{Table: &model.Table{Columns: hosts.Columns, Rows: [][]model.Value{{model.String(""), model.String("nobody"), {}}}}, Key: "ip"}}, "info x:"},
		"dropped":        {"debugging", []Processor{{When: `message == "debugging"`, Drop: true}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var chain Chain
			for _, p := range c.chain {
				if p.When == "" {
					p.When = "true"
				}
				r, err := New(p, func(address string) string { return map[string]string{"10.0.0.7": "db-1.example"}[address] })
				if err != nil {
					t.Fatal(err)
				}
				chain = append(chain, r)
			}
			e := &model.Event{Name: "message", Source: "x", Severity: model.SeverityInfo, Message: c.message}
			got := ""
			if chain.Process(e, Place{Path: "/devices/log", Now: 5}) {
				got = strings.TrimSpace(shown(e))
				if err := e.Validate(); err != nil {
					t.Error(err)
				}
			}
			if got != c.want {
				t.Errorf("\n got %s\nwant %s", got, c.want)
			}
		})
	}
}

// TestTooMuchIsLeftOut checks that an event stays within the storage limits whatever is extracted
// from it, and keeps its original content.
func TestTooMuchIsLeftOut(t *testing.T) {
	var text strings.Builder
	for i := range 400 {
		fmt.Fprintf(&text, "f%d=%s ", i, strings.Repeat("y", 5))
	}
	r, err := New(Processor{When: "true", Parse: "logfmt"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	e := &model.Event{Name: "message", Severity: model.SeverityInfo, Message: text.String(), Fields: []model.Argument{{Name: "f3", Value: model.String("first")}}}
	if !(Chain{r}).Process(e, Place{Path: "/"}) || len(e.Fields) != model.MaxEventFields || e.Fields[0].Value.Text() != "first" || e.Validate() != nil {
		t.Errorf("%d fields: %v", len(e.Fields), e.Validate())
	}
}

func keyed(keys ...model.Value) *model.Table {
	table := &model.Table{Columns: []model.Column{{Name: "key", Type: keys[0].Type()}, {Name: "is", Type: model.TypeString}}}
	for _, key := range keys {
		table.Rows = append(table.Rows, []model.Value{key, model.String("x")})
	}
	return table
}

func TestWrongProcessors(t *testing.T) {
	for says, p := range map[string]Processor{
		"undeclared reference": {When: "x == 1", Drop: true}, "does nothing": {When: "true"}, "cannot be parsed as xml": {When: "true", Parse: "xml"},
		"need a pattern": {When: "true", Parse: "grok"}, "other formats take none": {When: "true", Parse: "json", Pattern: "x"}, "cannot be read": {When: "true", Parse: "regexp", Pattern: "("},
		"pattern cannot": {When: "true", Parse: "grok", Pattern: "%{NOTHING:x}"}, "more than 24576 bytes": {When: "true", Parse: "grok", Pattern: strings.Repeat("%{IPV6} ", 50)}, "repeats too much": {When: "true", Parse: "regexp", Pattern: "(abcdefgh){900}"},
		`"7" appears twice in the table: in lines 2 and 4`: {When: "true", Table: keyed(model.String("7"), model.String("8"), model.String("7")), Key: "source"}, "line 3 of the table, counting the header": {When: "true", Table: keyed(model.Int64(7), model.Value{}), Key: "source"},
		"what to look up": {When: "true", Table: &model.Table{}}, "a key column": {When: "true", Table: &model.Table{}, Key: "source"},
	} {
		if _, err := New(p, func(address string) string { return map[string]string{"10.0.0.7": "db-1.example"}[address] }); err == nil || !strings.Contains(err.Error(), says) || model.KindOf(err) != model.KindInvalid {
			t.Errorf("%q: %v", says, err)
		}
	}
}

// FuzzProcess checks that processing any text gives an event that can be stored.
func FuzzProcess(f *testing.F) {
	var chains []Chain
	for _, p := range []Processor{
		{Parse: "json"}, {Parse: "logfmt"}, {Parse: "cef"}, {Parse: "regexp", Pattern: `(?P<a>.*?)=(?P<b>.*)`}, {Parse: "grok", Pattern: `%{WORD:a}%{GREEDYDATA:b} %{NUMBER:c:int}`},
		{Parse: "grok", Pattern: `%{DATA:[a][b]}%{IP:ip}(?<x-y>.*)`},
	} {
		p.When, p.Source = "true", "a"
		r, err := New(p, func(address string) string { return map[string]string{"10.0.0.7": "db-1.example"}[address] })
		if err != nil {
			f.Fatal(err)
		}
		chains = append(chains, Chain{r})
	}
	for _, text := range []string{`{"a":{"b":[1]}}`, `a=b c="d e" f`, "0|a|b|c|d|e|5", "from ::ffff:1.2.3.456", `CEF:0|a|b|c|d|e|5|x=y z=\=`, "x\xff=\x00 99999999999999999999"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = validUTF8(text)
		for _, c := range chains {
			e := &model.Event{Name: "message", Severity: model.SeverityInfo, Message: text}
			if len(text) > model.MaxEventBytes/2 {
				continue
			}
			c.Process(e, Place{Path: "/x"})
			if err := e.Validate(); err != nil {
				t.Fatalf("%s: %v", c[0].Parse, err)
			}
		}
	})
}
