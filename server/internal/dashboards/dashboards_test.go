package dashboards

import (
	"bytes"
	"errors"
	"image"
	"image/jpeg"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/controller"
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

	files, _ := filepath.Glob("../../../topologies/demo/*.json")
	if len(files) != 2 {
		t.Errorf("the demo's dashboards are %v", files)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		expect(t, file, errors.Join(err, check(settingWidgets, model.String(string(text)))), "")
	}
}

func TestPlansAreRasterImages(t *testing.T) {
	var small, wide, photo bytes.Buffer
	blank := func(width int) image.Image { return image.NewGray(image.Rect(0, 0, width, 1)) }
	if err := errors.Join(png.Encode(&small, blank(8)), png.Encode(&wide, blank(maxImageSide+1)), jpeg.Encode(&photo, blank(8), nil)); err != nil {
		t.Fatal(err)
	}
	for file, refusal := range map[string]string{
		small.String(): "", photo.String(): "", wide.String(): "4,096 pixels", "<svg/>": "not a PNG or JPEG",
		small.String() + strings.Repeat(" ", maxImageBytes): "512 KiB",
	} {
		expect(t, refusal, plan{}.Check(t.Context(), propose(&planSchema, settingImage, model.Bytes([]byte(file)))), refusal)
	}
}

func FuzzSettings(f *testing.F) {
	for text := range cases {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = decodeSize([]byte(text)) // must not panic
		widgets, _ := parseWidgets(text, checkQuery)
		for _, w := range widgets {
			if fields[w.Type] == "" {
				t.Errorf("the type %q was accepted", w.Type)
			}
		}
	})
}
