package server

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/rest"
	"banyan/tree"
)

// TestWatchKeepsTheOrder: what changes somewhere in the tree has a watch look at everything anew, while samples wait to be told. Each of them is told once, and in order.
func TestWatchKeepsTheOrder(t *testing.T) {
	n := startNode(t)
	n.simulator("/devices/sim", model.Argument{Name: settingEnabled, Value: model.Bool(false)})
	at := address("/devices/sim", "setpoint")
	waitUntil(t, "the device has said its last word", func() bool {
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
	w := &watch{api: n.Node.api, caller: Caller{Principal: n.admin()}, asked: []model.Address{at}}
	defer func() { w.close(); w.unlook() }()
	publish(1)
	if err := w.resolve(); err != nil {
		t.Fatal(err)
	}
	step := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	step(w.tell(to, true))
	step(w.samples(to))
	publish(2)
	publish(3)
	step(w.tell(to, false))
	step(w.samples(to))
	step(w.tell(to, false))
	n.tree.SetOverlay(tree.Overlay{Path: devicesPath, Since: 7})
	publish(4)
	step(w.tell(to, false))
	step(w.samples(to))
	n.tree.ClearOverlay(devicesPath)
	step(w.tell(to, false)) // the same value, with another quality
	if want := []float64{1, 2, 3, 4, 4}; !slices.Equal(told, want) {
		t.Errorf("told %v, not %v", told, want)
	}
}
