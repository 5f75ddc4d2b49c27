// Package ticketsync keeps incidents and their tickets at one desk in step. It knows no desk's API,
// and has no queue: timelines and tickets are the queues, and a record holds the position in both.
//
// An incident gets one ticket, and each entry or comment crosses once, provided that the desk shows
// a write within SearchLag.
package ticketsync

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/workflows/desks/preset"
	"banyan/server/internal/workflows/incidents/ticket"
)

// States of an incident.
const (
	stateOpen         = "open"
	stateAcknowledged = "acknowledged"
	stateMitigated    = "mitigated"
	stateResolved     = "resolved"
)

// States lists the states of an incident in the order of its progress.
var States = []string{stateOpen, stateAcknowledged, stateMitigated, stateResolved}

func further(state, than string) bool {
	return slices.Index(States, state) > slices.Index(States, than)
}

// Store holds the durable records of one desk.
type Store interface {
	// List returns the records whose keys have a prefix, by the rest of the key.
	List(ctx context.Context, prefix string) (map[string][]byte, error)
	Put(ctx context.Context, key string, value []byte) error
	Delete(ctx context.Context, key string) error
}

// Config is a desk.
type Config struct {
	Incidents ticket.Incidents
	Author    access.Principal
	Store     Store
	Now       func() time.Time

	Desk    preset.Desk
	Product string
	Address string // stored ticket IDs are valid only for this address

	Holder, Name, Node string // as in apiv1.IncidentTicket

	Selection     Selection
	Statuses      map[string][]string // by state; open and resolved have at least one
	Priorities    map[model.Severity]string
	ResolveFields preset.Fields

	PollInterval    time.Duration
	CommentInterval time.Duration
	SearchLag       time.Duration
	Timeout         time.Duration // of one request
}

// stateOf returns what a ticket's status means.
func (c *Config) stateOf(t *preset.Ticket) string {
	for _, state := range States {
		if slices.ContainsFunc(c.Statuses[state], func(status string) bool { return strings.EqualFold(status, t.Code) }) {
			return state
		}
	}
	if t.Closed {
		return stateResolved
	}
	return stateOpen
}

// nearest returns a state, or the closest one before it for which the desk has a status.
func (c *Config) nearest(state string) string {
	for i := slices.Index(States, state); i > 0; i-- {
		if len(c.Statuses[States[i]]) > 0 {
			return States[i]
		}
	}
	return stateOpen
}

// priorityOf returns the priority of an incident's severity, or else of the next lower one.
func (c *Config) priorityOf(in *apiv1.Incident) string {
	for severity := severityOf(in); severity > 0; severity-- {
		if priority := c.Priorities[severity]; priority != "" {
			return priority
		}
	}
	return ""
}

func severityOf(in *apiv1.Incident) model.Severity {
	severity, _ := model.ParseSeverity(in.GetSeverity()) // an unknown one is the lowest
	return severity
}

// timeOf returns zero for a time that is empty or malformed.
func timeOf(text string) model.Time {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return 0
	}
	return model.TimeOf(t)
}
