package keeper

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/store"
)

// Alerts are alerts by their ID.
type Alerts = map[string]*alerts.Alert

// Reconcile updates this node's incidents from the alerts that are open, and the final states of
// those that have just closed. It compares states, so a restart or a failover loses nothing. busy
// reports that time alone may create more work.
func (k *Keeper) Reconcile(ctx context.Context, open, closed Alerts) (busy bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if err := k.applyMoves(ctx); err != nil {
		return true, err
	}

	snapshot, now := k.Index.Snapshot(), k.now()
	all := draftsOf(snapshot)
	pass := k.newPass(snapshot, all, open)
	for _, d := range all {
		onlyEnds := pass.checkRoom(d.scope()) != nil
		for _, m := range d.Members {
			k.recordAlertChanges(d, m, cmp.Or(open[m.ID], closed[m.ID]), now, onlyEnds)
		}
	}

	pass.loads = loadsOf(all)
	pass.assignAlerts()
	pass.addRecurrences()
	pass.resolveRecovered()
	err = k.commit(ctx, pass.all...)
	pass.publish(err)
	return len(pass.policies) > 0, cmp.Or(err, k.expire(ctx, open))
}

// recordAlertChanges copies the transitions of a member's alert into the incident. a is nil if the
// alert is no longer open.
func (k *Keeper) recordAlertChanges(d *draft, m *timeline.Member, a *alerts.Alert, now model.Time, onlyEnds bool) {
	record := func(e timeline.Entry) {
		if d.Entry(e.ID) != nil || onlyEnds && e.ID != timeline.EndID(m.ID) {
			return
		}
		e.Kind = timeline.KindAlertChange
		e.Of = m.ID
		e.Seen = m.Added.Arrived
		e.Text = lifecycle.Shorten(e.Text, lifecycle.MaxMessageBytes)
		_ = d.edit().Add(e, now) // a full timeline shows a warning, and the alert's own timeline has the entry
	}

	if a == nil {
		if m.End != nil {
			return
		}
		if end, known := k.Alerts.EndAt(m.ID, m.Quote.Path); known {
			record(endEntry(m, end.End))
		}
		return
	}

	for _, t := range a.Timeline {
		e := timeline.Entry{ID: timeline.NodeID(m.ID, t.Kind, int64(t.Time)), Value: t.Kind, Written: t.Time, By: t.By, Text: t.Text}
		switch t.Kind {
		case lifecycle.Cleared, lifecycle.Withdrawn:
			e.ID = timeline.EndID(m.ID)
		case lifecycle.Worsened:
			if d.Entry(e.ID) == nil {
				e.Alert = index.Describe(k.Tree, model.Root, a)
			}
		}
		if timeline.Records(t.Kind) {
			record(e)
		}
	}
	if !a.Active { // a new occurrence has replaced its record
		record(endEntry(m, lifecycle.End{At: a.ClearedAt, Reason: a.EndReason}))
	} else if a.EndReason != "" && a.EndReason != alerts.ReasonUnseen {
		record(endEntry(m, lifecycle.End{At: now, Reason: a.EndReason, Withdrawn: true}))
	}
}

func endEntry(m *timeline.Member, end lifecycle.End) timeline.Entry {
	e := timeline.Entry{ID: timeline.EndID(m.ID), Value: lifecycle.Cleared, Written: end.At, Text: end.Reason}
	if end.Withdrawn {
		e.Value = lifecycle.Withdrawn
	}
	return e
}

// Acknowledge records that a user has acknowledged the alert that pages for an incident.
func (k *Keeper) Acknowledge(ctx context.Context, in *index.Stored, by string) error {
	e := timeline.Entry{
		ID: timeline.NodeID(timeline.Acknowledged, in.Round, int64(in.Called)), Kind: timeline.KindState, Value: timeline.Acknowledged, By: by,
		Written: k.now(), Seen: in.Updated, Round: in.Round,
	}
	return k.change(ctx, in.Context.Path, func(d *draft) error { return d.Add(e, e.Written) })
}

// expire removes resolved incidents after the retention. An incident with an open alert stays, or a
// policy would open another incident for that alert.
func (k *Keeper) expire(ctx context.Context, open Alerts) error {
	all := k.Index.Snapshot()
	cutoffs := map[model.Path]model.Time{}
	for _, s := range all.Own {
		scope := s.Context.Path.Parent().Parent()
		if _, known := cutoffs[scope]; !known {
			cutoffs[scope] = model.TimeOf(k.Cutoff(k.Retention(scope)))
		}
		if s.State != timeline.Resolved || s.Updated >= cutoffs[scope] {
			continue
		}
		if len(all.Including(s.ID)) > 0 || slices.ContainsFunc(s.Members, func(m *timeline.Member) bool { return open[m.ID] != nil }) {
			continue
		}

		removal := store.Remove{Target: controller.Target(&s.Context), Below: true}
		if _, err := k.Commits.Do(ctx, store.Commit{Changes: []store.Change{removal}}); err != nil {
			return err
		}
	}
	return nil
}
