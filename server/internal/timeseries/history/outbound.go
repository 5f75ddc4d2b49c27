package history

import (
	"cmp"
	"context"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/server/internal/timeseries/history/transfer"
)

// saveTimeout is how long a node that stops waits for jobs to store their positions.
const saveTimeout = 4 * time.Second

// nodeItself is the principal with which this node asks providers for history. They decide by the
// export, whatever the name.
var nodeItself = access.Principal{Chain: access.Chain{Person: access.Person{Name: "history"}}}

// CheckFeed validates the settings paths, variables and max_series of a feed.
func CheckFeed(setting func(string) model.Value) error {
	_, err := selectionOf(setting)
	return cmp.Or(checkMaxSeries(setting("max_series").Int64()), err)
}

// NewFeed makes a feed with those settings, whose rounds run at the interval every. It must be closed.
func (h *History) NewFeed(setting func(string) model.Value, every time.Duration, cfg transfer.FeedConfig) (*transfer.Feed, error) {
	selected, err := selectionOf(setting)
	if err != nil {
		return nil, err
	}
	options := jobOptions{selection: selected, every: every, maxSeries: int(setting("max_series").Int64())}
	return transfer.NewFeed(h.outbound, options.forTransfer(), cfg), nil
}

func (o *jobOptions) forTransfer() transfer.Options {
	return transfer.Options{Reaches: o.reaches, Matches: func(a model.Address) bool { return o.matches(a, "") }, Every: o.every, Backfill: o.backfill, MaxSeries: o.maxSeries}
}

func (h *History) newOutbound() *transfer.Node {
	return &transfer.Node{
		Env: h.cfg.Env, Archive: h.archive, Router: h.cfg.Router, Owner: h.Owner, Fetch: h.fetchForJob, Changes: h.changesForJob,
		CopiedUntil: func() int64 { return h.archive.Replica().CopiedUntil() },
		Holes:       func() []runs.Hole { return h.archive.Replica().Holes() },
		Arriving:    h.arrivingSites,
		FirstVia:    h.firstVia,
		NoteUnits:   h.remarks.noteUnits,
		PointOf:     func(path model.Path) (router.MountPoint, bool) { return h.cfg.Links().PointOf(path) },
	}
}

func (h *History) fetchForJob(ctx context.Context, point router.MountPoint, keys []archive.Key, from []int64, r archive.Range) []transfer.Answer {
	q := &Request{From: from, Until: r.Until, Step: r.Step, Limit: r.Limit, Verbatim: true}
	series, all := make([]Series, len(keys)), make([]int, len(keys))
	for i := range keys {
		q.Addresses = append(q.Addresses, keys[i].Address)
		series[i].Type = keys[i].Type
		all[i] = i
	}
	if keys[0].IsCopy() {
		h.ask(ctx, nodeItself, point, q, all, q.Limit, series)
	} else {
		h.readOwn(ctx, q, keys, all, q.Limit, series)
	}
	answers := make([]transfer.Answer, len(series))
	for i := range series {
		answers[i] = transfer.Answer{Result: series[i].Result, Failure: series[i].Failure}
		if s := &series[i]; s.SameTime != 0 && len(s.Points) > 0 && keys[i].IsCopy() && h.copies.Load().match(keys[i].Address) != nil {
			h.remarks.NoteSameTime(keys[i], s.SameTime, max(s.SameTime, s.Points[len(s.Points)-1].Time)+1)
		}
	}
	return answers
}

func (h *History) changesForJob(ctx context.Context, point router.MountPoint, mounted bool, q transfer.ChangesQuery) (changes *transfer.Changes, failure string) {
	var err error
	if mounted {
		changes, err = h.askChanges(ctx, nodeItself, point, q)
	} else {
		changes, err = h.ownChanges(ctx, q)
	}
	// A context that is not found has just been removed, and the others can still be read.
	if kind := model.KindOf(err); err != nil && kind != model.KindUnsupported && kind != model.KindNotFound {
		return nil, failureOf(err)
	}
	return changes, ""
}

// runArchive runs the archive until ctx ends and all jobs have stored their positions.
func (h *History) runArchive(ctx context.Context) error {
	within, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		for began := time.Now(); h.outbound.Owing() && time.Since(began) < saveTimeout; {
			backoff.Sleep(within, 10*time.Millisecond)
		}
		cancel()
	})()
	return h.archive.Run(within)
}
