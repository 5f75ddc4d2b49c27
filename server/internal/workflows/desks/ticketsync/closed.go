package ticketsync

import (
	"context"
	"slices"
	"strconv"
	"time"

	"banyan/proto/apiv1"
	"banyan/server/internal/workflows/desks/preset"
)

const problemCancelled = "the ticket was closed without a sign of repair, so the incident goes on; resolve it here, or hand it over again for a new ticket"

// resolves reports whether a ticket that is done resolves its incident, which acknowledges the alerts.
func (x *exchange) resolves() bool {
	r := x.remote
	listed := preset.Lists(x.Statuses[stateResolved], r.Code, r.Original)
	switch {
	case preset.Lists(x.Cancelled, r.Code, r.Resolution), !listed && preset.Lists(x.Cancelled, r.Original):
		return false
	case listed && r.MergedInto == "":
		return true
	}

	// The status has no known meaning, or the ticket was merged into another. That may resolve an
	// incident that somebody has acknowledged, but it must not silence an alert that still pages.
	pages := func(a *apiv1.IncidentAlert) bool { return a.GetEndedAt() == "" && a.GetAcknowledgedBy() == "" }
	return x.in.GetState() != stateOpen && !slices.ContainsFunc(x.detail.GetAlerts(), pages)
}

// adoptOwnStatus prevents a status from counting as a user's acknowledgement if this desk has set it,
// or the ticket was created with it.
func (x *exchange) adoptOwnStatus() {
	if state := x.stateOf(x.remote); x.t.Moving && state != stateResolved {
		x.t.DeskState = state
	}
	x.t.Moving = false
}

// referenceAt returns the search key of one of an incident's successive tickets.
func (t *tracked) referenceAt(generation int) string {
	if generation == 0 {
		return t.reference
	}
	return "banyan" + digest(12, t.reference, strconv.Itoa(generation))
}

// replace abandons a ticket, so that the next exchange creates another with the whole timeline.
func (t *tracked) replace() {
	t.record = record{Address: t.Address, Wanted: true, Unresolved: t.Unresolved, Generation: t.Generation + 1, Replaced: t.ID}
	t.commented = time.Time{}
	t.dueBy(time.Now())
}

// findLatest returns the ID of the incident's newest ticket, or "". It searches generation by
// generation, because a new holder has no record of the earlier tickets.
func (x *exchange) findLatest(ctx context.Context) (latest string, err error) {
	t := x.t
	for generation := t.Generation; ; generation++ {
		switch id, err := x.Desk.Find(ctx, t.referenceAt(generation)); {
		case err != nil || id == "" || id == latest:
			return latest, err
		case id == t.Replaced: // the search still shows it, or an older release has lost Generation
			latest = ""
			t.Generation = generation + 1
		default:
			latest = id
			t.Generation = generation
		}
	}
}
