package recent

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

const start = 1_700_000_000_000

var mount = model.MustPath("/site")

// rig is a consumer's tree, with a clock that the test sets.
type rig struct {
	*Copy
	t           *testing.T
	tree        *tree.Tree
	now, budget int64
	contexts    []tree.Context
}

func newRig(t *testing.T, contexts, variables int, budget int64) *rig {
	r := &rig{t: t, now: start, budget: budget}
	now := func() time.Time { return time.UnixMilli(r.now) }
	r.tree = tree.New(tree.Config{Now: now, FirstChange: 1})
	schema := &model.Schema{Kind: "test"}
	for i := range variables {
		schema.Variables = append(schema.Variables, model.Variable{Name: fmt.Sprint("v", i), Type: model.TypeFloat64})
	}
	r.mountContexts(contexts, schema)
	r.Copy = New(Config{
		Tree: r.tree, Now: now, Budget: func() int64 { return r.budget },
		Log: hclog.NewNullLogger(), File: filepath.Join(t.TempDir(), "recent"), Writable: func() error { return nil },
	})
	return r
}

func (r *rig) mountContexts(contexts int, schema *model.Schema) {
	for i := range contexts {
		path := model.MustPath(fmt.Sprint("/site/d", i))
		r.tree.Apply([]tree.Put{{ID: model.ContextID{Number: uint64(i + 1)}, Path: path, Schema: schema, Route: tree.Route{{Name: "site"}}}}, nil)
		c, _ := r.tree.Lookup(path)
		r.contexts = append(r.contexts, c)
	}
}

// poll publishes all variables at a second after the start, and lets the copy look.
func (r *rig) poll(second int64, value func(variable int) float64) {
	r.now = start + 1000*second
	var batch tree.Batch
	for _, c := range r.contexts {
		for i := range c.Schema.Variables {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: model.Float64(value(i)), Source: model.Time(r.now * 1e6), Owner: model.Time(r.now * 1e6)})
		}
	}
	r.tree.Publish(&batch)
	r.Look(r.t.Context())
}

func (r *rig) cut(since, noticed int64) {
	r.tree.SetOverlay(tree.Overlay{Path: mount, Since: model.Time((start + 1000*since) * 1e6)})
	r.now = start + 1000*noticed
	r.Look(r.t.Context())
}

func (r *rig) shows(name, want string) {
	r.t.Helper()
	var got []string
	for _, p := range r.Points(&r.contexts[0], name) {
		if at := (p.Time - start) / 1000; p.IsGap() {
			got = append(got, fmt.Sprint(at, ":gap"))
		} else {
			got = append(got, fmt.Sprint(at, ":", p.Number(model.TypeFloat64)))
		}
	}
	if strings.Join(got, " ") != want {
		r.t.Errorf("%s is %q, want %q", name, got, want)
	}
}

func TestNoValueHoldsThroughAnOutage(t *testing.T) {
	r := newRig(t, 1, 2, 1<<20)
	moving := func(v float64) func(int) float64 { return func(i int) float64 { return []float64{v, 7}[i] } }
	r.poll(10, moving(1.5))
	r.poll(20, moving(-2))
	r.cut(25, 30)
	r.shows("v0", "10:1.5 20:-2 25:gap")
	r.tree.ClearOverlay(mount)
	r.poll(100, moving(3))
	r.poll(110, moving(4))
	r.cut(115, 120)
	r.shows("v0", "10:1.5 20:-2 25:gap 100:3 110:4 115:gap")
	r.shows("v1", "10:7 25:gap 100:7 110:7 115:gap")

	r.budget = 0
	r.Look(t.Context())
	r.shows("v0", "")
	if len(r.logs) != 0 {
		t.Error("it keeps samples although it is switched off")
	}
}

func TestValuesThatARelayRestoresDoNotChangeThePast(t *testing.T) {
	r := newRig(t, 1, 2, 1<<20)
	moving := func(v float64) func(int) float64 { return func(i int) float64 { return []float64{v, 7}[i] } }
	for second := range int64(4) {
		r.poll(10+10*second, moving(float64(second)))
	}
	r.cut(45, 50)

	var restored tree.Batch
	at := model.Time((start + 20_000) * 1e6)
	for i := range 2 {
		restored.Add(r.contexts[0].Slots.First+tree.Slot(i), model.Sample{Value: model.Float64(moving(1)(i)), Quality: model.QualityStale, Source: at, Owner: at})
	}
	r.tree.Publish(&restored)
	r.cut(45, 60)
	r.shows("v0", "10:0 20:1 30:2 40:3 45:gap")
	r.shows("v1", "10:7 45:gap")
}

func TestWithdrawnContextsAreDropped(t *testing.T) {
	r := newRig(t, 2, 1, 1<<20)
	r.poll(1, func(int) float64 { return 1 })
	r.tree.Apply(nil, []tree.Removal{{Path: r.contexts[0].Path, Withdrawn: true}})
	r.now += 30_000 // half of the minute in which a withdrawal must reach every tier
	r.Look(t.Context())
	r.shows("v0", "")
	if len(r.logs) != 1 {
		t.Errorf("%d contexts are kept, want the one that is mounted", len(r.logs))
	}
}

// Each variable has the share that it has when the default budget holds 460,000 of them.
func TestStaysWithinItsBudget(t *testing.T) {
	const contexts, variables, minutes = 3, 48, 30 * 60
	r, rng := newRig(t, contexts, variables, contexts*variables*(64<<20)/460_000), rand.New(rand.NewPCG(1, 2))
	for minute := range int64(minutes) {
		r.poll(60*minute, func(i int) float64 {
			if i < 9 {
				return rng.Float64()
			}
			return 1
		})
		size := r.fixed
		for _, l := range r.logs {
			size += int64(len(l.data))
		}
		if size > r.budget {
			t.Fatalf("%d bytes after %d minutes, of %d", size, minute, r.budget)
		}
	}
	points, lastHour := r.Points(&r.contexts[0], "v0"), 0
	for _, p := range points {
		if p.Time >= r.now-archive.Hour {
			lastHour++
		}
	}
	if age := r.now - points[0].Time; lastHour < 10 || age < retention/2 || r.now-points[1].Time > retention+2*archive.Hour {
		t.Errorf("%d points reach back %d ms, with %d in the last hour", len(points), age, lastHour)
	}
}

func TestContextsBeyondTheBudgetKeepTheirLastValue(t *testing.T) {
	r := newRig(t, 10, 1, 2*4*280)
	r.poll(1, func(int) float64 { return 1 })
	r.poll(2, func(int) float64 { return 2 })
	r.cut(3, 4)
	r.shows("v0", "1:1 2:2 3:gap")
	r.contexts = r.contexts[9:]
	r.shows("v0", "2:2 3:gap")
	if r.LeftOut() != 6 {
		t.Errorf("%d are left out, want 6", r.LeftOut())
	}
}
