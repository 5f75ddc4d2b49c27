package explanation

import (
	"cmp"

	"banyan/server/internal/alerting/notify/paging"
)

// What a route has done about an alert.
const (
	StateNotified  = "notified"  // a notification was delivered
	StateFailing   = "failing"   // none was, and one has failed or is being retried
	StateSent      = "sent"      // the route has sent it, and the outcome is not visible
	StatePending   = "pending"   // it waits for its group, a summary or the queue
	StateHeld      = "held"      // something keeps the route from sending it, for now
	StateSkipped   = "skipped"   // it ended unsent
	StateUnmatched = "unmatched" // the route does not take it
	StateUnknown   = "unknown"
)

// Reasons besides those of package paging.
const (
	ReasonAuthor   paging.Reason = "author"
	ReasonBroken   paging.Reason = "misconfigured"
	ReasonNoRecord paging.Reason = "no-record"
	// ReasonHeldBack replaces a reason that would tell of a root cause which the caller may not see.
	ReasonHeldBack paging.Reason = "held-back"
)

// EventFallback is the step at which the fallback channel gets a copy.
const EventFallback = "fallback"

// Outcomes of a delivery.
const (
	outcomeSkipped   = "skipped"
	outcomeQueued    = "queued"
	outcomeRetrying  = "retrying"
	outcomeDelivered = "delivered"
)

var pastTexts = map[paging.Reason]string{
	paging.ReasonShelved:       "it was shelved until it ended",
	paging.ReasonMaintenance:   "it was in maintenance until it ended, or its check notified nobody",
	paging.ReasonSuppressed:    "it was shelved or in maintenance when it ended",
	paging.ReasonUnmatched:     "the route no longer matched it",
	paging.ReasonDisabled:      "the route was disabled",
	paging.ReasonOffDuty:       "the route was off duty until it ended",
	paging.ReasonRootCause:     "the route reported its root cause instead",
	paging.ReasonAwaitingInput: "the route reported its root cause instead",
	paging.ReasonUnconfirmed:   "only a stale mirror showed it, and its owner did not confirm it",
	paging.ReasonGathered:      "for mail and chats, it was kept for the summary of an outage",
	paging.ReasonFlapping:      "it was flapping, so mail and chats were not sent each change",
	ReasonHeldBack:             "the route held it back",
}

// textOf is a reason as a clause. past is set if the route is done with the alert.
func textOf(g paging.Grounds, past bool) string {
	switch {
	case !g.Window.IsRoot() && past:
		return "the maintenance window " + g.Window.String() + " covered it"
	case !g.Window.IsRoot():
		return "the maintenance window " + g.Window.String() + " covers it"
	case past:
		return cmp.Or(pastTexts[g.Reason], g.Reason.Text())
	case g.Reason == ReasonHeldBack:
		return "the route holds it back"
	}
	return g.Reason.Text()
}

func hasCause(why paging.Reason) bool {
	return why == paging.ReasonRootCause || why == paging.ReasonAwaitingInput
}
