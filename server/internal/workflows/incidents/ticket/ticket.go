// Package ticket is the contract between incidents and service desks. It does not talk to a desk, and
// stores nothing.
package ticket

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
)

// Limits of News, in bytes. Anything longer is refused.
const (
	MaxComment = 8000
	MaxField   = 500
)

// Incidents is what a desk needs of the incidents of all tiers. Every method applies the rights of
// who, the desk's author. Nothing is queued: while an incident's node is unreachable, Report fails.
type Incidents interface {
	// Changed returns a channel that is closed at the next change of any incident.
	Changed() <-chan struct{}
	// Visible returns all incidents below a path, also those that are resolved or part of another.
	Visible(who access.Principal, below model.Path) []*apiv1.Incident
	// Detail returns an incident with the entries that have arrived, without who was notified. A late
	// entry can be listed before earlier arrivals, but within one incident Arrived grows strictly.
	Detail(who access.Principal, id string) (*apiv1.GetIncidentResponse, error)
	// Report returns when the incident's node has committed the news.
	Report(ctx context.Context, who access.Principal, id string, news News) error
}

// News is one update from a desk to an incident: exactly one of Ticket, Comment, State and Owner.
type News struct {
	// Key is an idempotency key: an incident ignores all but the first update with the same key.
	Key string
	// Ticket replaces what the incident knows of its ticket. The first one claims it: from then on,
	// one with another Holder is refused with model.KindConflict, until a user releases the ticket.
	Ticket  *apiv1.IncidentTicket
	Comment string
	// State is acknowledged, mitigated or resolved, or open to reopen it.
	State string
	Owner string

	// Source says who did it, like "Ann Lee in Redmine". It marks entries that must not be sent back.
	Source string
	// Time is when that was, by the desk's clock; zero means now.
	Time model.Time
	// Reopened and Seen are Incident.Reopened and Incident.Updated as the ticket last reflected them.
	// They decide whether a change of state is overruled by what happened meanwhile.
	Reopened uint32
	Seen     model.Time
}
