package server

import (
	"slices"
	"testing"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/serving/api"
	"banyan/tree"
)

// TestWatchKeepsTheOrder changes the tree, which makes a watch rescan it, while samples are still
// queued. Each sample must be sent once, and in order.
func TestWatchKeepsTheOrder(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim", model.Argument{Name: auth.SettingEnabled, Value: model.Bool(false)})
	at := address("/devices/sim", "setpoint")
	waittest.Until(t, "the device has said its last word", func() bool {
		r, _ := n.tree.Read(address("/devices/sim", "state"))
		return r.Sample.Value.Text() == "disabled"
	})
	c, _ := n.tree.Lookup(at.Path)
	publish := func(value float64) {
		b := tree.Batch{}
		b.Add(c.Slots.First+tree.Slot(c.Schema.VariableIndex(at.Name)), model.Sample{Value: model.Float64(value), Quality: model.QualityGood})
		n.tree.Publish(&b)
	}
	var told []float64
	to := func(m *apiv1.WatchResponse, _ rest.Phase) error {
		for _, r := range m.GetReadings() {
			told = append(told, r.GetValue().GetNumberValue())
		}
		return nil
	}
	w := &api.Watch{API: n.Node.api, Caller: auth.Caller{Principal: n.admin()}, Asked: []model.Address{at}}
	defer func() { w.Close(); w.Unlook() }()
	publish(1)
	if err := w.Resolve(); err != nil {
		t.Fatal(err)
	}
	step := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	step(w.Tell(to, true))
	step(w.Samples(to))
	publish(2)
	publish(3)
	step(w.Tell(to, false))
	step(w.Samples(to))
	step(w.Tell(to, false))
	n.tree.SetOverlay(tree.Overlay{Path: controller.DevicesPath, Since: 7})
	publish(4)
	step(w.Tell(to, false))
	step(w.Samples(to))
	n.tree.ClearOverlay(controller.DevicesPath)
	step(w.Tell(to, false)) // the same value, with another quality
	if want := []float64{1, 2, 3, 4, 4}; !slices.Equal(told, want) {
		t.Errorf("told %v, not %v", told, want)
	}
}
