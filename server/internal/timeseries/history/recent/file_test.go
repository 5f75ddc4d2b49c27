package recent

import (
	"os"
	"testing"

	"banyan/model"
	"banyan/tree"
)

// restart replaces the copy as a start does, at a second after the rig's start. The tree keeps its
// last values, as a mirror does.
func (r *rig) restart(second int64) {
	r.now = start + 1000*second
	r.Copy = New(r.cfg)
	r.Look(r.t.Context())
}

func TestDarkSiteSurvivesACrash(t *testing.T) {
	r := newRig(t, 1, 2, 1<<20)
	moving := func(v float64) func(int) float64 { return func(i int) float64 { return []float64{v, 7}[i] } }
	r.poll(10, moving(1))
	r.cut(15, 16)
	r.tree.ClearOverlay(mount)
	r.poll(30, moving(2))
	r.poll(40, moving(3))
	r.cut(45, 60)
	r.restart(100)
	r.shows("v0", "10:1 15:gap 30:2 40:3 45:gap")

	r.tree.ClearOverlay(mount)
	r.now += 50_000
	r.shows("v1", "10:7 15:gap 30:7 45:gap 100:7 150:gap")
	r.poll(200, moving(4))
	r.save(r.cfg.Now())
	r.now += 100_000
	r.Copy = New(r.cfg)
	r.poll(300, moving(5))
	r.shows("v0", "10:1 15:gap 30:2 40:3 45:gap 200:4 200:gap 300:5 300:gap")
	r.shows("v1", "10:7 15:gap 30:7 45:gap 200:7 200:gap 300:7 300:gap")
}

func TestFileHasOnlyWhatIsMountedAndIntact(t *testing.T) {
	r := newRig(t, 2, 1, 1<<20)
	for second := range int64(3) {
		r.poll(10+second, func(int) float64 { return float64(second) })
	}
	r.cut(15, 30)
	logs := func() int {
		t.Helper()
		c := New(r.cfg)
		if err := c.load(); err != nil {
			t.Fatal(err)
		}
		return len(c.file.waiting)
	}
	if n := logs(); n != 2 {
		t.Fatalf("it has %d logs", n)
	}
	r.tree.Apply([]tree.Put{{ID: model.ContextID{Number: 2}, Path: r.contexts[1].Path, Schema: &model.Schema{Kind: "test", Hash: [32]byte{1}}, Route: r.contexts[1].Route}}, nil)
	r.now += 120_000
	r.Look(t.Context())
	if logs() != 1 {
		t.Error("it keeps a variable that is no longer exported")
	}

	data, _ := os.ReadFile(r.cfg.File)
	data[len(data)-6] ^= 1
	if err := os.WriteFile(r.cfg.File, data, 0o600); err != nil {
		t.Fatal(err)
	}
	r.restart(500)
	r.shows("v0", "12:2 15:gap")

	r.budget = 0
	r.Look(t.Context())
	if logs() != 0 {
		t.Error("it stays although the copy is switched off")
	}
}
