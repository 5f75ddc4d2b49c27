package sinks

import (
	"context"
	"sort"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/server/internal/workflows/sinks/destination"
)

// sendHistory sends the new samples of all selected variables.
func (r *runner) sendHistory(ctx context.Context) (done progress, err error) {
	if r.feed == nil {
		cfg := transfer.FeedConfig{ID: r.context.ID, Who: r.author.Principal, Created: r.pos.Created, Newest: r.pos.Newest, Complete: r.pos.Complete, Send: r.sendRuns}
		cfg.Reach = r.pos.Reach
		if r.startsNow() {
			cfg.Since = r.pos.Created
		}
		feed, err := r.History.NewFeed(r.context.SettingNamed, r.every, cfg)
		if err != nil {
			return done, err
		}
		r.feed = feed
	}
	r.writeErr = nil
	got, err := r.feed.Round(ctx)
	if err == nil && !got.Complete.IsZero() {
		r.pos.Complete = model.TimeOf(got.Complete)
	}
	if err == nil {
		r.pos.Reach = 0 // Newest is stored instead
	}
	r.updateStatus(ctx, func(s *status) { s.leftOut = got.LeftOut })
	return progress{more: got.More, incomplete: got.Incomplete}, err
}

// closeFeed stores the feed's unsaved cursors, and closes it. The next round makes a new one.
func (r *runner) closeFeed(ctx context.Context) {
	if r.feed == nil {
		return
	}
	callCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitGrace)
	defer cancel()
	if err := r.feed.Close(callCtx); err != nil {
		r.Log.Warn("the position of a sink cannot be saved: it will repeat samples", "sink", r.context.Path, "error", err)
	}
	r.feed = nil
}

// sendRuns is called by the readers of several links, one at a time.
func (r *runner) sendRuns(ctx context.Context, runs []transfer.Run) error {
	if r.writeErr != nil {
		return r.writeErr // a writer accepts nothing after an error
	}
	next := r.pos
	var records []destination.Record
	ends := make([]int, len(runs)) // of each run in records
	for i := range runs {
		run := &runs[i]
		series := seriesOf(r.ID, run)
		if run.Expired != 0 {
			next.drop(model.TimeOf(r.Now()), 1, "samples of %s from %s on expired before they were sent", run.Address, timeOf(run.Expired))
			records = append(records, series.record(archive.Point{Time: run.Expired, Code: archive.GapNoData}, "gap", "expired"))
		}
		if run.Deleted.Until != 0 {
			records = append(records, series.deletion())
		}
		for _, p := range run.Points {
			quality, reason := p.Quality()
			records = append(records, series.record(p, quality, reason))
			if run.Own && !p.IsGap() {
				next.Newest = max(next.Newest, timeOf(p.Time))
			}
		}
		ends[i] = len(records)
	}

	if r.writeErr = r.storeReach(ctx, &next); r.writeErr != nil {
		return r.writeErr
	}
	r.writeErr = r.write(ctx, next, records, func(i int) source { return r.sampleSource(runs[sort.SearchInts(ends, i+1)].Address) })
	return r.writeErr
}

// reachAhead limits the commits of storeReach to about one a second.
const reachAhead = model.Time(time.Second)

// storeReach tells a cluster's next leader how late the local samples of a position may be, before they are sent.
func (r *runner) storeReach(ctx context.Context, next *position) error {
	if r.Cluster == nil || next.Newest <= max(r.pos.Newest, r.pos.Reach) {
		return nil
	}
	r.statusMu.Lock()
	stored := r.status.stored
	r.statusMu.Unlock()
	stored.Reach = max(next.Newest, model.TimeOf(r.Now())) + reachAhead
	if err := r.save(ctx, stored); err != nil {
		return err
	}
	r.pos.Reach, next.Reach = stored.Reach, stored.Reach
	return nil
}
