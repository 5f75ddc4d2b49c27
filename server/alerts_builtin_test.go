package server

import (
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/tree"
)

// TestBuiltinAlertsFire publishes a bad value into the variable that each definition watches.
func TestBuiltinAlertsFire(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	lost := int64(0)
	fixed := func(v model.Value) func() model.Value { return func() model.Value { return v } }
	for _, test := range []struct {
		definition     string
		at             *linkedNode
		path, variable string
		value          func() model.Value
	}{
		{"disk-full", hq, "/system", "disk_full", fixed(model.Instant(model.TimeOf(time.Now())))},
		{"certificate-expiring", hq, "/system", "certificate_not_after", fixed(model.Instant(model.TimeOf(time.Now().Add(time.Hour))))},
		{"settings-damaged", hq, "/system", "settings_damaged", fixed(model.String("1 in all"))},
		{"backup-incomplete", hq, "/system", "backup_omitted", fixed(model.String("history: the disk is full"))},
		{"backup-failed", hq, "/system", "backup_state", fixed(model.String("failed"))},
		{"clock-skew", hq, "/links/berlin", "skew", fixed(model.Duration(-time.Minute))},
		{"events-lost", hq, "/events", "lost", func() model.Value { lost++; return model.Int64(lost) }},
		{"uplink-down", berlin, "/links/hq", "state", fixed(model.String("stale"))},
	} {
		n, definition := test.at, model.MustPath("/alerts/"+test.definition)
		raised := func() bool {
			return slices.ContainsFunc(n.alerts.Open(), func(a *alerts.Alert) bool { return a.Definition == definition })
		}
		if raised() {
			t.Errorf("%s is raised on a healthy node", test.definition)
		}
		n.set(definition.String(), "delay", model.Duration(0))
		c, _ := n.tree.Lookup(model.MustPath(test.path))
		n.until(test.definition+" is raised", func() bool {
			var batch tree.Batch
			batch.Add(c.Slots.First+tree.Slot(c.Schema.VariableIndex(test.variable)), model.Sample{Value: test.value(), Source: model.TimeOf(time.Now())})
			n.tree.Publish(&batch)
			return raised()
		})
	}
}

func TestClusterAlertFollowsItsCause(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq")
	n.set("/alerts/cluster-degraded", "delay", model.Duration(0))
	// A single node has no cluster_problem, so another text stands in.
	n.set("/alerts/cluster-degraded", "watch", model.String("/system:backup_detail"))
	c, _ := n.tree.Lookup(model.MustPath("/system"))
	for _, cause := range []string{"member b cannot reach c", "member c is down"} {
		n.until("the alert says that "+cause, func() bool {
			var batch tree.Batch
			batch.Add(c.Slots.First+tree.Slot(c.Schema.VariableIndex("backup_detail")), model.Sample{Value: model.String(cause), Source: model.TimeOf(time.Now())})
			n.tree.Publish(&batch)
			return slices.ContainsFunc(n.alerts.Open(), func(a *alerts.Alert) bool { return a.Message == "the cluster hq is degraded: "+cause })
		})
	}
}
