package server

import (
	"context"
	"time"

	"banyan/internal/backoff"
)

const (
	revertedEvery = time.Second
	// minSnapshotAge is how far the wall clock must have jumped to confirm a revert.
	minSnapshotAge = 5 * time.Second
)

// awaitRevert waits until a single node is known to have been reverted to a snapshot of its memory, or
// ctx ends. Such a node must begin a new epoch, or its consumers would skip the events whose numbers it
// uses again. A consumer's claim is not enough, since that would let any consumer restart the node: the
// wall clock must also have jumped ahead, as it does when it is corrected after a revert.
func (n *Node) awaitRevert(ctx context.Context) bool {
	wall, monotonic := n.cfg.Now().Round(0), time.Now()
	for backoff.Sleep(ctx, revertedEvery) {
		jumped := n.cfg.Now().Round(0).Sub(wall) - time.Since(monotonic)
		if n.peers.Reverted.Load() && jumped > minSnapshotAge {
			n.log.Warn("this machine was reverted to a snapshot of its memory; the node restarts to begin a new epoch")
			return true
		}
	}
	return false
}
