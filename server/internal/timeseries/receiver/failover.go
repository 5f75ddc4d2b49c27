package receiver

import (
	"context"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

// History is replicated outside Raft, so a new leader serves requests before it has its
// predecessor's last samples. After a planned handover they arrive within handoverWait. After a
// crash they arrive when that member returns.
const handoverWait = 5 * time.Second

// awaitPredecessor delays a batch with deltas until the former leader's totals have arrived.
func (x *index) awaitPredecessor(ctx context.Context, batch *wire.Batch) {
	for batch.HasDeltas && x.expectsHistory() {
		if !backoff.Sleep(ctx, handoverWait/100) {
			return
		}
	}
}

// expectsHistory reports whether samples of a former leader may be about to arrive.
func (x *index) expectsHistory() bool {
	recent := func(t time.Time) bool { return x.cfg.Now().Sub(t).Abs() < handoverWait }
	replica := x.cfg.Archive.Replica()
	if x.cfg.Cluster != nil && len(replica.Runs()) == 0 { // the file is not open yet
		return recent(x.cfg.Started)
	}
	return slices.ContainsFunc(replica.Holes(), func(h runs.Hole) bool { return !h.Final && recent(time.UnixMilli(h.Until)) })
}

// catchUp reads the ends of the series again when history has arrived from another member.
func (x *index) catchUp(ctx context.Context, receiver *tree.Context) error {
	holes := x.cfg.Archive.Replica().Holes()
	same := func(a, b runs.Hole) bool { return a == b || a.Lacking && b.Lacking } // ignore the progress of a long copy
	if slices.EqualFunc(holes, x.holes, same) {
		return nil
	}

	var grown []wire.Key
	for key, s := range x.series {
		if s.latest.Source != 0 { // this leader has continued it
			continue
		}
		tail, err := x.cfg.Archive.Tail(ctx, s.key)
		if err != nil {
			x.series = nil
			return err
		}
		if tail.Time > s.tail.Time {
			s.tail = tail
			s.seen = max(s.seen, tail.Time)
			s.listed = false
			x.setActive(s, tail.Open && tail.Through > x.cfg.Now().UnixMilli())
			grown = append(grown, key)
		}
	}

	for keys := range slices.Chunk(grown, perCommit) {
		x.restoreLastPoints(context.WithoutCancel(ctx), receiver, keys)
	}
	x.invalidate()
	x.holes = holes
	return nil
}

// mayLackPoints reports whether a crashed leader may have stored a higher total before this delta.
// If the total were continued without those points, it would drop slightly when they arrive, and
// rate would take that for a counter reset. A total that restarts at 0 is right either way.
func (e *expansion) mayLackPoints(st *stream, p *wire.Point) bool {
	if st.counted != 0 || p.Start <= st.written {
		return false
	}
	return slices.ContainsFunc(e.holes, func(h runs.Hole) bool {
		// Even a final hole can hide a term that was too short for this member to hear of it.
		inside := p.Start >= h.From && p.Start <= h.Until
		return inside || !h.Final && h.Until > st.written
	})
}
