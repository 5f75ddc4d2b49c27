package sinks

import (
	"context"

	"banyan/model"
	"banyan/server/internal/history"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/sinks/destination"
)

// sendHistory sends the new samples of all selected variables.
func (r *runner) sendHistory(ctx context.Context) (done progress, err error) {
	if r.feed == nil {
		cfg := history.FeedConfig{ID: r.context.ID, Who: r.author.Principal, Setting: r.context.SettingNamed, Created: r.at.Created, Send: r.sendRuns}
		if r.startsNow() {
			cfg.Since = r.at.Created
		}
		feed, err := r.History.NewFeed(cfg)
		if err != nil {
			return done, err
		}
		r.feed = feed
	}
	began := model.TimeOf(r.Now())
	r.writeErr = nil
	if done.more, done.incomplete, err = r.feed.Round(ctx); err == nil && done == (progress{}) {
		r.at.Complete = began
	}
	return done, err
}

// sendRuns is called by the readers of several links, one at a time.
func (r *runner) sendRuns(ctx context.Context, runs []history.Run) error {
	if r.writeErr != nil {
		return r.writeErr // a writer takes nothing after an error
	}
	next := r.at
	var records []destination.Record
	for i := range runs {
		run := &runs[i]
		series := seriesOf(r.ID, run)
		if run.Expired != 0 {
			next.drop(model.TimeOf(r.Now()), 1, "samples of %s from %s on expired before they were sent", run.Address, timeOf(run.Expired))
			records = append(records, series.record(archive.Point{Time: run.Expired, Code: archive.GapNoData}, "gap", "expired"))
		}
		for _, p := range run.Points {
			quality, reason := p.Quality()
			records = append(records, series.record(p, quality, reason))
		}
	}
	if r.writeErr = r.write(ctx, &next, records); r.writeErr == nil {
		r.at = next
	}
	return r.writeErr
}
