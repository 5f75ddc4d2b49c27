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
	// Created is when the reader came to be. What retention deleted of earlier times is no loss.
	Created model.Time
	// Newest is the time of the newest own sample that an earlier feed has sent, and Complete the time
	// before which it had sent all. They may be ahead of the cursors and samples of a new leader.
	Newest, Complete model.Time
	// Send gets new samples, one call at a time. After an error they are read again.
	Send func(ctx context.Context, runs []Run) error
}

// Run is consecutive samples of one variable.
type Run struct {
	Address model.Address
	Type    model.Type
	Unit    string
	Node    string // the owner's name
	Own     bool   // that is this node
	// Expired, if not 0, is the time from which samples were deleted before they could be read.
	Expired int64
	// Deleted, if its Until is not 0, is a range that was deleted. The run then has no points.
	Deleted struct{ From, Until int64 }
	// Revision, if not 0, numbers that deletion, or the last one after which these points are sent:
	// they may take the place of points with the same times.
	Revision int64
	Points   []archive.Point
}

// Feed reads the recorded samples of own and mounted variables that a principal may see, as remote
// write does. Each series comes in order of time, except for ranges that are changed afterwards:
// those come again. It is for one goroutine at a time.
type Feed struct {
	*Job
	feed FeedConfig

	taking sync.Mutex // guards probed, and calls of Send
	// probed is for each series the time from which its owner last said that nothing had expired.
	probed map[archive.Identity]int64
}

// NewFeed makes a feed that continues from its stored cursors. Of the options it ignores Backfill.
func NewFeed(node *Node, options Options, cfg FeedConfig) *Feed {
	f := &Feed{Job: newJob(node, cfg.ID, options, samplesPerWrite), feed: cfg, probed: map[archive.Identity]int64{}}
	f.sink = f
	return f
}

// Round sends what is new, for up to ten seconds a link.
func (f *Feed) Round(ctx context.Context) (Progress, error) {
	done, err := f.Job.Round(ctx)
	if err != nil {
		err = model.Errorf(model.KindUnavailable, "%s", err)
	}
	return done, cmp.Or(ctx.Err(), err)
}

// Commit declares that the destination has all that Send has taken, and stores the cursors; a large
// feed does so only every few minutes. A new Feed repeats the rest.
func (f *Feed) Commit(ctx context.Context) error { return f.positions.commit(ctx, f.count) }

// wants runs within a walk of the tree, and must not call it.
func (f *Feed) wants(key seriesKey) bool {
	context := access.Entity{Path: key.Path, Kind: key.Kind}
	variable := access.Entity{Path: key.Path, Kind: key.Kind, Name: key.Name, Sort: model.EntryVariable}
	return f.Router.Decide(f.feed.Who, context, model.RightView, false).Allowed && f.Router.Decide(f.feed.Who, variable, model.RightView, false).Allowed
}

func (f *Feed) rules() any { return f.Router.Decider() }

func (*Feed) settle(context.Context, *source) error { return nil }

func (f *Feed) begin(_ context.Context, series []*followed) error {
	for _, one := range series {
		one.from = f.start()
		if sent, known := f.positionOf(one.context, one.key()); known {
			one.from, one.continued = sent+1, true
		}
	}
	return nil
}

func (f *Feed) start() int64 { return max(1, milliseconds(f.feed.Since)) }

func milliseconds(t model.Time) int64 { return int64(t) / int64(time.Millisecond) }

func (f *Feed) runOf(s *followed, points []archive.Point) Run {
	key := s.key()
	if !key.IsCopy() {
		points = f.afterDelivered(points)
	}
	return Run{Address: key.Address, Type: key.Type, Unit: s.variable().Unit, Node: f.Owner(&s.context.Context).Name, Own: !key.IsCopy(), Points: points}
}

