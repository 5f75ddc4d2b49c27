package server

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestKeptBatchIsKnownAgain checks that a durable batch that is resent with its ID returns its
// outcome, and that a different batch with that ID is refused.
func TestKeptBatchIsKnownAgain(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeTiers(t)
	batch := func(step float64) router.Request {
		return router.Request{
			ID: [16]byte{1}, Op: controller.OpApply, Until: model.TimeOf(time.Now().Add(time.Minute)),
			Edits: []router.Edit{{Op: controller.OpSet, Path: model.MustPath(farDevice), Settings: []model.Argument{{Name: "step", Value: model.Float64(step)}}}},
		}
	}
	if _, err := n.hq.execute(batch(7)); err != nil {
		t.Fatal(err)
	}
	n.hq.fate(batch(7).ID, model.FateDone)
	if again, err := n.hq.execute(batch(7)); err != nil || again.Fate != model.FateDone {
		t.Errorf("the same batch again: %+v, %v", again, err)
	}
	if _, err := n.hq.execute(batch(8)); model.KindOf(err) != model.KindInvalid {
		t.Errorf("another batch with the same ID: %v", err)
	}
}
