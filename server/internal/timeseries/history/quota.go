package history

import (
	"context"

	"banyan/model"
)

// Trim deletes the oldest history below a path down to a size in bytes, and returns the size.
func (h *History) Trim(ctx context.Context, below model.Path, limit int64) (int64, error) {
	return h.archive.Trim(ctx, below, limit)
}

// Forget deletes the history of a removed subtree. It has to be called again until it is done.
func (h *History) Forget(ctx context.Context, below model.Path) (done bool, err error) {
	defer h.forgetRemoved()
	if err := h.forgetFormer(ctx, below); err != nil {
		return false, err
	}
	if err := h.forgetHandovers(ctx, below); err != nil {
		return false, err
	}
	return h.archive.Forget(ctx, below)
}
