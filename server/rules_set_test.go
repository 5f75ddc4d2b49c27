package server

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
)

// TestGreedyRuleIsStopped checks that a rule whose state exceeds its limit is stopped with a reason,
// while another rule continues.
func TestGreedyRuleIsStopped(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("greedy", map[string]any{"when": `name == "message"`, "distinct": "message", "count": 256, "by": "source", "window": time.Hour})
	n.makeRule("modest", map[string]any{"when": `name == "message"`, "by": "source", "count": 2, "window": time.Hour})
	r := n.correlation.NewRuleRunner()
	r.File, r.Engine.Memory = filepath.Join(t.TempDir(), "rules.state"), 1<<20
	if err := r.Restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	var messages []string
	for i := range 200 {
		messages = append(messages, "h"+strings.Repeat(" long", 1000+i))
	}
	n.tells("/devices/hall", messages...)
	if _, err := r.ReadOn(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.Tick(t.Context())
	for name, want := range map[string]string{"greedy": "stopped it uses more than 1 MiB of memory: make", "modest": "active "} {
		c, _ := n.tree.Lookup(model.MustPath("/rules/" + name))
		if now := r.Rules[c.ID]; !strings.HasPrefix(now.State+" "+now.Detail, want) {
			t.Errorf("%s is %s %s", name, now.State, now.Detail)
		} else if matched := now.Figures.Values[correlation.VariableRuleMatched].Int64(); matched == 0 {
			t.Errorf("%s says that nothing has counted", name)
		}
	}
}
