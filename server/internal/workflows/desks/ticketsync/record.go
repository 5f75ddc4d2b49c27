package ticketsync

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/workflows/desks/preset"
)

// Keys in the Store. The prefixes are followed by a reference.
const (
	recordPrefix = "ticket/"
	takePrefix   = "take/" // a user's request that the loop has not read yet
	startKey     = "start"
)

// digest is a short hash in hexadecimal.
func digest(size int, parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:size])
}

// referenceOf returns the search key of an incident's ticket. It includes the node's ID, so a site
// that copies another's incident ID gets a different ticket.
func referenceOf(in *apiv1.Incident) string { return "banyan" + digest(12, in.GetNodeId(), in.GetId()) }

// writeState is the state of the last request that must not be repeated: a creation or a comment.
type writeState string

const (
	writeSettled  writeState = ""
	writeUnknown  writeState = "unknown"  // it may still appear
	writeAccepted writeState = "accepted" // the desk has confirmed a comment, but has not shown it
)

// record is the durable state of one ticket.
type record struct {
	Address string     `json:"address"`
	Wanted  bool       `json:"wanted,omitempty"` // it was selected or handed over, so a ticket may be created
	ID      string     `json:"id,omitempty"`     // at the desk
	Write   writeState `json:"write,omitempty"`
	Gone    bool       `json:"gone,omitempty"` // the desk no longer has it

	Generation int    `json:"generation,omitempty"` // how many tickets the incident had before this one
	Replaced   string `json:"replaced,omitempty"`   // the ID of the last of those
	Cancelled  bool   `json:"cancelled,omitempty"`  // it was closed without resolving the incident
	Moving     bool   `json:"moving,omitempty"`     // the next status that is read may have been set by this Syncer

	Sent     map[string]model.Time `json:"sent,omitempty"`     // by incident, the arrival time of the last entry that was sent
	Received []string              `json:"received,omitempty"` // digests of comments

	// The ticket as the incident last reflected it.
	DeskState string `json:"desk_state,omitempty"`
	Assignee  string `json:"assignee,omitempty"`

	// The incident as the ticket last reflected it.
	State    string     `json:"state,omitempty"`
	Title    string     `json:"title,omitempty"`
	Priority string     `json:"priority,omitempty"`
	Reopened uint32     `json:"reopened,omitempty"`
	Seen     model.Time `json:"seen,omitzero"`

	// Latest is when the newest entry that this desk has seen arrived.
	Latest model.Time `json:"latest,omitzero"`

	// Reported is how many state changes by desks the timeline will have once it shows our last one.
	// Until then, this node's mirror of the incident is too old to set the ticket's status from.
	Reported   int        `json:"reported,omitempty"`
	ReportedAt model.Time `json:"reported_at,omitzero"`

	Missing model.Time `json:"missing,omitzero"` // since when the incident is not visible
	// Unresolved means that the incident was unresolved when it was last visible, and that this desk
	// held its ticket.
	Unresolved bool `json:"unresolved,omitempty"`
}

// tracked is a record with its schedule.
type tracked struct {
	record
	reference string
	stored    []byte

	version       string       // of the incident at the last exchange
	due           time.Time    // of the next exchange
	writeDeadline time.Time    // when an unknown write must have appeared
	writeErr      error        // the error of that write, if this process saw it
	commented     time.Time    // when the last comment was added
	unreachable   preset.Stage // a stage that could not be reached through other statuses
	failures      int
	problem       string
	shown         *apiv1.IncidentTicket // the ticket's details as last reported to the incident
}

// track returns the state of a ticket, which may be new.
func (s *Syncer) track(reference string) *tracked {
	if s.tickets[reference] == nil {
		s.tickets[reference] = &tracked{reference: reference, record: record{Address: s.Address}}
	}
	return s.tickets[reference]
}

// assumeUnknownWrite records that another process may have a request in flight.
func (s *Syncer) assumeUnknownWrite(t *tracked) {
	t.Write = writeUnknown
	t.writeDeadline = time.Now().Add(s.Timeout + s.SearchLag)
}

func (s *Syncer) load(ctx context.Context) error {
	stored, err := s.Store.List(ctx, recordPrefix)
	if err != nil {
		return err
	}

	for reference, value := range stored {
		t := s.track(reference)
		t.stored = value
		if json.Unmarshal(value, &t.record) != nil || t.Address != s.Address {
			// If it is still the same desk, the search and the marks in the comments restore the rest.
			t.record = record{Address: s.Address, Wanted: t.Wanted && t.State != stateResolved, Write: writeUnknown}
		}
		if t.Write == writeUnknown {
			s.assumeUnknownWrite(t)
		}
		if t.State == stateResolved {
			t.due = time.Now() // after the others
		}
	}
	return s.loadStart(ctx)
}

// save commits a record if it has changed.
func (s *Syncer) save(ctx context.Context, t *tracked) error {
	encoded, err := json.Marshal(t.record)
	if err != nil || bytes.Equal(encoded, t.stored) {
		return err
	}

	t.stored = nil // a failed commit may have been applied
	if err := s.Store.Put(ctx, recordPrefix+t.reference, encoded); err != nil {
		return fmt.Errorf("storing the ticket's state: %w", err)
	}
	t.stored = encoded
	return nil
}

// forgetMissing deletes the records of incidents that have long been invisible. A short absence can
// be a mount that is loading, or a mistake in the author's rights.
func (s *Syncer) forgetMissing(ctx context.Context, visible map[string]*apiv1.Incident) error {
	for reference, t := range s.tickets {
		switch in := visible[reference]; {
		case in != nil:
			t.Missing = 0
			t.Unresolved = in.GetState() != stateResolved && in.GetTicket().GetHolder() == s.Holder
		case t.Missing == 0:
			t.Missing = model.TimeOf(s.Now())
			if err := s.save(ctx, t); err != nil {
				return err
			}
		case s.Now().Sub(t.Missing.Std()) > watchResolved:
			if err := s.Store.Delete(ctx, recordPrefix+reference); err != nil {
				return err
			}
			delete(s.tickets, reference)
		}
	}
	return nil
}
