package transfer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/tree"

	"golang.org/x/sync/errgroup"
)

const (
	linksAtOnce = 8
	// linkTimeSlice is how long one link may catch up before the next round begins.
	linkTimeSlice = 10 * time.Second
	// minWidth is the minimum number of series that a request asks for.
	minWidth = 16
)

// page holds the new points of one series, from one response.
type page struct {
	*trackedSeries
	key      seriesKey
	previous archive.Point // the last one before the page; its time is 0 if the owner has none
	points   []archive.Point
	through  int64 // the last value is known to hold until then
	// samplesFrom is the time before which the owner has deleted samples: 0 if it has not, and
	// negative if the owner's version does not report it.
	samplesFrom int64
	// lost is a gap that began before the page, if the sink has not seen it.
	lost archive.Point
}

// sink is the destination of a job. Its methods are called concurrently, for different series.
// After an error, the job reads the same data again.
type sink interface {
	wants(key seriesKey) bool
	// rules returns something comparable that changes when wants may answer differently.
	rules() any
	// begin sets the start time (from) of newly selected series of which the sink already has data.
	begin(ctx context.Context, series []*trackedSeries) error
	// take stores or sends pages that continue their series.
	take(ctx context.Context, pages []page) error
	// amend stores or sends pages of revised ranges, which lie before their series' cursors.
	amend(ctx context.Context, pages []page) error
	// erase forwards deletions. The current content of the ranges follows through amend.
	erase(ctx context.Context, ranges []*lateRange) error
	// finishPass is called when a pass over a source has ended, or its owner has stopped answering.
	finishPass(ctx context.Context, src *source) error
}

// Job reads the history of the selected series into a sink, in rounds. History itself serves as the
// queue: after an outage of either side, the job continues from its cursors.
//
// Each source is read in passes. A pass asks the owner what has changed, reads the new points of
// those series, and then reads the revised ranges. A pass may span several rounds.
type Job struct {
	*Node
	Options
	selection
	sink      sink
	pageLimit int
	positions positions
	pacers    map[string]*pacer // by link

	// Counts since the job was made. Late samples are among the samples.
	Samples, Late, Deletions, Rejected, Expired atomic.Int64
	LastLoss                                    atomic.Pointer[Loss]

	mu      sync.Mutex // guards missing
	missing map[string]bool
}

func newJob(node *Node, id model.ContextID, options Options, pageLimit int) *Job {
	f := &Job{Node: node, Options: options, pageLimit: pageLimit, pacers: map[string]*pacer{}}
	f.positions.archive = node.Archive
	f.positions.job = id.String()
	node.open.Add(1)
	return f
}

// Close stores the positions that are not stored yet. It must be called once for each job.
func (f *Job) Close(ctx context.Context) error {
	defer f.open.Add(-1)
	return f.positions.save(ctx, 0)
}

// origin identifies an owner, and the mount through which it is reached.
type origin struct {
	point router.MountPoint // zero for own series
	owner tree.Hop
}

// source is a group of series with the same origin, which one request can read together.
type source struct {
	origin
	contexts       []*trackedContext
	query          ChangesQuery // the query of the next pass
	reportsChanges bool         // the owner and all nodes on the route can report what has changed

	// Revisions up to this number are being listed again, only for series that were selected again.
	replayUntil int64

	inPass          bool
	began           time.Time
	queue           []*trackedSeries // what the pass has yet to read
	ranges          []*lateRange     // revised ranges yet to read; they are retained if the pass fails
	width           int              // how many series the next request asks for
	damaged         bool             // the owner could not read some series
	more            bool             // the owner has further revisions
	complete        time.Time        // everything recorded before this time has been transferred
	withheld        time.Time        // samples after it wait for the next pass; zero if none do
	recordedAt      time.Time        // when a copy last recorded that its unchanged series are complete
	recordedThrough time.Time        // the value of complete that it recorded then
}

