package transfer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

// gapSearchWindow is how many milliseconds after a revised range are searched for its closing gap.
// When a former leader fills in a failover, the gap moves to after its samples, by up to 30 seconds.
const gapSearchWindow = 60_000

// lateRange is a time range of a series that was changed after the job had transferred it.
type lateRange struct {
	*trackedSeries
	from, until int64
	deletion    int64 // the number of the revision that deleted the range; 0 once the sink was told, or if none did
	corrected   bool  // the deleted samples were replaced
}

// beginPass asks the owner what has changed, and queues the changed series and ranges.
func (f *Job) beginPass(ctx context.Context, src *source) (failure string) {
	src.began = f.Now()
	f.rewind(src)
	if src.query.Revision == 0 {
		src.query.Revision = f.lastRevision(src)
	}
	if src.query.Revision == 0 && !src.reportsChanges && src.continued() {
		src.query.Revision = 1 // it was read before its owner listed revisions
	}

	src.startReplay()
	changed, failure := f.changesOf(ctx, src)
	if failure != "" {
		return failure
	}
	src.reportsChanges, src.more = changed != nil, false
	if src.reportsChanges {
		f.queueChanges(src, changed)
	}
	src.inPass = true
	src.queue = nil
	src.withheld = time.Time{}
	for _, c := range src.contexts {
		all := !src.reportsChanges || changed.All || !c.removed.IsZero()
		for _, s := range c.series {
			// A pushed sample ceases to be valid without any change.
			mayExpire := c.Schema.Kind == archive.KindReceived && !s.ended
			s.pending = s.pending || all || mayExpire
			if s.pending {
				src.queue = append(src.queue, s)
			}
		}
	}
	return ""
}

// rewind moves the cursors that a wrong clock has left in the future back to the time when the clock
// was corrected. Otherwise nothing would be transferred until the clock reached them.
func (f *Job) rewind(src *source) {
	if f.Store == nil {
		return
	}
	corrected := f.Store.ClockCorrected()
	ahead := src.began.Add(2 * time.Minute).UnixMilli()
	if corrected.IsZero() {
		return
	}
	for _, c := range src.contexts {
		for _, s := range c.series {
			if s.from > ahead {
				s.from = corrected.Add(-clockDetectionDelay).UnixMilli()
				s.pending = true
				f.positions.lower(s.identity(), s.from-1)
			}
		}
	}
}

// clockDetectionDelay is the longest that the store takes to notice a correction of the clock.
const clockDetectionDelay = 15 * time.Second

// continued reports whether the sink already has data of any series of the source.
func (src *source) continued() bool {
	return slices.ContainsFunc(src.contexts, func(c *trackedContext) bool {
		return slices.ContainsFunc(c.series, func(s *trackedSeries) bool { return s.continued })
	})
}

// changesOf asks the owner what has changed, and merges the answers. It asks once for each path at
// which the owner is mounted along the route. Usually there is one.
func (f *Job) changesOf(ctx context.Context, src *source) (all *Changes, failure string) {
	var scopes []model.Path
	for _, c := range src.contexts {
		if !c.removed.IsZero() || slices.ContainsFunc(scopes, func(scope model.Path) bool { return scope.Contains(c.Path) }) {
			continue
		}
		q := src.query
		q.At = c.Path
		changes, failure := f.Changes(ctx, src.point, c.base.IsCopy(), q)
		if changes == nil {
			return nil, failure
		}
		scopes = append(scopes, changes.Scope)
		if all == nil {
			all = changes
			continue
		}
		// The first answer has the earliest position in new points.
		all.All = all.All || changes.All || changes.Epoch != all.Epoch
		all.More = all.More || changes.More
		all.Revision = min(all.Revision, changes.Revision)
		all.Contexts = append(all.Contexts, changes.Contexts...)
		all.Revisions = append(all.Revisions, changes.Revisions...)
	}
	return all, ""
}

// queueChanges marks the changed series as pending, and queues their revised ranges.
func (f *Job) queueChanges(src *source, changed *Changes) {
	// Accept changes only for this source's contexts: other goroutines work on the other sources.
	own := make(map[model.Path]*trackedContext, len(src.contexts))
	for _, c := range src.contexts {
		own[c.Path] = c
	}
	for _, change := range changed.Contexts {
		if c := own[change.Path]; c != nil {
			for _, s := range c.series {
				s.pending = s.pending || change.Has(c.Schema, int(s.index))
			}
		}
	}

	src.query.Epoch, src.query.Position = changed.Epoch, changed.Position
	src.more = changed.More
	if len(src.ranges) >= MaxRevisions {
		src.more = true // the ranges of earlier passes have to be transferred first
		return
	}
	src.query.Revision = changed.Revision
	for _, r := range changed.Revisions {
		s := own[r.At.Path].seriesNamed(r.At.Name, 0)
		if s == nil || src.hasSeen(s, &r) {
			continue
		}
		_, replaces := f.sink.(*copier) // other sinks can only delete a sample and send a new one
		if replaces && r.Declares {
			f.NoteUnits(s.key(), &r)
		}
		switch s.pending = true; {
		case r.Deleted && !r.Corrected:
			src.ranges = append(src.ranges, &lateRange{trackedSeries: s, from: r.From, until: r.Until, deletion: r.Number})
		case r.From >= s.from: // the range lies after the cursor, so it is read as new data
		case r.Corrected && !replaces:
			src.ranges = append(src.ranges, &lateRange{trackedSeries: s, from: r.From, until: min(r.Until, s.from), deletion: r.Number, corrected: true})
		default:
			src.ranges = append(src.ranges, &lateRange{trackedSeries: s, from: r.From, until: min(r.Until, s.from)})
		}
	}
}

