package peering

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// A node that cannot judge its peer's epoch, for example with a full disk, does not report a clone.
// Nobody is told to stop a node, and the link comes up once it can.
func TestWhoCannotJudgeRefusesNobody(t *testing.T) {
	needs.Time(t)
	for _, atProvider := range []bool{true, false} {
		known := pins{}
		hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known)
		berlin.put("/a")
		judge := hq
		if atProvider {
			judge = berlin
		}
		var full atomic.Bool
		var met atomic.Int32
		full.Store(true)
		judge.hub.cfg.Meet = func(context.Context, Meeting) error {
			met.Add(1)
			if full.Load() {
				return model.Errorf(model.KindExhausted, "the disk is full")
			}
			return nil
		}
		hq.hub.Reconcile([]LinkConfig{consume(hq, berlin, true, berlin.address)})
		berlin.hub.Reconcile([]LinkConfig{provide(berlin, hq, false)})
		waittest.Until(t, "it was tried twice", func() bool {
			s, _ := hq.hub.Status("down")
			return met.Load() > 1 && strings.Contains(s.Problem, "the disk is full")
		})
		for end, name := range map[*linked]string{hq: "down", berlin: "up"} {
			if s, _ := end.hub.Status(name); s.State == StateRefused || strings.Contains(s.Problem, "clone") {
				t.Errorf("judged by the provider=%v, link %s is %s: %s", atProvider, name, s.State, s.Problem)
			}
		}
		full.Store(false)
		waittest.Until(t, "the value is there", hq.reads("/m/a:interval", "1s good"))
		hq.stop()
		berlin.stop()
	}
}
