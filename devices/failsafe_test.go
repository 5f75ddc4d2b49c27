package devices_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/internal/testing/needs"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// stateName matches the names of texts that are states.
var stateName = regexp.MustCompile(`(^|_)(state|status|health|condition)$`)

func isState(p *profiles.Point) bool {
	return p.Values != nil || p.Type == model.TypeBool || p.Type == model.TypeString && stateName.MatchString(p.Name)
}

// eachScope visits the points and each table of all shipped profiles.
func eachScope(t *testing.T, visit func(p *profiles.Profile, table string, points []profiles.Point)) {
	registry := shippedProfiles(t)
	for _, kind := range slices.Sorted(maps.Keys(profileKinds)) {
		for _, p := range registry.All(kind) {
			visit(p, "", p.Points)
			for _, table := range p.Tables {
				visit(p, table.Name, table.Columns)
			}
		}
	}
}

// healthSources returns the sources in a profile's health section that read a table, or points.
func healthSources(t *testing.T, p *profiles.Profile, table string) (sources []map[string]any) {
	text, err := os.ReadFile("profiles/shipped/" + p.Name + ".yaml")
	var file struct{ Health map[string]any }
	if err = cmp.Or(err, yaml.Unmarshal(text, &file)); err != nil {
		t.Fatal(err)
	}
	for _, entry := range file.Health {
		list, isList := entry.([]any)
		if !isList {
			list = []any{entry}
		}
		for _, one := range list {
			source := one.(map[string]any)
			if of, _ := source["table"].(string); of == table || table == "" {
				sources = append(sources, source)
			}
		}
	}
	return sources
}

// TestEveryShippedStateIsChecked fails for a state that no check reads, unless it is marked as informative.
func TestEveryShippedStateIsChecked(t *testing.T) {
	needs.Time(t)
	eachScope(t, func(p *profiles.Profile, table string, points []profiles.Point) {
		var texts []string
		for _, c := range p.Checks {
			if c.Table == table {
				texts = append(texts, c.Variable, c.Where, c.Unless, c.Learn, c.Measure, c.Warning.When, c.Critical.When)
			}
		}
		for _, source := range healthSources(t, p, table) {
			delete(source, "table")
			texts = append(texts, fmt.Sprint(source))
		}
		read := regexp.MustCompile(`\w+`).FindAllString(strings.Join(texts, " "), -1)
		for i := range points {
			if point := &points[i]; isState(point) && !point.Informative && !slices.Contains(read, point.Name) {
				t.Errorf("%s reads the state %s, and neither checks it nor marks it as informative", p.Name, strings.TrimPrefix(table+"."+point.Name, "."))
			}
		}
	})
}

// TestNoShippedCheckIsOKOnAnUnnamedState gives each state that decides a check a value that its
// profile does not know. That must fail wherever some named value would.
func TestNoShippedCheckIsOKOnAnUnnamedState(t *testing.T) {
	needs.Time(t)
	tried := 0
	eachScope(t, func(p *profiles.Profile, table string, points []profiles.Point) {
		for _, source := range healthSources(t, p, table) {
			if ok, given := source["ok"]; given && regexp.MustCompile("^(?:"+fmt.Sprint(ok)+")$").MatchString("9999") {
				t.Errorf("%s: the health source %v is ok on an unnamed state", p.Name, source)
			}
		}
		for _, c := range p.Checks {
			text := profiles.Any(c.Warning.When, c.Critical.When)
			if c.Table != table || text == "" {
				continue
			}
			fails, err := condition.ParseCheck(text)
			if err != nil {
				t.Fatal(err)
			}
			for i := range points {
				point := &points[i]
				decides := point.Name == c.Variable || slices.Contains(fails.Vars, point.Name) && point.Values != nil
				if !decides || !isState(point) || point.Informative || point.Type == model.TypeBool {
					continue
				}
				tried++
				if !failsWhenUnnamed(fails, c.Variable, point, points) {
					t.Errorf("%s: the check %s of %s is ok if %s is in an unnamed state", p.Name, c.Name, cmp.Or(table, "the device"), point.Name)
				}
			}
		}
	})
	if tried < 50 {
		t.Errorf("only %d states were tried", tried)
	}
}

// failsWhenUnnamed tries a condition with random values of the other points.
func failsWhenUnnamed(fails *condition.OnValue, variable string, state *profiles.Point, points []profiles.Point) bool {
	random, ever := rand.New(rand.NewPCG(1, 2)), false
	for range 200 {
		row := map[string]model.Value{}
		for i := range points {
			choices := valuesOf(&points[i])
			row[points[i].Name] = choices[random.IntN(len(choices))]
		}
		failsIn := func(v model.Value) bool {
			row[state.Name] = v
			holds, err := fails.Holds(&condition.Input{Value: row[variable], Vars: row})
			return holds || err != nil // the check is unknown then
		}
		unnamed := failsIn(map[bool]model.Value{true: model.Int64(9999), false: model.String("9999")}[state.Type == model.TypeInt64])
		if ever = ever || unnamed; !unnamed && state.Values != nil && slices.ContainsFunc(valuesOf(state), failsIn) {
			return false
		}
	}
	return ever
}

func valuesOf(p *profiles.Point) (values []model.Value) {
	for _, number := range slices.Sorted(maps.Keys(p.Values)) {
		values = append(values, map[bool]model.Value{true: model.Int64(number), false: model.String(p.Values[number])}[p.Type == model.TypeInt64])
	}
	for _, text := range []string{"0", "1", "0s", "true", "false"} {
		if v, err := model.ParseText(p.Type, text); err == nil && p.Values == nil {
			values = append(values, v)
		}
	}
	if values == nil {
		return []model.Value{{}}
	}
	return values
}