// afterDelivered moves the gap of a failover behind the samples that the former leader has sent and
// this one lacks. The cursor stays, so that samples which are brought back are not passed over.
func (f *Feed) afterDelivered(points []archive.Point) []archive.Point {
	newest := milliseconds(f.feed.Newest)
	i := codec.FirstFrom(points, newest+2) - 1 // the last one that is not after the moved gap
	if i < 0 || points[i].Code != archive.GapFailover && points[i].Code != archive.GapNotLeader {
		return points
	}
	for _, hole := range runs.Between(f.Holes(), newest+1, newest+1) {
		// If not all was sent when the hole began, this series may really lack that time.
		if hole.From <= min(points[i].Time, milliseconds(f.feed.Complete)) {
			points = slices.Clone(points)
			points[i].Time = newest + 1
		}
	}
	return points
}

func (f *Feed) take(ctx context.Context, pages []page) error {
	var runs []Run
	var series []*followed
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
		run := f.runOf(p.followed, p.outgoing())
		if run.Expired = expired; expired != 0 {
			run.Points = p.points
		}
		runs, series = append(runs, run), append(series, p.followed)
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

// deletionMarks name the number of the last deletion in a series, and the latest end of any.
func deletionMarks(s *followed) (number, until string) {
	identity := s.identity()
	return "deletion " + string(identity[:]), "deleted until " + string(identity[:])
}

func (f *Feed) amend(ctx context.Context, pages []page) error {
	var runs []Run
	var series []*followed
	for _, p := range pages {
		number, until := deletionMarks(p.followed)
		n, _ := slices.BinarySearchFunc(p.points, f.positions.mark(until), func(p archive.Point, t int64) int { return cmp.Compare(p.Time, t) })
		replacing := f.runOf(p.followed, p.points[:n])
		replacing.Revision = f.positions.mark(number)
		runs, series = append(runs, replacing, f.runOf(p.followed, p.points[n:])), append(series, p.followed)
	}
	return f.send(ctx, runs, series)
}

func (f *Feed) erase(ctx context.Context, ranges []*lateRange) error {
	runs, series := make([]Run, len(ranges)), make([]*followed, len(ranges))
	for i, r := range ranges {
		runs[i], series[i] = f.runOf(r.followed, nil), r.followed
		runs[i].Deleted.From = r.from
		runs[i].Deleted.Until = r.until
		runs[i].Revision = r.deletion
	}
	if err := f.send(ctx, runs, series); err != nil {
		return err
	}
	for _, r := range ranges {
		number, until := deletionMarks(r.followed)
		f.positions.raiseMark(number, r.deletion)
		f.positions.raiseMark(until, r.until)
	}
	return nil
}

// send hands on the runs of some series of one source.
func (f *Feed) send(ctx context.Context, runs []Run, series []*followed) error {
	if len(runs) == 0 {
		return nil
	}
	if slices.ContainsFunc(series, func(s *followed) bool { return !f.wants(s.key()) }) {
		return model.Errorf(model.KindDenied, "the author's rights changed while samples were read")
	}
	// A crash must not take back samples that were sent.
	if controller.Own(&series[0].context.Context) {
		if err := f.Archive.Sync(ctx); err != nil {
			return err
		}
	}
	f.taking.Lock()
	defer f.taking.Unlock()
	return f.feed.Send(ctx, runs)
}

// expired returns the time from which the owner has deleted unread samples of a page's series, or 0.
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
	f.taking.Lock()
	known := len(p.points) == 0 && f.probed[p.key.Identity()] == from
	f.taking.Unlock()
	if known {
		return 0, nil
	}
	// An owner answers with hourly rollups instead of the step that was asked for exactly if it has
	// deleted samples from that time on.
	point, _ := f.PointOf(p.key.Path)
	answer := f.Fetch(ctx, point, []seriesKey{p.key}, []int64{from}, archive.Range{Until: from + 1000, Step: 1000, Limit: minPage})
	switch failure := answer[0].Failure; {
	case failure != "" && failure != notFound:
		return 0, model.Errorf(model.KindUnavailable, "%s did not say which samples it still has (%s)", f.Owner(&p.context.Context).Name, failure)
	case answer[0].Step >= archive.Hour:
		return from, nil
	}
	f.taking.Lock()
	defer f.taking.Unlock()
	f.probed[p.key.Identity()] = from
	return 0, nil
}
