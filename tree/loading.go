package tree

import (
	"context"

	"banyan/model"
)

// BeginLoading announces that last values will be backfilled while the node serves. AwaitLoaded
// blocks until done is called.
func (t *Tree) BeginLoading() (done func()) {
	loaded := make(chan struct{})
	t.loaded.Store(&loaded)
	return func() {
		t.loaded.Store(nil)
		close(loaded)
	}
}

// AwaitLoaded waits until the last values from before the start are in the tree. Call it before
// selecting or joining mounted contexts by their last known values, since one that is not loaded yet
// would be left out silently. A reader that passes on each value's quality need not wait.
func (t *Tree) AwaitLoaded(ctx context.Context) error {
	loaded := t.loaded.Load()
	if loaded == nil {
		return nil
	}

	select {
	case <-*loaded:
		return nil
	case <-ctx.Done():
		return &model.Error{Kind: model.KindUnavailable, Detail: "the node is still loading the last values of its mounts", Remedy: "try again in a moment"}
	}
}
