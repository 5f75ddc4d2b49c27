// Package transfer takes history out of its owner: into a copy at a consumer, to a remote store, or
// to a sink. It has no queue, since history is the queue, and it follows late readings and deletions.
// It knows neither settings nor the link protocol: package history gives it both.
package transfer

import (
	"context"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/tree"
)

const (
	// maxAddresses and maxSamples are what a provider answers in one request.
	maxAddresses    = 1000
	maxSamples      = 40_000
	samplesPerWrite = 10_000
	// The failures of a series that is absent or hidden, and of one that its owner cannot read.
	notFound      = "not-found"
	failedStorage = "failed"
)

// Node is what jobs need of their node.
type Node struct {
	controller.Env
	Archive *archive.Archive
	Router  *router.Router
	PointOf func(model.Path) (router.MountPoint, bool)
	Owner   func(*tree.Context) tree.Hop
	// Fetch reads own series, or series behind one mount, each from its own time in place of r.From.
	Fetch func(ctx context.Context, point router.MountPoint, keys []archive.Key, from []int64, r archive.Range) []Answer
	// Changes asks this node or, if mounted, a provider. It returns nothing if that cannot tell.
	Changes func(ctx context.Context, point router.MountPoint, mounted bool, q ChangesQuery) (changes *Changes, failure string)
	// CopiedUntil returns the time after which a failover can still take back own samples.
	CopiedUntil func() int64
	// Holes returns the times for which the leader of a cluster has no samples.
	Holes func() []runs.Hole
	// Arriving returns the sites that are moving below a region. FirstVia knows of one before it is left out.
	Arriving func() []Arrival
	// FirstVia returns the peer that sent a context before its site moved below a region, or "". It must
	// not call the tree.
	FirstVia func(*tree.Context) string

	open atomic.Int64 // jobs
}

// Owing reports whether a job has not been closed, and so may yet have to store positions.
func (n *Node) Owing() bool { return n.open.Load() > 0 }

// Answer is a part of one series. If the limit was used up before it, Next is the time asked for.
type Answer struct {
	archive.Result
	Failure string // empty if the owner has answered
}

// Options say which variables a job transfers.
type Options struct {
	Reaches   func(model.Path) bool // is false where nothing at or below a path matches
	Matches   func(model.Address) bool
	Every     time.Duration // the interval of the rounds
	Backfill  time.Duration // how far back a series is read at first
	MaxSeries int
}

func timeText(millis int64) string { return model.Time(millis * 1e6).String() }
