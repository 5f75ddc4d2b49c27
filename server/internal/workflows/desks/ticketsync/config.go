// Package ticketsync synchronizes incidents with their tickets at one desk. It knows no desk's API,
// and has no queue: timelines and tickets serve as the queues, and a record holds the position in
// both.
//
// An incident gets one ticket, and each entry or comment is copied exactly once, provided that the
// desk shows a write within SearchLag.
package ticketsync

import (
	"context"
	"fmt"
	"maps"
	"slices"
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

// isFurther reports whether a state comes after another in States.
func isFurther(state, than string) bool {
	return slices.Index(States, state) > slices.Index(States, than)
}

// Store holds the durable records of one desk.
type Store interface {
	// List returns the records whose keys have a prefix, by the rest of the key.
	List(ctx context.Context, prefix string) (map[string][]byte, error)
	Put(ctx context.Context, key string, value []byte) error
	Delete(ctx context.Context, key string) error
}

// Config holds the settings and the dependencies of one desk.
type Config struct {
	Incidents ticket.Incidents
	Author    access.Principal
	Store     Store
	Now       func() time.Time

	Desk    preset.Desk
	Product string
	Address string // stored ticket IDs are valid only for this address
	// Console returns the address of the console for links, or "". It may be nil.
	Console func() string

	Holder, Name, Node string // as in apiv1.IncidentTicket

	Below model.Path // the tenant whose desk it is, or the root
	// CustomerOf returns the tenant in which an incident lives, or nil. It is nil for a tenant's own desk.
	CustomerOf   func(incident model.Path) *Customer
	TenantFields preset.Fields // with placeholders for a Customer

	Selection     Selection
	Statuses      map[string][]string // by state; open and resolved have at least one
	Cancelled     []string            // statuses and resolutions that end a ticket without a repair
	Priorities    map[model.Severity]string
	ResolveFields preset.Fields

	PollInterval    time.Duration
	CommentInterval time.Duration
	SearchLag       time.Duration
	Timeout         time.Duration // of one request
}

// stateOf returns the incident state that a ticket's status stands for. A cancelled ticket counts as
// resolved here; see exchange.resolves.
func (c *Config) stateOf(t *preset.Ticket) string {
	if t.Final {
		return stateResolved
	}
	for _, name := range []string{t.Code, t.Original} {
		for _, state := range States {
			if preset.Lists(c.Statuses[state], name) {
				return state
			}
		}
	}
	if t.Closed || preset.Lists(c.Cancelled, t.Code, t.Original) {
		return stateResolved
	}
	return stateOpen
}

// moveTo returns the change of status for a state.
func (c *Config) moveTo(state string) preset.Move {
	move := preset.Move{Statuses: c.Statuses[state], Stage: preset.StageWorking, Avoid: c.Cancelled}
	switch state {
	case stateOpen:
		move.Stage = preset.StageNew
	case stateMitigated:
		move.Via = c.Statuses[stateAcknowledged]
	case stateResolved:
		move.Stage = preset.StageDone
		move.Via = slices.Concat(c.Statuses[stateMitigated], c.Statuses[stateAcknowledged])
		move.Fields = c.ResolveFields
	}
	return move
}

// Check verifies that the desk supports everything that tickets need, and changes nothing.
func (c *Config) Check(ctx context.Context) (found preset.Findings, err error) {
	if err := c.Desk.Test(ctx); err != nil {
		return found, err
	}
	if _, err := c.Desk.Find(ctx, referenceOf(nil)); err != nil {
		return found, fmt.Errorf("searching for a ticket: %w", err)
	}

	needs := preset.Needs{Priorities: slices.Compact(slices.Sorted(maps.Values(c.Priorities)))}
	for _, state := range States {
		if len(c.Statuses[state]) > 0 {
			needs.Moves = append(needs.Moves, preset.Need{Setting: "status_" + state, Move: c.moveTo(state)})
		}
	}
	err = c.Desk.Check(ctx, needs, &found)
	return found, err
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
