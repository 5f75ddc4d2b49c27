// Package transfer sends history from its owner to a copy at a consumer, to a remote store, or to a
// sink, including late samples and deletions. It has no queue of its own, because history serves as
// the queue. It knows neither settings nor the link protocol: package history provides both.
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
	// maxAddresses and maxSamples are a provider's limits for one request.
	maxAddresses    = 1000
	maxSamples      = 40_000
	samplesPerWrite = 10_000
	// The failures of a series that is absent or hidden, and of one that its owner cannot read.
	notFound      = "not-found"
	failedStorage = "failed"
)

// Node holds the dependencies of jobs.
type Node struct {
	controller.Env
	Archive *archive.Archive
	Router  *router.Router
	PointOf func(model.Path) (router.MountPoint, bool)
	Owner   func(*tree.Context) tree.Hop
	// Fetch reads local series, or series behind one mount. Each series is read from its own time in
	// from, instead of r.From.
	Fetch func(ctx context.Context, point router.MountPoint, keys []archive.Key, from []int64, r archive.Range) []Answer
	// Changes asks this node or, if mounted is set, a provider. It returns nil if the owner cannot
	// report changes.
	Changes func(ctx context.Context, point router.MountPoint, mounted bool, q ChangesQuery) (changes *Changes, failure string)
	// NoteUnits is told when the declared units of a copied series change.
	NoteUnits func(archive.Key, *Revision)
	// CopiedUntil returns the time after which a failover can still lose local samples.
	CopiedUntil func() int64
	// Holes returns the times for which the leader of a cluster has no samples.
	Holes func() []runs.Hole
	// Arriving returns the sites that are moving below a region. A site stays in the list until
	// FirstVia knows of it.
	Arriving func() []Arrival
	// FirstVia returns the peer that sent a context before its site moved below a region, or "". It must
	// not call the tree.
	FirstVia func(*tree.Context) string

	open atomic.Int64 // the number of jobs that are not closed
}

// Owing reports whether any job is still open, and so may still have positions to store.
func (n *Node) Owing() bool { return n.open.Load() > 0 }

// Answer is a part of one series. If earlier series used up the limit, Next is the requested time.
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
