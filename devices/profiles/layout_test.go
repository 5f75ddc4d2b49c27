package profiles_test

import (
	"strings"
	"testing"

	"banyan/devices/profiles"
	"banyan/model"
)

func withLayout(layout string) (*profiles.Profile, error) {
	source := "kind: any\nlayout:\n  " + layout + "\npoints: {heat: {type: float64}, door: {type: string}}\ntables: {probes: {columns: {level: {type: int64}}}}\n"
	return profiles.Parse("p.yaml", "p", []byte(source), map[string]profiles.Check{"any": func(*profiles.Profile) {}})
}

func TestLayoutGoesIntoTheSchema(t *testing.T) {
	for layout, want := range map[string]string{
		"{}":                             "",
		"tiles: heat":                    `{"tiles":["heat"]}`,
		"groups: {Z: [door], A: [heat]}": `{"groups":[{"name":"Z","values":["door"]},{"name":"A","values":["heat"]}]}`,
		"tables: {probes: []}":           `{"tables":[{"name":"probes"}]}`,
		"titles: {probes.level: 液位, heat: Oven}": `{"titles":{"heat":"Oven","probes.level":"液位"}}`,
	} {
		p, err := withLayout(layout)
		if err != nil {
			t.Fatalf("%s: %v", layout, err)
		}
		if got := p.Schema(&model.Schema{Kind: "any"}).Layout; got != want {
			t.Errorf("%s gives %s, want %s", layout, got, want)
		}
	}
}

func TestMistakesInLayouts(t *testing.T) {
	for layout, want := range map[string][2]string{
		"tile: [heat]":              {"3:3", "did you mean tiles"},
		"tiles: [haet]":             {"3:11", "did you mean heat"},
		"tiles: [heat, heat]":       {"3:17", "twice"},
		"tiles: [level]":            {"3:11", `the point "level", which does not exist`},
		"groups: {Oven: []}":        {"3:12", "is empty"},
		"groups: [heat]":            {"3:11", "groups of the layout"},
		"tables: {probe: []}":       {"3:12", "did you mean probes"},
		"tables: {probes: [heat]}":  {"3:21", `the column "heat", which does not exist`},
		"titles: {probes.heat: Up}": {"3:12", `the column "heat"`},
		`titles: {heat: " "}`:       {"3:18", "1 to 80 characters"},
	} {
		_, err := withLayout(layout)
		if err == nil || !strings.Contains(err.Error(), "p.yaml:"+want[0]+":") || !strings.Contains(err.Error(), want[1]) {
			t.Errorf("%s: got %v, want %q at %s", layout, err, want[1], want[0])
		}
	}
}

func TestLayoutsCombineAndTheFirstWins(t *testing.T) {
	var all profiles.Layout
	for _, layout := range []string{
		"{tiles: [heat], groups: {A: [heat]}, tables: {probes: [level]}, titles: {heat: First}}",
		"{tiles: [door, heat], groups: {A: [door]}, tables: {probes: []}, titles: {heat: Second}}",
	} {
		p, err := withLayout(layout)
		if err != nil {
			t.Fatal(err)
		}
		all.Add(p.Layout)
	}
	want := `{"tiles":["heat","door"],"groups":[{"name":"A","values":["heat","door"]}],"tables":[{"name":"probes","values":["level"]}],"titles":{"heat":"First"}}`
	if got := all.Encoded(); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}