// Progress is how a round ended.
type Progress struct {
	More bool // the round ran out of time, and the next one should follow at once
	// Incomplete says why some series are not transferred; empty if all are.
	Incomplete string
	Missing    []string // the names of the owners that did not answer
	Series     int      // the number of selected series
	// LeftOut counts the variables that a limit excludes, here or at their owner.
	LeftOut int
	// Complete is the time before which everything has been transferred; zero if there is none.
	Complete time.Time
}

// Round transfers new data, for up to one time slice per link.
func (f *Job) Round(ctx context.Context) (Progress, error) {
	began := f.Now()
	err := f.positions.load(ctx)
	if err == nil {
		err = f.reselect(ctx)
	}
	if err != nil {
		return f.progress(began), err
	}

	links, anyBehind := map[string][]*source{}, false
	for _, src := range f.sources {
		anyBehind = anyBehind || src.inPass || src.more
	}
	for _, src := range f.sources {
		// While one source catches up, the others keep to their interval.
		catchesUp := src.inPass || src.more || src.complete != src.began
		if link := src.point.Link; !anyBehind || catchesUp || began.Sub(src.began).Abs() >= f.Every {
			links[link] = append(links[link], src)
			f.pacers[link] = cmp.Or(f.pacers[link], &pacer{limit: minPage})
		}
	}

	f.missing = map[string]bool{}
	var group errgroup.Group
	group.SetLimit(linksAtOnce)
	for link, sources := range links {
		group.Go(func() error {
			deadline := time.Now().Add(linkTimeSlice)
			for _, src := range sources {
				if err := f.advance(ctx, src, f.pacers[link], deadline); err != nil {
					src.inPass = false
					return err
				}
			}
			return nil
		})
	}
	err = group.Wait()
	f.current = f.current && err == nil && len(f.missing) == 0 // a mount may have changed
	return f.progress(began), err
}

func (f *Job) progress(began time.Time) Progress {
	p, unrecorded := Progress{Series: f.count, Complete: began}, 0
	for _, src := range f.sources {
		p.More = p.More || src.inPass || src.more
		if src.complete.Before(p.Complete) {
			p.Complete = src.complete
		}
		if !src.withheld.IsZero() && src.withheld.Before(p.Complete) {
			p.Complete = src.withheld
		}
		for _, c := range src.contexts {
			for _, s := range c.series {
				if s.unrecorded {
					unrecorded++
				}
			}
		}
	}

	for text := range f.missing {
		name, _, _ := strings.Cut(text, " (")
		p.Missing = append(p.Missing, name)
	}
	var reasons []string
	if names := slices.Sorted(maps.Keys(f.missing)); len(names) > 0 {
		reasons = append(reasons, fmt.Sprintf("missing nodes (%d): %v", len(names), names[:min(len(names), 10)]))
	}
	if f.overflow > 0 {
		reasons = append(reasons, fmt.Sprintf("more than %d variables match: raise max_series or narrow paths", f.MaxSeries))
	}
	if unrecorded > 0 {
		reasons = append(reasons, fmt.Sprintf("%d variables are not recorded: raise max_series of /history/storage at their owner", unrecorded))
	}
	p.Incomplete = strings.Join(reasons, "; ")
	p.LeftOut = f.overflow + unrecorded
	if p.LeftOut > 0 {
		p.Complete = time.Time{}
	}
	return p
}

