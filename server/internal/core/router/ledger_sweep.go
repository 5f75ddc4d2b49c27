package router

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/store"
)

// Sweep ends relayed and owned requests whose deadline has passed, and deletes old finished ones.
func (l *requestQueue) Sweep(ctx context.Context) {
	now := model.TimeOf(l.now())
	var overdue []store.Ledger
	l.mu.Lock()
	for id, k := range l.rows {
		if k.Role != store.RoleMade && k.Until+model.Time(AttemptTime) < now && !l.running[id] {
			overdue = append(overdue, k.Ledger)
		}
	}
	l.mu.Unlock()

	for i := range overdue {
		row := overdue[i]
		known, err := l.router.stored(ctx, row.ID)
		if err != nil {
			continue // try again at the next sweep
		}
		fate := model.FateUnknown
		if row.Fate == model.FatePending || known.repeatable {
			fate = model.FateExpired
		}
		row.Fate = fate
		row.Since = now
		row.Problem = problemBytes(endError(fate))
		if known.succeeded() {
			row.Fate, row.Problem = model.FateDone, nil
		}
		if err := l.Put(ctx, row); err != nil && ctx.Err() == nil {
			l.log.Warn("the outcome of a request could not be stored", "request", IDText(row.ID), "error", err)
		}
	}

	if err := l.deleteOld(ctx, now); err != nil && ctx.Err() == nil {
		l.log.Warn("old requests could not be deleted", "error", err)
	}
}

// deleteOld deletes requests that finished long ago, and the oldest ones beyond the limits.
func (l *requestQueue) deleteOld(ctx context.Context, now model.Time) error {
	since := model.TimeOf(l.store.Cutoff(now.Std(), queueRetention))
	now = l.store.RequestsCutoff(now)
	gone, err := l.store.LedgerSurplus(ctx, store.LedgerBounds{Since: since, Most: MostLedger, MostOfLink: MostLedgerOf})
	if err != nil {
		return err
	}

	changes, err := l.router.expiredProgress(ctx, now)
	if err != nil {
		return err
	}
	for ids := range slices.Chunk(gone, store.MaxLedgerForget) {
		changes = append(changes, store.ForgetLedger{IDs: ids})
	}
	if known, err := l.store.ExpiredRequests(ctx, now); err == nil && known >= minExpired || len(gone) > 0 {
		changes = append(changes, store.Trim{RequestsBefore: now})
	}
	if len(changes) > 0 {
		_, err = l.router.Commits.Do(ctx, store.Commit{Class: store.ClassEvents, Changes: changes})
	}
	return err
}

// minExpired is the minimum number of expired request IDs that is worth a commit to delete.
const minExpired = 100
