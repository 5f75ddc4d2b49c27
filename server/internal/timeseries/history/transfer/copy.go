package transfer

import (
	"context"
	"slices"
	"sort"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

// copier is the sink of a history-copy. The end of each copied series serves as its cursor, so no
// other state has to survive a crash, and the new leader of a cluster catches up by itself.
type copier struct {
	*Job
	Claims
	reread bool // read the backfill period again, even where the copy already has samples
}

// Claims tells which of the selected series belong to this history-copy rather than to another one.
type Claims interface {
	Has(key archive.Key) bool
	// Version returns something comparable that changes when Has may answer differently.
	Version() any
}

// NewCopy makes a job that stores mounted series in the archive. With reread, the job reads the
// backfill period again.
func NewCopy(node *Node, id model.ContextID, options Options, claims Claims, reread bool) *Job {
	f := newJob(node, id, options, maxSamples)
	f.sink = &copier{f, claims, reread}
	return f
}

func (c *copier) wants(key seriesKey) bool { return key.IsCopy() && c.Has(key) }

func (c *copier) rules() any { return c.Version() }

func (c *copier) begin(ctx context.Context, series []*trackedSeries) (err error) {
	for _, s := range series {
		if s.tail, err = c.Archive.Tail(ctx, s.key()); err != nil {
			return err
		}
		if s.continued = s.tail.Time != 0; s.continued && (!c.reread || s.tail.Time < s.from) {
			s.from = s.tail.Time + 1
		}
		if s.continued && c.contexts != nil { // the series was deselected for a while
			s.replay = replayNeeded
		}
	}
	return nil
}

func (c *copier) take(ctx context.Context, pages []page) error {
	var additions, rereads []archive.Addition
	for _, p := range pages {
		points := p.pointsToAppend()
		// Points that are read again may date from before a change of unit, so they are inserted
		// separately.
		if n := sort.Search(len(points), func(i int) bool { return points[i].Time > p.tail.Time }); n > 0 {
			rereads = append(rereads, archive.Addition{Key: &p.key, Points: points[:n]})
			points = points[n:]
		}
		if len(points) > 0 || p.tail.Open {
			additions = append(additions, archive.Addition{Key: &p.key, Points: points, Through: p.through})
		}
	}

	if err := c.Archive.InsertCopied(ctx, rereads); err != nil {
		return err
	}
	if err := c.Archive.Append(ctx, additions); err != nil {
		return err
	}
	for _, p := range pages {
		if points := p.pointsToAppend(); len(points) > 0 && points[len(points)-1].Time > p.tail.Time {
			last := points[len(points)-1]
			p.tail.Time = last.Time
			p.tail.Open = !last.IsGap()
			p.from = max(p.from, last.Time+1)
		}
		p.tail.Through = p.through
	}
	return nil
}

// amend stores revised ranges. If the copy has no data right after a range, a gap ends the range.
func (c *copier) amend(ctx context.Context, pages []page) error {
	var additions []archive.Addition
	for _, p := range pages {
		points := p.points
		if p.previous.Time != 0 { // so that a gap which the owner has closed is closed here too
			points = slices.Insert(points, 0, p.previous)
		}
		before, points, err := c.cutAtCoveredGaps(ctx, &p.key, points)
		if err != nil {
			return err
		}
		additions = append(additions, before...)
		if len(points) == 0 {
			continue
		}
		if !points[len(points)-1].IsGap() && p.through != p.tail.Time+1 {
			end, err := c.Archive.Read(ctx, p.key, archive.Range{From: p.through, Until: p.through + 1, Limit: 1})
			if err != nil {
				return err
			}
			if n := len(end.Points); n == 0 || end.Points[n-1].Code == archive.GapNotCopied {
				points = append(points, archive.Point{Time: p.through, Code: archive.GapNotCopied})
			}
		}
		additions = append(additions, archive.Addition{Key: &p.key, Points: points, Through: p.through})
	}

	err := c.Archive.InsertCopied(ctx, additions)
	for _, p := range pages {
		if err == nil && p.through > p.tail.Time {
			p.tail, err = c.Archive.Tail(ctx, p.key)
		}
	}
	return err
}

// cutAtCoveredGaps drops the failover gaps that a cluster's new leader reports for times which the
// copy already has from the former leader. The points before each such gap become an addition that
// ends at the gap, so that the copy's own gap, which follows later, is preserved.
func (c *copier) cutAtCoveredGaps(ctx context.Context, key *archive.Key, points []archive.Point) (before []archive.Addition, rest []archive.Point, err error) {
	start := 0
	for i, p := range points {
		if p.Code != archive.GapFailover && p.Code != archive.GapNotLeader {
			continue
		}
		stored, err := c.Archive.Read(ctx, *key, archive.Range{From: p.Time, Until: p.Time + 1, Limit: 1})
		if err != nil {
			return nil, nil, err
		}
		if n := len(stored.Points); n > 0 && !stored.Points[n-1].IsGap() {
			before = append(before, archive.Addition{Key: key, Points: points[start:i], Through: p.Time})
			start = i + 1
		}
	}
	return before, points[start:], nil
}

func (c *copier) erase(ctx context.Context, ranges []*lateRange) error {
	for _, r := range ranges {
		if _, err := c.Archive.Delete(ctx, r.key(), r.from, r.until); err != nil {
			return err
		}
		tail, err := c.Archive.Tail(ctx, r.key())
		if err != nil {
			return err
		}
		r.tail = tail
	}
	return nil
}

// finishPass records that the unchanged series still have their last values. A large copy does so
// less often, but at once when the owner stops answering, because queries then read the copy.
func (c *copier) finishPass(ctx context.Context, src *source) error {
	if err := c.positions.commit(ctx, 0); err != nil {
		return err
	}
	if src.complete == src.recordedThrough || src.complete == src.began && !writeDue(c.count, src.recordedAt) {
		return nil
	}
	var unchanged []*trackedSeries
	through := src.complete.UnixMilli()
	for _, tracked := range src.contexts {
		for _, s := range tracked.series {
			stillHolds := s.tail.Open && !s.ended && !s.pending
			if stillHolds && s.tail.Through < through {
				unchanged = append(unchanged, s)
			}
		}
	}

	for part := range slices.Chunk(unchanged, maxAddresses) {
		additions := make([]archive.Addition, len(part))
		for i, s := range part {
			additions[i] = archive.Addition{Key: new(s.key()), Through: through}
		}
		if err := c.Archive.Append(ctx, additions); err != nil {
			return err
		}
		for _, s := range part {
			s.tail.Through = through
		}
	}
	src.recordedThrough, src.recordedAt = src.complete, time.Now()
	return nil
}

// pointsToAppend returns the points that continue the copy. If the owner no longer has the copy's
// last sample, after a crash, a failover or a deletion, it is unknown how long that sample was
// valid, so a gap is inserted after it.
func (p *page) pointsToAppend() []archive.Point {
	switch {
	case p.previous.Time > p.tail.Time:
		return slices.Insert(slices.Clone(p.points), 0, p.previous)
	case !p.tail.Open || p.previous.Time == p.tail.Time || p.from <= p.tail.Time:
		return p.points
	}
	gap := archive.Point{Time: max(p.tail.Through, p.tail.Time+1), Code: archive.GapNotCopied}
	if len(p.points) > 0 && p.points[0].Time <= gap.Time {
		return p.points
	}
	return slices.Insert(slices.Clone(p.points), 0, gap)
}
