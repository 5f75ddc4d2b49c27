package checks

import (
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		patterns, text string
		want           bool
	}{
		{"", "", true}, {"*", "", false}, {"!*uplink*", "", true}, {"!*uplink*", "UPLINK 2", false},
		{"Te*, Po?", "te1/0/1", true}, {"Te*,Po?", "Po12", false}, {"Po*,!Po9", "Po9", false}, {"a.b (c)", "a.b (c)", true}, {"a.b", "axb", false},
	} {
		if p, err := parsePatterns(settingName, c.patterns); err != nil || p.selects(c.text) != c.want {
			t.Errorf("%q on %q: expected %v; %v", c.patterns, c.text, c.want, err)
		}
	}
}

// TestPortKeepsItsNeighbourWhileItIsDown: LLDP forgets a neighbour when the link fails, which is when
// the override matters.
func TestPortKeepsItsNeighbourWhileItIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := tree.New(tree.Config{})
		port := []tree.Put{{
			ID: model.ContextID{Number: 2}, Path: model.MustPath("/devices/s/interfaces/p"),
			Schema: &model.Schema{Kind: "port", Variables: []model.Variable{{Name: "oper_status", Type: model.TypeString}}},
		}}
		live.Apply(port, nil)
		var reported []string
		env := controller.Env{Tree: live, Now: time.Now}
		s := &Service{cfg: Config{Env: env, Neighbours: func(_, _ model.Path) []string { return reported }}, Learned: newLearned(env, nil)}

		for _, step := range []struct {
			link     string
			reported []string
			lasts    time.Duration
			want     string
		}{
			{"up", []string{"core-1"}, time.Minute, "core-1"},
			{"down", nil, time.Hour, "core-1"},
			{"up", nil, 5 * time.Minute, "core-1"},
			{"up", []string{"core-2"}, time.Minute, "core-2"},
			{"up", nil, 11 * time.Minute, ""},
		} {
			var batch tree.Batch
			batch.Add(port[0].Slots.First, model.Sample{Value: model.String(step.link), Source: model.TimeOf(time.Now())})
			live.Publish(&batch)
			reported = step.reported
			d := &device{id: model.ContextID{Number: 1}, path: model.MustPath("/devices/s")} // as after a restart
			s.attributesOf(d, port[0].Path)
			time.Sleep(step.lasts)
			s.readAttributes(d, port[0].Path)
			if s.attributesOf(d, port[0].Path).neighbours != step.want {
				t.Errorf("%+v: the neighbour is %q", step, s.attributesOf(d, port[0].Path).neighbours)
			}
		}
	})
}

// FuzzPatterns: a list without ! selects each of its own terms, whatever characters they have.
func FuzzPatterns(f *testing.F) {
	f.Add(`Te*,Po?,a\*(b`)
	f.Fuzz(func(t *testing.T, text string) {
		p, err := parsePatterns(settingName, text)
		if err != nil || p.without != nil {
			return
		}
		for _, term := range controller.SplitList(text) {
			if !p.selects(term) {
				t.Errorf("%q does not select %q", text, term)
			}
		}
	})
}