// advance begins or continues a pass over a source, until the deadline.
func (f *Job) advance(ctx context.Context, src *source, pace *pacer, deadline time.Time) (err error) {
	failure := ""
	if !src.inPass {
		failure = f.beginPass(ctx, src)
		if err := f.forwardDeletions(ctx, src); err != nil {
			return err
		}
	}
	for failure == "" && len(src.queue)+len(src.ranges) > 0 {
		if src.point.Link != "" {
			backoff.Sleep(ctx, time.Until(pace.next))
		}
		switch {
		case !time.Now().Before(deadline) || ctx.Err() != nil:
			return nil
		case len(src.queue) > 0: // first, so that late samples which cannot be delivered block nothing
			failure, err = f.readNew(ctx, src, pace)
		default:
			failure, err = f.readLate(ctx, src, pace)
		}
		if err != nil {
			return err
		}
	}
	if src.damaged {
		failure = cmp.Or(failure, failedStorage)
		src.damaged = false
	}
	src.inPass, src.queue = false, nil
	if failure != "" {
		src.more = false
		f.mu.Lock()
		f.missing[src.owner.Name+" ("+failure+")"] = true
		f.mu.Unlock()
	} else {
		if !src.more {
			src.complete = src.began
		}
		if src.query.Revision != 0 {
			f.positions.raiseMark(src.markName(), src.query.Revision)
			f.positions.raiseMark(src.peerMarkName(), src.query.Revision)
		}
	}
	return f.sink.finishPass(ctx, src)
}

// readNew transfers one request's worth of the queue.
func (f *Job) readNew(ctx context.Context, src *source, pace *pacer) (failure string, err error) {
	now := f.Now().UnixMilli()
	until := now + time.Minute.Milliseconds() // the owner's clock may be ahead
	var part []*trackedSeries
	var from []int64
	for ; len(src.queue) > 0 && len(part) < src.requestWidth(pace); src.queue = src.queue[1:] {
		if s := src.queue[0]; s.context != nil && s.from < until {
			part = append(part, s)
			from = append(from, s.from)
		}
	}

	answers := f.fetchPart(ctx, src, pace, part, from, until)
	copied := int64(math.MaxInt64)
	if len(part) > 0 && !part[0].context.base.IsCopy() {
		copied = f.CopiedUntil()
	}
	var pages []page
	var done []*trackedSeries
	for i := range answers {
		s := part[i]
		answer := &answers[i]
		withheld := false
		switch {
		case answer.Failure == notFound: // it stays pending until the tree shows whether it was removed
			continue
		case answer.Failure == failedStorage: // one unreadable series must not block the others
			src.damaged = true
			continue
		case answer.Failure != "":
			failure = answer.Failure
			continue
		case answer.Next != s.from: // otherwise earlier series used up the request's limit
			withheld = src.withhold(answer, copied)
			pages = append(pages, pageOf(s, answer, now))
			s.unrecorded = answer.Unrecorded
			if !src.reportsChanges {
				pages[len(pages)-1].samplesFrom = -1
			}
		}
		if answer.Next != 0 {
			src.queue = append(src.queue, s)
		} else if !withheld {
			done = append(done, s)
		}
	}
	if len(pages) > 0 {
		if err := f.sink.take(ctx, pages); err != nil {
			return failure, err
		}
	}

	for _, p := range pages {
		if n := len(p.points); n > 0 {
			p.from, p.continued = max(p.from, p.points[n-1].Time+1), true
			f.Samples.Add(int64(n))
		}
	}
	for _, s := range done {
		s.pending = false
	}
	return failure, nil
}

// withhold removes the points after a time from an answer, and reports whether there were any. A
// failover could still lose those points, and a destination cannot go back: the failover's gap
// would then be older than the points, and could not end them.
func (src *source) withhold(answer *Answer, after int64) bool {
	n := slices.IndexFunc(answer.Points, func(p archive.Point) bool { return p.Time > after })
	if n < 0 {
		return false
	}
	answer.Points, answer.Next = answer.Points[:n], 0
	if src.withheld.IsZero() {
		src.withheld = time.UnixMilli(after)
	}
	return true
}

func (src *source) requestWidth(pace *pacer) int {
	return min(max(src.width, minWidth), maxAddresses, pace.limit/samplesPerAddress)
}

