package controller

import (
	"context"
	"errors"
	"testing"

	"banyan/model"
	"banyan/tree"
)

// TestPulse: changes of contexts and of staleness are told, samples are not.
func TestPulse(t *testing.T) {
	trees := tree.New(tree.Config{})
	p := newPulse(trees)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx) }()
	for i := range 10 {
		path := model.MustPath("/a")
		lay := func() { trees.SetOverlay(tree.Overlay{Path: path, Since: model.Time(i + 1)}) }
		beat := p.Next()
		lay()
		<-beat
		if !p.Until(t.Context(), func() bool { o, there := trees.Staleness(path); return there && o.Since == model.Time(i+1) }) {
			t.Error("it did not come true")
		}
	}
	gone, stop := context.WithCancel(t.Context())
	stop()
	if p.Until(gone, func() bool { return false }) {
		t.Error("it came true")
	}
	cancel()
	if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
