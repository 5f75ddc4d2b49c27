package transfer

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/runs"
)

// FeedConfig selects the samples of a Feed, and says where they go.
type FeedConfig struct {
	ID  model.ContextID // under which the cursors are stored
	Who access.Principal
	// Since is where a series without a cursor begins; 0 for its oldest sample.
	Since model.Time
	// Created is when the feed's consumer was created. Earlier samples that retention has deleted
	// are not reported as lost.
	Created model.Time
	// Newest is the time of the newest local sample that an earlier feed has sent, and Complete the
	// time up to which that feed had sent everything. Both may be ahead of the cursors and samples
	// of a new leader.
	Newest, Complete model.Time
	// Reach, if not 0, says that the earlier feed ended within a round, and may have sent samples up to this time.
	Reach model.Time
	// Send gets new samples, one call at a time. After an error they are read again.
	Send func(ctx context.Context, runs []Run) error
}

// Run holds consecutive samples of one variable.
type Run struct {
	Address model.Address
	Type    model.Type
	Unit    string
	Node    string // the owner's name
	Own     bool   // this node is the owner
	// Expired, if not 0, is the time from which samples were deleted before they could be read.
	Expired int64
	// Deleted, if its Until is not 0, is a range that was deleted. The run then has no points.
	Deleted struct{ From, Until int64 }
	// Revision, if not 0, is the revision number of that deletion, or of the last deletion before
	// these points. The points may then replace earlier ones with the same times.
	Revision int64
	Points   []archive.Point
}

// Feed reads the recorded samples of the local and mounted variables that a principal may see, as
// remote write does. Each series is sent in time order, except that ranges which change afterwards
// are sent again. A Feed is not safe for concurrent use.
type Feed struct {
	*Job
	feed FeedConfig

	sendMu sync.Mutex // guards probed, and calls of Send
	// probed holds, for each series, the last time from which its owner confirmed that no samples
	// had expired.
	probed map[archive.Identity]int64
}

// NewFeed makes a feed that continues from its stored cursors. It ignores options.Backfill.
func NewFeed(node *Node, options Options, cfg FeedConfig) *Feed {
	f := &Feed{Job: newJob(node, cfg.ID, options, samplesPerWrite), feed: cfg, probed: map[archive.Identity]int64{}}
	f.sink = f
	return f
}

// Round sends the new samples, for up to ten seconds per link.
func (f *Feed) Round(ctx context.Context) (Progress, error) {
	done, err := f.Job.Round(ctx)
	if err != nil {
		err = model.Errorf(model.KindUnavailable, "%s", err)
	}
	return done, cmp.Or(ctx.Err(), err)
}

// Commit confirms that the destination has everything that was passed to Send, and stores the
// cursors. A large feed stores them only every few minutes. A new Feed repeats whatever was sent
// after the stored cursors.
func (f *Feed) Commit(ctx context.Context) error { return f.positions.commit(ctx, f.count) }

// wants is called during a walk of the tree, so it must not call the tree.
func (f *Feed) wants(key seriesKey) bool {
	context := access.Entity{Path: key.Path, Kind: key.Kind}
	variable := access.Entity{Path: key.Path, Kind: key.Kind, Name: key.Name, Sort: model.EntryVariable}
	return f.Router.Decide(f.feed.Who, context, model.RightView, false).Allowed && f.Router.Decide(f.feed.Who, variable, model.RightView, false).Allowed
}

func (f *Feed) rules() any { return f.Router.Decider() }

func (*Feed) finishPass(context.Context, *source) error { return nil }

func (f *Feed) begin(_ context.Context, series []*trackedSeries) error {
	for _, s := range series {
		s.from = f.start()
		if sent, known := f.positionOf(s.context, s.key()); known {
			s.from, s.continued = sent+1, true
		}
	}
	return nil
}

func (f *Feed) start() int64 { return max(1, milliseconds(f.feed.Since)) }

func milliseconds(t model.Time) int64 { return int64(t) / int64(time.Millisecond) }

func (f *Feed) runOf(s *trackedSeries, points []archive.Point) Run {
	key := s.key()
	if !key.IsCopy() {
		points = f.repeatFailoverGap(f.moveFailoverGap(points))
	}
	return Run{Address: key.Address, Type: key.Type, Unit: s.variable().Unit, Node: f.Owner(&s.context.Context).Name, Own: !key.IsCopy(), Points: withoutRepeats(points)}
}

// moveFailoverGap moves a failover gap to just after the samples that the former leader has sent
// and this leader lacks. The cursor does not move, so samples that are recovered are not skipped.
func (f *Feed) moveFailoverGap(points []archive.Point) []archive.Point {
	newest := milliseconds(f.feed.Newest)
	i := codec.FirstFrom(points, newest+2) - 1 // the last one that is not after the moved gap
	if i < 0 || points[i].Code != archive.GapFailover && points[i].Code != archive.GapNotLeader {
		return points
	}
	for _, hole := range runs.Between(f.Holes(), newest+1, newest+1) {
		// If the feed was behind when the hole began, this series may really lack that time.
		if hole.From <= min(points[i].Time, milliseconds(f.feed.Complete)) {
			points = slices.Clone(points)
			points[i].Time = newest + 1
		}
	}
	return points
}

