package setup

import (
	"context"
	"os"
	"path/filepath"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/server"
)

// resetFile is in the data directory from `identity reset` until bootstrap has linked the new node.
const resetFile = ".reset"

// MarkReset has bootstrap redeem its invitation, although the directory holds a node.
func MarkReset(dir string) error {
	return atomicfile.Replace(filepath.Join(dir, resetFile), nil, 0o600)
}

// WasReset reports whether FinishReset is due.
func WasReset(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, resetFile))
	return err == nil
}

// FinishReset links a node that was reset. A refusal leaves the node running, so that it can be linked
// by hand: the node that it was cloned from may have used up the token. The next start tries again.
func (b *FirstStart) FinishReset(ctx context.Context, node *server.Server) error {
	switch err := b.redeem(ctx, node); {
	case ctx.Err() != nil:
		return ctx.Err()
	case model.KindOf(err) == model.KindExists: // it was linked by hand
		b.Log.Warn("the invitation is not used", "reason", err)
	case err != nil:
		b.Log.Error("this node was reset, and cannot redeem the invitation; restart it with a new token, or run `banyan join`", "error", err)
		return nil
	default:
		if err := b.optIn(ctx, node); err != nil {
			return err
		}
	}
	return b.complete(resetFile)
}
