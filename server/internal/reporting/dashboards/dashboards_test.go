package dashboards

import (
	"bytes"
	"context"
	"errors"
	"image"
	"image/jpeg"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/picture"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// checkQuery stands in for the PromQL parser; the console's stories use the real one.
func checkQuery(text string) (string, error) {
	switch {
	case strings.HasSuffix(text, "("):
		return "", errors.New("unclosed left parenthesis")
	case strings.HasSuffix(text, "]"):
		return "matrix", nil
	}
	return "vector", nil
}

func list(count int, item string) string {
	return "[" + strings.TrimSuffix(strings.Repeat(item+",", count), ",") + "]"
}

// cases maps widgets to a part of their refusal, or to "" if they are valid.
var cases = map[string]string{
	`[]`: "",
	`[{"type":"text","title":"<b>","text":"<script>"}, {"type":"alerts","path":"/","severity":"error"}]`: "",
	`[{"type":"gauge","query":"sum(power)","unit":"kW","max":9,"warning":5,"critical":2,"low":true}]`:    "",
	`[{"type":"plan","path":"/plans/hall","pins":[{"variable":"/a:b","x":0,"y":100}]}]`:                  "",
	list(maxWidgets, `{"type":"map"}`): "",

	`[{"type":"chart","query":"a","compare":"7d"}]`:   "",
	`[{"type":"chart","query":"a","compare":"week"}]`: "is not a duration",
	`[{"type":"chart","query":"a","compare":"-7d"}]`:  "is not a duration",
	`[{"type":"value","query":"a","compare":"7d"}]`:   `no field "compare"`,

	``:                                      "line 1 is not valid JSON",
	"[\n{\"type\":\"map\"},\n]":             "line 3 is not valid JSON",
	`null`:                                  "as a JSON list",
	`{"type":"map"}`:                        "as a JSON list",
	`[null]`:                                "widget 1: the type",
	`[{"type":"map"},"map"]`:                "widget 2: write it as an object",
	`[{"type":"pie"}]`:                      `"pie" is none of alerts, chart`,
	`[{"type":"map","Path":"/a"}]`:          `no field "Path"`,
	`[{"type":"map","query":"up"}]`:         `no field "query"`,
	`[{"type":"map","title":null}]`:         "title is null",
	`[{"type":"map","width":"4"}]`:          "width cannot be a JSON string",
	`[{"type":"map","width":13}]`:           "width must be",
	`[{"type":"map","height":0}]`:           "height must be",
	`[{"type":"map","path":"devices"}]`:     "is not a path",
	`[{"type":"alerts","severity":"high"}]`: "is none of debug",
	`[{"type":"value"}]`:                    "either variables or a query",
	`[{"type":"value","query":"a","variables":["/a:b"]}]`:                "either variables or a query",
	`[{"type":"value","variables":["/a:b","/a:c"]}]`:                     "at most 1",
	`[{"type":"value","variables":["/a"]}]`:                              "not PATH:NAME",
	`[{"type":"value","variables":["/a:b"],"unit":"W"}]`:                 "unit is for queries",
	`[{"type":"chart","query":"sum("}]`:                                  "unclosed left",
	`[{"type":"chart","query":"a[5m]"}]`:                                 "returns a matrix",
	`[{"type":"gauge","query":"a"}]`:                                     "needs max",
	`[{"type":"gauge","query":"a","max":0}]`:                             "greater than min",
	`[{"type":"value","query":"a","warning":9,"critical":1}]`:            "warning is above critical",
	`[{"type":"value","query":"a","warning":1,"critical":9,"low":true}]`: "must not be below",
	`[{"type":"command"}]`:                                               "not PATH:NAME",
	`[{"type":"plan"}]`:                                                  "needs the path",
	`[{"type":"plan","path":"/p","pins":[{"variable":"/a:b","x":101}]}]`: "0 to 100",
	`[{"type":"plan","path":"/p","pins":[{"Variable":"/a:b"}]}]`:         `a pin has no field "Variable"`,
	list(maxWidgets+1, `{"type":"map"}`):                                 "at most 60",
	list(2, `{"type":"table","variables":`+list(101, `"/a:b"`)+`}`):      "at most 200",
}

func TestSymbolsAndControlsAreValidated(t *testing.T) {
	for fields, refusal := range map[string]string{
		`"symbol":"pump","above":1,"rotate":90,"controls":[{"target":"/a:c","label":"Start","value":"80"}]`: "",
		`"symbol":"valve","on":["2"],"off":["1"]`:                                                           "",
		`"symbol":"tank","min":1,"max":8`:                                                                   "",
		`"symbol":"boiler"`:                                                                                 "is none of breaker, door",
		`"symbol":"pump","max":8`:                                                                           `a pump has no field "max"`,
		`"symbol":"tank","min":100`:                                                                         "greater than min",
		`"symbol":"pump","rotate":45`:                                                                       "rotate must be",
		`"symbol":"pump","on":["1"]`:                                                                        "both states",
		`"symbol":"pump","on":["1"],"off":["1"]`:                                                            "both on and off",
		`"symbol":"pump","above":-1`:                                                                        "negative",
		`"controls":[{"target":"/a"}]`:                                                                      "not PATH:NAME",
		`"controls":[{"Target":"/a:b"}]`:                                                                    `a control has no field "Target"`,
		`"controls":` + list(5, `{"target":"/a:b"}`):                                                        "at most 4",
	} {
		expect(t, fields, checkBoard("[]", `[{"type":"plan","path":"/p","pins":[{"variable":"/a:b",`+fields+`}]}]`), refusal)
	}
}

func TestVariablesAreValidated(t *testing.T) {
	const pump = `[{"name":"pump","pattern":"/devices/*","contains":"pump","tags":"hall=2"}]`
	for _, c := range [][3]string{
		{pump, `[{"type":"table","variables":["${pump}:flow","${pump}/motor:power","/spares/${pump.name}:count"]}]`, ""},
		{pump, `[{"type":"plan","path":"${pump}/plan","pins":[{"variable":"${pump}:a","controls":[{"target":"${pump}:b"}]}]}]`, ""},
		{pump, `[{"type":"value","query":"label_replace(a{path=\"${pump}\"}, \"b\", \"${1}\", \"c\", \"(.*)\")"}]`, ""},
		// What 0.2.0 accepted.
		{`[]`, `[{"type":"value","title":"${x}","query":"a{b=\"${x}\"}"}]`, ""},
		{`[]`, `[{"type":"command","target":"${pump}:start"}]`, "widget 1: ${pump} is not one of"},
		{pump, `[{"type":"value","query":"a{path=~\"${pmup}\"}"}]`, "${pmup} is not one of"},
		{pump, `[{"type":"status","path":"/sites${pump}"}]`, "is not a path"},
		{pump, `[{"type":"value","variables":["${pump}"]}]`, "not PATH:NAME"},
		{`{}`, `[]`, "as a JSON list"},
		{`[{"name":"Pump","pattern":"/*"}]`, `[]`, "small letter"},
		{`[{"name":"a","pattern":"devices"}]`, `[]`, "does not begin with /"},
		{`[{"name":"a","Pattern":"/*"}]`, `[]`, `no field "Pattern"`},
		{`[{"name":"a","pattern":"/**/devices/**","kind":"snmp","repeat":true}]`, `[]`, ""},
		{`[{"name":"a","pattern":"/*","kind":"snmp,host"}]`, `[]`, "not the name of a kind"},
		{`[{"name":"a","pattern":"/*","repeat":"yes"}]`, `[]`, "true or false for repeat"},
		{`[{"name":"a","pattern":"/*","repeat":true},{"name":"b","pattern":"/*","repeat":true}]`, `[]`, "only one picker can repeat"},
		{list(2, `{"name":"a","pattern":"/*"}`), `[]`, "variable 2: the name a is taken"},
		{list(9, `{}`), `[]`, "at most 8"},
	} {
		expect(t, c[0]+c[1], checkBoard(c[0], c[1]), c[2])
	}
}

func checkBoard(variables, widgets string) error {
	p := propose(&dashboardSchema, settingWidgets, model.String(widgets))
	p.Settings = append(p.Settings, model.Argument{Name: settingVariables, Value: model.String(variables)})
	return dashboard{cfg: Config{CheckQuery: checkQuery}}.Check(context.Background(), p)
}

func expect(t *testing.T, what string, err error, refusal string) {
	t.Helper()
	if refusal == "" && err != nil || refusal != "" && (model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), refusal)) {
		t.Errorf("%.100s: got %v, want %q", what, err, refusal)
	}
}

