package query

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

func TestIndexLacksNoContextAndStaysSmall(t *testing.T) {
	var schemas []*model.Schema
	for _, name := range []string{"a", "b"} {
		s, err := proto.NewSchema(model.Schema{Kind: "thing", Variables: []model.Variable{{Name: name, Type: model.TypeInt64}}})
		if err != nil {
			t.Fatal(err)
		}
		schemas = append(schemas, s)
	}
	rng, live, x := rand.New(rand.NewPCG(5, 6)), tree.New(tree.Config{FirstChange: 1}), &index{}
	s := selectorOf([]*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, labelName, "a")})
	for round := range 3000 {
		n := round/5 + rng.IntN(10)
		path := model.MustPath(fmt.Sprint("/devices/d", n))
		if _, there := live.Lookup(path); there && rng.IntN(3) == 0 {
			live.Apply(nil, []tree.Removal{{Path: path}})
		} else {
			live.Apply([]tree.Put{{ID: model.ContextID{Number: uint64(n + 1)}, Path: path, Schema: schemas[rng.IntN(2)]}}, nil)
		}
		if round%7 != 0 {
			continue
		}
		found := x.candidates(live, &s)
		live.Walk(model.Root, nil, func(c *tree.Context) bool {
			if c.Schema.VariableIndex("a") >= 0 && !slices.Contains(found, c.Path) {
				t.Errorf("round %d: it lacks %s", round, c.Path)
			}
			return !t.Failed()
		})
		if contexts, _ := live.Count(); len(found) > 2*contexts+1100 {
			t.Fatalf("round %d: it lists %d of %d contexts", round, len(found), contexts)
		}
	}
}

func TestIndexFindsPushedSeriesByLabel(t *testing.T) {
	schema, err := proto.NewSchema(model.Schema{
		Kind: archive.KindReceived, Variables: []model.Variable{{Name: "up", Type: model.TypeFloat64}},
		Settings: []model.Setting{{Name: history.SettingLabels, Type: model.TypeString, Right: model.RightConfigure}},
	})
	if err != nil {
		t.Fatal(err)
	}
	live, x := tree.New(tree.Config{FirstChange: 1}), &index{}
	put := func(n int, text string) {
		path := model.MustPath(fmt.Sprint("/metrics/s", n))
		live.Apply([]tree.Put{{ID: model.ContextID{Number: uint64(n + 1)}, Path: path, Schema: schema, Settings: []model.Value{model.String(text)}}}, nil)
		var want map[string]string
		c, _ := live.Lookup(path)
		if got := history.PushedLabels(&c); json.Unmarshal([]byte(text), &want) != nil || !maps.Equal(got, want) {
			t.Errorf("%s is read as %q", text, got)
		}
	}
	expect := func(want string) {
		t.Helper()
		s := selectorOf([]*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, "job", "j"), labels.MustNewMatcher(labels.MatchEqual, "pod", "7")})
		if got := fmt.Sprint(slices.SortedFunc(slices.Values(x.candidates(live, &s)), model.Path.Compare)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	for n := range 100 {
		put(n, fmt.Sprintf(`{"job":"j","pod":"%d"}`, n))
	}
	expect("[/metrics/s7]")
	put(8, `{"job":"j","pod":"7"}`)
	put(100, `{"job":"j"}`) // a tag may give it the label
	put(101, `{"a":",","b":":","job":"j","pod":"1"}`)
	expect("[/metrics/s100 /metrics/s7 /metrics/s8]")
}
