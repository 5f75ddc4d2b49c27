package failover

import (
	"context"

	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"
)

// Committer makes commits durable, and visible in the live tree. It is safe for concurrent use.
type Committer interface {
	// Submit returns when the commit is confirmed or refused. A refusal is a model error of a
	// specific kind. When ctx ends, a commit that is still queued is withdrawn. One that is being
	// written is waited for, because that takes little time and the caller has to report the
	// outcome. The outcome is unknown (model.KindUnknownFate) only if the write fails; a retry with
	// the same request ID is then applied once.
	Submit(ctx context.Context, commit store.Commit) (store.Result, error)
	// Record stores events atomically, and returns the position of the first one once that is
	// confirmed. The others follow it. Events have their own queue, so that a flood does not delay
	// commits; Record blocks while that queue is full. Errors are those of Submit. After an unknown
	// outcome, a retry may store the events twice.
	Record(ctx context.Context, recording eventlog.Recording) (model.Position, error)
	// Run works until ctx ends or a write fails. Commits that are still queued are then refused.
	Run(ctx context.Context) error
	// Failed is closed when a write has failed. Nothing is confirmed afterwards, and the process
	// must exit, so that the next start reads what is really on disk.
	Failed() <-chan struct{}
	// FullSince returns when the disk was found full, or 0 if it has free space. While it is full,
	// every commit is refused with model.KindExhausted and has no effect.
	FullSince() model.Time
}

// Numbers allocates change numbers and publishes the changes that got them. *tree.Tree implements
// it.
type Numbers interface {
	Reserve(count int) (first uint64)
	Apply(puts []tree.Put, removals []tree.Removal) (first uint64)
	Release()
}

var _ Numbers = (*tree.Tree)(nil)
