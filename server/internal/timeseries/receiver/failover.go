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

// History is copied beside Raft, so a new leader serves before it has its predecessor's last samples.
// After a handover they arrive within handoverWait; after a crash, when that member returns.
const handoverWait = 5 * time.Second

// awaitPredecessor lets deltas wait for the totals that they continue.
func (x *index) awaitPredecessor(ctx context.Context, batch *wire.Batch) {
	for batch.HasDeltas && x.expectsHistory() {
		if !backoff.Sleep(ctx, handoverWait/100) {
			return
		}
	}
}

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
	same := func(a, b runs.Hole) bool { return a == b || a.Lacking && b.Lacking } // not for each part of a long copy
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

// mayLackPoints reports whether a leader that crashed may have stored a higher total before a delta.
// When its history arrives, a total that had gone on without that would fall a little, and rate
// would count all of it again. One that begins at 0 is right either way.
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
