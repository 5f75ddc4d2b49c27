package condition

import (
	"math"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

func TestMismatch(t *testing.T) {
	schema := &model.Schema{
		Settings: []model.Setting{{Name: "enabled", Type: model.TypeBool}},
		Variables: []model.Variable{
			{Name: "status", Type: model.TypeString}, {Name: "load", Type: model.TypeFloat64}, {Name: "up", Type: model.TypeBool}, {Name: "age", Type: model.TypeDuration},
		},
	}
	for _, test := range []struct{ variable, text, want string }{
		{"status", `value == 2`, "can never hold: value is text, and is compared with a number"},
		{"status", `2 == previous`, "can never hold: previous is text"},
		{"status", `value in [2, 7]`, "can never hold"},
		{"status", `value != 1`, "always holds"},
		{"status", `!(value in [1])`, "always holds"},
		{"status", `value == "down" && vars.load == "high"`, "can never hold: vars.load is a number"},
		{"status", `value == "down" && settings.enabled == "true"`, "can never hold: settings.enabled is true or false"},
		{"up", `value == 0`, "can never hold"},
		{"age", `value in [60]`, "can never hold: value is a duration"},
		{"status", `value == 2 || value == "down"`, ""},
		{"status", `value in [2, "down"]`, ""},
		{"status", `value != null && has(vars.load) == true && vars.other == 1`, ""},
		{"load", `value == 2 && size(vars.status) > 1`, ""},
		{"age", `value > duration("1m")`, ""},
	} {
		c, err := ParseOnValue(test.text)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Mismatch(schema, test.variable); !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s on %s: got %q, want %q", test.text, test.variable, got, test.want)
		}
	}
}

func TestMeasure(t *testing.T) {
	in := &Input{Value: model.Duration(time.Minute), Vars: map[string]model.Value{"n": model.Int64(3), "none": {}, "name": model.String("a")}}
	for text, want := range map[string]float64{"value": 60, "vars.n * 2": 6, "double(vars.n) / 2.0": 1.5, "vars.none": math.NaN()} {
		c, err := ParseMeasure(text)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := c.Number(in); err != nil || got != want && math.IsNaN(got) != math.IsNaN(want) || got < want || got > want {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
	if _, err := ParseMeasure("value > 1"); err == nil {
		t.Error("a condition is accepted as a measure")
	}
	c, _ := ParseMeasure("vars.name")
	if _, err := c.Number(in); err == nil {
		t.Error("text is accepted as a number")
	}
}

func FuzzMeasure(f *testing.F) {
	f.Add("double(value) / 2.0")
	f.Add(`value in [1, "a"] || !(vars.a == 2)`)
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := ParseOnValue(text); err == nil {
			c.Mismatch(&model.Schema{Variables: []model.Variable{{Name: "a", Type: model.TypeString}}}, "a")
		}
		c, err := ParseMeasure(text)
		if err != nil {
			return
		}
		if n, err := c.Number(&Input{Value: model.Int64(3)}); err != nil && !math.IsNaN(n) {
			t.Errorf("%q fails, and gives %v", text, n)
		}
	})
}