func propose(schema *model.Schema, name string, value model.Value) *controller.Proposal {
	return &controller.Proposal{Op: controller.OpCreate, Schema: schema, Settings: []model.Argument{{Name: name, Value: value}}}
}

func TestDashboardsAreValidated(t *testing.T) {
	check := func(name string, value model.Value) error {
		return dashboard{cfg: Config{CheckQuery: checkQuery}}.Check(t.Context(), propose(&dashboardSchema, name, value))
	}
	for text, refusal := range cases {
		expect(t, text, check(settingWidgets, model.String(text)), refusal)
	}
	expect(t, "long", check(settingWidgets, model.String("[]"+strings.Repeat(" ", maxBytes))), "bytes")
	expect(t, "range", check(settingRange, model.Duration(time.Second)), "between 1m")

	files, _ := filepath.Glob("../../../../topologies/demo/*.json")
	if len(files) != 5 {
		t.Errorf("the demo's dashboards are %v", files)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		expect(t, file, errors.Join(err, checkBoard(`[{"name":"pump","pattern":"/devices/*"}]`, string(text))), "")
	}
}

func TestPlansAreImagesOfLimitedSize(t *testing.T) {
	var small, wide, photo bytes.Buffer
	blank := func(width int) image.Image { return image.NewGray(image.Rect(0, 0, width, 1)) }
	if err := errors.Join(png.Encode(&small, blank(8)), png.Encode(&wide, blank(picture.MaxSide+1)), jpeg.Encode(&photo, blank(8), nil)); err != nil {
		t.Fatal(err)
	}
	for file, refusal := range map[string]string{
		small.String(): "", photo.String(): "", wide.String(): "4,096 pixels", "GIF89a": "not an SVG, PNG or JPEG",
		small.String() + strings.Repeat(" ", picture.MaxBytes): "512 KiB",
	} {
		expect(t, refusal, plan{}.Check(t.Context(), propose(&planSchema, settingImage, model.Bytes([]byte(file)))), refusal)
	}
}

func TestSVGIsStoredSanitised(t *testing.T) {
	const clean = `<svg xmlns="http://www.w3.org/2000/svg"/>`
	p := propose(&planSchema, settingImage, model.Bytes([]byte("<!-- a comment -->"+clean)))
	if err := (plan{}).Check(t.Context(), p); err != nil || string(p.After(settingImage).Bytes()) != clean {
		t.Errorf("%s, %v", p.After(settingImage).Bytes(), err)
	}
	expect(t, "a script", plan{}.Check(t.Context(), propose(&planSchema, settingImage, model.Bytes([]byte(`<svg xmlns="http://www.w3.org/2000/svg" onload=""/>`)))), "script")
}

func FuzzSettings(f *testing.F) {
	for text := range cases {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = parseVariables(text) // must not panic
		widgets, _ := parseWidgets(text, []string{"pump"}, checkQuery)
		for _, w := range widgets {
			if fields[w.Type] == "" {
				t.Errorf("the type %q was accepted", w.Type)
			}
		}
	})
}
