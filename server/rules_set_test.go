package server

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// TestGreedyRuleIsStopped: a rule that remembers more than it may is stopped and says why; another one goes on.
func TestGreedyRuleIsStopped(t *testing.T) {
	n := makeNode(t, "berlin")
	n.must(Request{Op: OpCreate, Path: model.MustPath("/devices/hall"), Kind: KindFolder})
	n.makeRule("greedy", map[string]any{"when": `name == "message"`, "distinct": "message", "count": 256, "by": "source", "window": time.Hour})
	n.makeRule("modest", map[string]any{"when": `name == "message"`, "by": "source", "count": 2, "window": time.Hour})
	r := n.correlation.newRuleRunner()
	r.file, r.engine.Memory = filepath.Join(t.TempDir(), "rules.state"), 1<<20
	if err := r.restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	var messages []string
	for i := range 200 {
		messages = append(messages, "h"+strings.Repeat(" long", 1000+i))
	}
	n.tells("/devices/hall", messages...)
	if _, err := r.readOn(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.tick(t.Context())
	for name, want := range map[string]string{"greedy": "stopped it remembers more than 1 MiB: make", "modest": "active "} {
		c, _ := n.tree.Lookup(model.MustPath("/rules/" + name))
		if now := r.rules[c.ID]; !strings.HasPrefix(now.state+" "+now.detail, want) {
			t.Errorf("%s is %s %s", name, now.state, now.detail)
		} else if matched := now.figures.values[variableRuleMatched].Int64(); matched == 0 {
			t.Errorf("%s says that nothing has counted", name)
		}
	}
}