// fetchPart reads some series, each from its own start time. If the first few use up the sample
// limit, the next request asks for fewer series, and otherwise for as many as possible.
func (f *Job) fetchPart(ctx context.Context, src *source, pace *pacer, part []*trackedSeries, from []int64, until int64) []Answer {
	if len(part) == 0 {
		return nil
	}
	keys := make([]seriesKey, len(part))
	for i, s := range part {
		keys[i] = s.key()
	}
	began := time.Now()
	answers := f.Fetch(ctx, src.point, keys, from, archive.Range{Until: until, Limit: min(pace.limit, f.pageLimit)})
	pause := pace.adapt(time.Since(began))
	pace.next = time.Now().Add(pause)
	src.width = maxAddresses
	for i := range answers {
		if answers[i].Next == from[i] {
			src.width = 2 * i
			break
		}
	}
	return answers
}

// pageOf turns an answer into a page. asked is the time of the request.
func pageOf(s *trackedSeries, answer *Answer, asked int64) page {
	p := page{trackedSeries: s, key: s.key(), through: cmp.Or(answer.Next, asked), samplesFrom: answer.SamplesFrom}
	if p.points, p.lost = withoutLost(answer); p.lost.Time >= s.from-1 {
		p.lost = archive.Point{}
	}
	if len(p.points) > 0 && p.points[0].Code == archive.GapNotLeader && p.points[0].Time == s.from {
		p.lost, p.points = p.points[0], p.points[1:] // this gap always begins at the requested time
	}
	// An import or a sender may yet continue a series that ends in "no data", with samples older
	// than that gap. The cursor must not pass it.
	n := len(p.points)
	if s.ended = n > 0 && answer.Next == 0 && p.points[n-1].Code == archive.GapNoData; s.ended {
		p.points, p.through = p.points[:n-1], p.points[n-1].Time
	}
	if len(p.points) > 0 && p.points[0].Time < s.from {
		p.previous, p.points = p.points[0], p.points[1:]
	}
	if p.previous.IsGap() && p.previous.Time < s.from-1 {
		p.lost = p.previous
	}
	return p
}

// withoutLost removes the leading gap by which an owner reports a lost history.db, because the
// destination may have all samples of that time. A trailing gap of that kind becomes "no data".
func withoutLost(answer *Answer) (points []archive.Point, first archive.Point) {
	points = answer.Points
	if len(points) > 0 && points[0].Code == archive.GapLost {
		first, points = points[0], points[1:]
	}
	if n := len(points); n > 0 && answer.Next == 0 && points[n-1].Code == archive.GapLost {
		points[n-1].Code = archive.GapNoData
	}
	return points, first
}

// outgoing returns the points for a destination that cannot go back in time. After a crash or a
// failover the owner may lack the last samples that were sent, and its gap then begins before the
// cursor. A gap is inserted at the cursor, or the last sent sample would seem valid throughout.
func (p *page) outgoing() []archive.Point {
	if len(p.points) > 0 && p.points[0].Repeats(p.previous) { // see withoutRepeats
		return p.points[1:]
	}
	gapBeforeCursor := p.continued && p.lost.IsGap()
	if !gapBeforeCursor || len(p.points) == 0 || p.points[0].Time == p.from {
		return p.points
	}
	return slices.Insert(slices.Clone(p.points), 0, archive.Point{Time: p.from, Code: p.lost.Code})
}

// withoutRepeats leaves out the samples that only repeat a reading, which a destination would count.
// Their marks stay, with the value.
func withoutRepeats(points []archive.Point) []archive.Point {
	if !slices.ContainsFunc(points, func(p archive.Point) bool { return p.Code == codec.CodeRepeat }) {
		return points
	}
	var readings []archive.Point
	for i, p := range points {
		if i == 0 || !p.Repeats(points[i-1]) {
			readings = append(readings, p)
		}
	}
	return readings
}

// expired reports whether the owner says that retention has deleted samples from a time on.
// Retention deletes the oldest samples first, so no point can precede the page in that case.
func (p *page) expired(from int64) bool {
	beginsLate := len(p.points) == 0 || p.points[0].Time > from
	return p.samplesFrom > from && p.previous.Time == 0 && beginsLate
}