// repeatFailoverGap adds a second gap after all that the former leader may have sent, if the first is
// earlier. The last of those samples would otherwise seem to hold throughout the failover.
func (f *Feed) repeatFailoverGap(points []archive.Point) []archive.Point {
	after := milliseconds(max(f.feed.Newest, f.feed.Reach)) + 1
	i := codec.FirstFrom(points, after+1) - 1
	if i < 0 || points[i].Time == after || points[i].Code != archive.GapFailover && points[i].Code != archive.GapNotLeader {
		return points
	}
	inHole := slices.ContainsFunc(f.Holes(), func(h runs.Hole) bool { return h.From <= points[i].Time && after < h.Until })
	if !inHole {
		return points
	}
	return slices.Insert(slices.Clone(points), i+1, archive.Point{Time: after, Code: points[i].Code})
}

func (f *Feed) take(ctx context.Context, pages []page) error {
	var runs []Run
	var series []*trackedSeries
	var cursors []int64
	for _, p := range pages {
		expired, err := f.expired(ctx, p)
		switch {
		case err != nil:
			return err
		case len(p.points) > 0:
			cursors = append(cursors, p.points[len(p.points)-1].Time)
		case expired != 0: // nothing is left; the margin is for the owner's clock
			cursors = append(cursors, max(expired, p.through-time.Minute.Milliseconds()))
		default:
			continue
		}
		run := f.runOf(p.trackedSeries, p.outgoing())
		run.Expired = expired
		if expired != 0 {
			run.Points = withoutRepeats(p.points)
		}
		runs = append(runs, run)
		series = append(series, p.trackedSeries)
	}

	if err := f.send(ctx, runs, series); err != nil {
		return err
	}
	for i, s := range series {
		f.positions.raise(s.identity(), cursors[i])
		s.from = cursors[i] + 1
	}
	return nil
}

// deletionMarks returns the names of two marks of a series: the revision number of its last
// deletion, and the latest end of any deleted range.
func deletionMarks(s *trackedSeries) (number, until string) {
	identity := s.identity()
	return "deletion " + string(identity[:]), "deleted until " + string(identity[:])
}

func (f *Feed) amend(ctx context.Context, pages []page) error {
	var runs []Run
	var series []*trackedSeries
	for _, p := range pages {
		number, until := deletionMarks(p.trackedSeries)
		n, _ := slices.BinarySearchFunc(p.points, f.positions.mark(until), func(p archive.Point, t int64) int { return cmp.Compare(p.Time, t) })
		replacing := f.runOf(p.trackedSeries, p.points[:n])
		replacing.Revision = f.positions.mark(number)
		runs = append(runs, replacing, f.runOf(p.trackedSeries, p.points[n:]))
		series = append(series, p.trackedSeries)
	}
	return f.send(ctx, runs, series)
}

func (f *Feed) erase(ctx context.Context, ranges []*lateRange) error {
	runs := make([]Run, len(ranges))
	series := make([]*trackedSeries, len(ranges))
	for i, r := range ranges {
		runs[i] = f.runOf(r.trackedSeries, nil)
		series[i] = r.trackedSeries
		runs[i].Deleted.From = r.from
		runs[i].Deleted.Until = r.until
		runs[i].Revision = r.deletion
	}
	if err := f.send(ctx, runs, series); err != nil {
		return err
	}
	for _, r := range ranges {
		number, until := deletionMarks(r.trackedSeries)
		f.positions.raiseMark(number, r.deletion)
		f.positions.raiseMark(until, r.until)
	}
	return nil
}

// send passes runs to FeedConfig.Send. All series must belong to one source.
func (f *Feed) send(ctx context.Context, runs []Run, series []*trackedSeries) error {
	if len(runs) == 0 {
		return nil
	}
	if slices.ContainsFunc(series, func(s *trackedSeries) bool { return !f.wants(s.key()) }) {
		return model.Errorf(model.KindDenied, "the author's rights changed while samples were read")
	}
	// Sync first, so that a crash cannot lose samples that were already sent.
	if controller.Own(&series[0].context.Context) {
		if err := f.Archive.Sync(ctx); err != nil {
			return err
		}
	}
	f.sendMu.Lock()
	defer f.sendMu.Unlock()
	return f.feed.Send(ctx, runs)
}

// expired returns the time from which the owner's retention has deleted unread samples of a page's
// series, or 0 if it has not.
func (f *Feed) expired(ctx context.Context, p page) (int64, error) {
	from, fresh := p.from, p.from == f.start()
	if fresh {
		from = max(from, milliseconds(f.feed.Created))
	}
	newAndEmpty := len(p.points) == 0 && fresh
	beginsInTime := len(p.points) > 0 && p.points[0].Time <= from
	switch {
	case p.previous.Time != 0 || newAndEmpty || beginsInTime:
		return 0, nil
	case p.samplesFrom >= 0 && !p.expired(from):
		return 0, nil
	case p.samplesFrom >= 0 && len(p.points) > 0:
		return from, nil
	}

	f.sendMu.Lock()
	known := len(p.points) == 0 && f.probed[p.key.Identity()] == from
	f.sendMu.Unlock()
	if known {
		return 0, nil
	}

	// Probe the owner: it answers with hourly rollups instead of the requested step if and only if
	// it has deleted samples from that time on.
	point, _ := f.PointOf(p.key.Path)
	answer := f.Fetch(ctx, point, []seriesKey{p.key}, []int64{from}, archive.Range{Until: from + 1000, Step: 1000, Limit: minPage})
	switch failure := answer[0].Failure; {
	case failure != "" && failure != notFound:
		return 0, model.Errorf(model.KindUnavailable, "%s did not say which samples it still has (%s)", f.Owner(&p.context.Context).Name, failure)
	case answer[0].Step >= archive.Hour:
		return from, nil
	}
	f.sendMu.Lock()
	defer f.sendMu.Unlock()
	f.probed[p.key.Identity()] = from
	return 0, nil
}
