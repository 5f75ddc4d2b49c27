package transfer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

// nearby is how far behind a revised range its closing gap is looked for. When a former leader fills
// in a failover, the gap moves behind the samples that it brings, by up to 30 seconds.
const nearby = 60_000

// lateRange is a time in which a followed series was changed after the job had passed it.
type lateRange struct {
	*followed
	from, until int64
	deletion    int64 // the number of the revision, if that deleted the range and the sink does not know yet
	corrected   bool  // the deleted samples were replaced
}

// beginPass asks the owner what has changed, and queues that.
func (f *Job) beginPass(ctx context.Context, src *source) (failure string) {
	src.began = f.Now()
	f.rewind(src)
	if src.asked.Revision == 0 {
		src.asked.Revision = f.lastRevision(src)
	}
	if src.asked.Revision == 0 && !src.tells && src.continued() {
		src.asked.Revision = 1 // it was read before its owner listed revisions
	}
	src.replayForReturned()
	changed, failure := f.changesOf(ctx, src)
	if failure != "" {
		return failure
	}
	if src.tells, src.more = changed != nil, false; src.tells {
		f.note(src, changed)
	}
	src.passing = true
	src.queue = nil
	src.withheld = time.Time{}
	for _, c := range src.contexts {
		all := !src.tells || changed.All || !c.removed.IsZero()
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

// rewind takes the cursors that a wrong clock has left in the future back to when it was corrected.
// Nothing would be transferred until it had caught up.
func (f *Job) rewind(src *source) {
	if f.Store == nil {
		return
	}
	corrected, ahead := f.Store.ClockCorrected(), src.began.Add(2*time.Minute).UnixMilli()
	if corrected.IsZero() {
		return
	}
	for _, c := range src.contexts {
		for _, s := range c.series {
			if s.from > ahead {
				s.from, s.pending = corrected.Add(-noticedWithin).UnixMilli(), true
				f.positions.lower(s.identity(), s.from-1)
			}
		}
	}
}

// noticedWithin is how long after a correction the store has noticed it.
const noticedWithin = 15 * time.Second

func (src *source) continued() bool {
	return slices.ContainsFunc(src.contexts, func(c *followedContext) bool {
		return slices.ContainsFunc(c.series, func(s *followed) bool { return s.continued })
	})
}

// changesOf asks once for each place where the owner is mounted on the way; mostly there is one.
func (f *Job) changesOf(ctx context.Context, src *source) (all *Changes, failure string) {
	var scopes []model.Path
	for _, c := range src.contexts {
		if !c.removed.IsZero() || slices.ContainsFunc(scopes, func(scope model.Path) bool { return scope.Contains(c.Path) }) {
			continue
		}
		q := src.asked
		q.At = c.Path
		some, failure := f.Changes(ctx, src.point, c.base.IsCopy(), q)
		if some == nil {
			return nil, failure
		}
		if scopes = append(scopes, some.Scope); all == nil {
			all = some
			continue
		}
		// The first answer has the earliest position in new points.
		all.All = all.All || some.All || some.Epoch != all.Epoch
		all.More = all.More || some.More
		all.Revision = min(all.Revision, some.Revision)
		all.Contexts, all.Revisions = append(all.Contexts, some.Contexts...), append(all.Revisions, some.Revisions...)
	}
	return all, ""
}

// note marks the series that have changed, and queues their revised ranges.
func (f *Job) note(src *source, changed *Changes) {
	// A provider speaks only for its own source: another goroutine works on the others.
	own := make(map[model.Path]*followedContext, len(src.contexts))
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
	src.asked.Epoch, src.asked.Position = changed.Epoch, changed.Position
	if src.more = changed.More; len(src.ranges) >= MaxRevisions {
		src.more = true // the sink has yet to take those of earlier passes
		return
	}
	src.asked.Revision = changed.Revision
	for _, r := range changed.Revisions {
		s := own[r.At.Path].named(r.At.Name, 0)
		if s == nil || src.hasSeen(s, &r) {
			continue
		}
		_, replaces := f.sink.(*copier) // others can only withdraw a sample, and send another
		switch s.pending = true; {
		case r.Deleted && !r.Corrected:
			src.ranges = append(src.ranges, &lateRange{followed: s, from: r.From, until: r.Until, deletion: r.Number})
		case r.From >= s.from: // it is new
		case r.Corrected && !replaces:
			src.ranges = append(src.ranges, &lateRange{followed: s, from: r.From, until: min(r.Until, s.from), deletion: r.Number, corrected: true})
		default:
			src.ranges = append(src.ranges, &lateRange{followed: s, from: r.From, until: min(r.Until, s.from)})
		}
	}
}

// readLate transfers one request's worth of the revised ranges.
func (f *Job) readLate(ctx context.Context, src *source, pace *pacer) (failure string, err error) {
	src.ranges = slices.DeleteFunc(src.ranges, func(r *lateRange) bool { return r.context == nil })
	// A request has one end for all its series. Ranges that end about the same time go together.
	var ranges []*lateRange
	var part []*followed
	var from []int64
	var until int64
	fits := func(r *lateRange) bool {
		endsNearby := max(r.until-ranges[0].until, ranges[0].until-r.until) < nearby
		return len(part) < src.widthWithin(pace) && endsNearby && !slices.Contains(part, r.followed)
	}
	for _, r := range src.ranges {
		if len(part) == 0 || fits(r) {
			ranges = append(ranges, r)
			part = append(part, r.followed)
			from = append(from, r.from)
			until = max(until, r.until)
		}
	}
	answers := f.fetchPart(ctx, src, pace, part, from, until+nearby)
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
	var failed []*lateRange // they go to the end, so that the others have their turn
	for i, r := range ranges {
		switch answer := &answers[i]; {
		case answer.Failure != "" && answer.Failure != notFound:
			failure, failed = answer.Failure, append(failed, new(*r))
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
// sample, the range grows to include it: the sink would otherwise let that sample hold through it.
func (r *lateRange) pageOf(answer *Answer) page {
	p := page{followed: r.followed, key: r.key()}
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
	gapFollows := next.IsGap() && next.Time >= r.until && next.Time < r.followed.from
	if endsWithSample && gapFollows {
		if r.until = next.Time + 1; next.Time != answer.Next {
			p.points = append(p.points, next)
		}
	}
	p.through = min(cmp.Or(answer.Next, r.until), r.until)
	return p
}

// passDeletions tells the sink of all deletions before anything is read, since what is read is
// the state after them.
func (f *Job) passDeletions(ctx context.Context, src *source) error {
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
		r.deletion, r.until = 0, min(r.until, r.followed.from)
		f.Deletions.Add(1)
	}
	src.ranges = slices.DeleteFunc(src.ranges, func(r *lateRange) bool { return r.context == nil || r.from >= r.until })
	return nil
}
