package transfer

import (
	"context"
	"slices"
	"sort"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

// copier is the sink of a history-copy. The end of the copy is its cursor, so that nothing else
// has to survive a crash, and a new leader of a cluster catches up by itself.
type copier struct {
	*Job
	Claims
	again bool // ignore what the copy has
}

// Claims says which of the selected series belong to a copy rather than to another.
type Claims interface {
	Has(key archive.Key) bool
	// Version returns something comparable that changes when Has may answer differently.
	Version() any
}

// NewCopy makes a job that stores mounted series in the archive. With again, it reads the last
// backfill anew.
func NewCopy(node *Node, id model.ContextID, options Options, claims Claims, again bool) *Job {
	f := newJob(node, id, options, maxSamples)
	f.sink = &copier{f, claims, again}
	return f
}

func (c *copier) wants(key seriesKey) bool { return key.IsCopy() && c.Has(key) }

func (c *copier) rules() any { return c.Version() }

func (c *copier) begin(ctx context.Context, series []*followed) (err error) {
	for _, s := range series {
		if s.tail, err = c.Archive.Tail(ctx, s.key()); err != nil {
			return err
		}
		if s.continued = s.tail.Time != 0; s.continued && (!c.again || s.tail.Time < s.from) {
			s.from = s.tail.Time + 1
		}
		if s.continued && c.contexts != nil { // the job has run without it
			s.returning = returned
		}
	}
	return nil
}

func (c *copier) take(ctx context.Context, pages []page) error {
	var additions, again []archive.Addition
	for _, p := range pages {
		points := p.joined()
		// What is read again may be from before a change of unit.
		if n := sort.Search(len(points), func(i int) bool { return points[i].Time > p.tail.Time }); n > 0 {
			again = append(again, archive.Addition{Key: &p.key, Points: points[:n]})
			points = points[n:]
		}
		if len(points) > 0 || p.tail.Open {
			additions = append(additions, archive.Addition{Key: &p.key, Points: points, Through: p.through})
		}
	}
	if err := c.Archive.InsertCopied(ctx, again); err != nil {
		return err
	}
	if err := c.Archive.Append(ctx, additions); err != nil {
		return err
	}
	for _, p := range pages {
		if points := p.joined(); len(points) > 0 && points[len(points)-1].Time > p.tail.Time {
			last := points[len(points)-1]
			p.tail.Time = last.Time
			p.tail.Open = !last.IsGap()
			p.from = max(p.from, last.Time+1)
		}
		p.tail.Through = p.through
	}
	return nil
}

// amend stores revised ranges. Where the copy does not have what follows one, a gap ends it.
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
		if additions = append(additions, before...); len(points) == 0 {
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

// cutAtCoveredGaps leaves out the gaps by which a cluster's new leader says that it lacks a time that
// the copy has from the former one. The points before each become an addition that ends there, so
// that the copy's own gap, which follows later, stays.
func (c *copier) cutAtCoveredGaps(ctx context.Context, key *archive.Key, points []archive.Point) (before []archive.Addition, rest []archive.Point, err error) {
	start := 0
	for i, p := range points {
		if p.Code != archive.GapFailover && p.Code != archive.GapNotLeader {
			continue
		}
		held, err := c.Archive.Read(ctx, *key, archive.Range{From: p.Time, Until: p.Time + 1, Limit: 1})
		if err != nil {
			return nil, nil, err
		}
		if n := len(held.Points); n > 0 && !held.Points[n-1].IsGap() {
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

// settle notes that the series which have not changed still have their last values. A large copy
// does so less often, but at once when the owner stops answering, since that is when it is read.
func (c *copier) settle(ctx context.Context, src *source) error {
	if err := c.positions.commit(ctx, 0); err != nil {
		return err
	}
	if src.complete == src.noted || src.complete == src.began && !writeDue(c.count, src.confirmed) {
		return nil
	}
	var unchanged []*followed
	through := src.complete.UnixMilli()
	for _, one := range src.contexts {
		for _, s := range one.series {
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
	src.noted, src.confirmed = src.complete, time.Now()
	return nil
}

// joined returns the points that continue the copy. If the owner no longer has the copy's last
// sample (it crashed, failed over, or deleted it), nothing says how long that held: a gap follows.
func (p *page) joined() []archive.Point {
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