// readLate transfers one request's worth of the revised ranges.
func (f *Job) readLate(ctx context.Context, src *source, pace *pacer) (failure string, err error) {
	src.ranges = slices.DeleteFunc(src.ranges, func(r *lateRange) bool { return r.context == nil })
	// A request has one end time for all its series, so ranges with similar ends are read together.
	var ranges []*lateRange
	var part []*trackedSeries
	var from []int64
	var until int64
	fits := func(r *lateRange) bool {
		endsNearby := max(r.until-ranges[0].until, ranges[0].until-r.until) < gapSearchWindow
		return len(part) < src.requestWidth(pace) && endsNearby && !slices.Contains(part, r.trackedSeries)
	}

	for _, r := range src.ranges {
		if len(part) == 0 || fits(r) {
			ranges = append(ranges, r)
			part = append(part, r.trackedSeries)
			from = append(from, r.from)
			until = max(until, r.until)
		}
	}
	answers := f.fetchPart(ctx, src, pace, part, from, until+gapSearchWindow)
	var pages []page
	for i := range answers {
		if answers[i].Failure == "" && answers[i].Next != ranges[i].from {
			pages = append(pages, ranges[i].pageOf(&answers[i]))
		}
	}
	if len(pages) > 0 {
		if err := f.sink.amend(ctx, pages); err != nil {
			return "", err
		}
	}

	for _, p := range pages {
		f.Samples.Add(int64(len(p.points)))
		f.Late.Add(int64(len(p.points)))
	}
	var failed []*lateRange // they move to the end of the queue, so that they do not block the others
	for i, r := range ranges {
		switch answer := &answers[i]; {
		case answer.Failure != "" && answer.Failure != notFound:
			failure = answer.Failure
			failed = append(failed, new(*r))
			r.from = r.until
		case answer.Next == 0:
			r.from = r.until
		default:
			r.from = answer.Next
		}
	}
	src.ranges = append(slices.DeleteFunc(src.ranges, func(r *lateRange) bool { return r.from >= r.until }), failed...)
	return failure, nil
}

// pageOf returns the part of an answer that lies in the range. If a gap ends the range's last
// sample, the range is extended to include the gap, or the sink would treat the sample as valid.
func (r *lateRange) pageOf(answer *Answer) page {
	p := page{trackedSeries: r.trackedSeries, key: r.key()}
	next := archive.Point{Time: answer.Next, Code: archive.GapNoData} // what was not read may be a gap
	points, _ := withoutLost(answer)
	for _, point := range points {
		if point.Time >= r.until {
			next = point
			break
		}
		if point.Time < r.from {
			p.previous = point
		} else if point.Code != archive.GapNotLeader || point.Time != r.from {
			p.points = append(p.points, point)
		}
	}

	endsWithSample := len(p.points) > 0 && !p.points[len(p.points)-1].IsGap()
	gapFollows := next.IsGap() && next.Time >= r.until && next.Time < r.trackedSeries.from
	if endsWithSample && gapFollows {
		r.until = next.Time + 1
		if next.Time != answer.Next {
			p.points = append(p.points, next)
		}
	}
	p.through = min(cmp.Or(answer.Next, r.until), r.until)
	return p
}

// forwardDeletions passes all deletions to the sink. It runs before anything is read, because reads
// return the state after the deletions.
func (f *Job) forwardDeletions(ctx context.Context, src *source) error {
	var deleted []*lateRange
	for _, r := range src.ranges {
		if r.context != nil && r.deletion != 0 {
			deleted = append(deleted, r)
		}
	}
	if len(deleted) > 0 {
		if err := f.sink.erase(ctx, deleted); err != nil {
			return err
		}
	}
	for _, r := range deleted {
		r.deletion, r.until = 0, min(r.until, r.trackedSeries.from)
		f.Deletions.Add(1)
	}
	src.ranges = slices.DeleteFunc(src.ranges, func(r *lateRange) bool { return r.context == nil || r.from >= r.until })
	return nil
}
