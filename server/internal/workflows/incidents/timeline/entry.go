// Package timeline is the state machine of one incident: its entries, their order, and the rules for
// concurrent changes. It has no clock and no storage, and checks no rights.
package timeline

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"banyan/model"
	"banyan/server/internal/core/subjects"
)

// Kind is what an entry records.
type Kind string

// Kinds of entries, with what Entry.Value holds.
const (
	KindOpened      Kind = "opened" // the title
	KindNote        Kind = "note"
	KindState       Kind = "state"    // the state
	KindOwner       Kind = "owner"    // the name
	KindSeverity    Kind = "severity" // the severity
	KindTitle       Kind = "title"    // the title
	KindAlert       Kind = "alert"
	KindAlertChange Kind = "alert-change" // the transition of the alert in Of
	KindMerged      Kind = "merged"       // the other incident
	KindUnmerged    Kind = "unmerged"     // the same
	KindEscalated   Kind = "escalated"
	KindProcedure   Kind = "procedure" // its name
	KindOffer       Kind = "offer"     // the command of the step in Of
	KindDone        Kind = "done"      // the number of the step
	KindUndone      Kind = "undone"    // the same
	KindCommand     Kind = "command"   // the command
	KindOutcome     Kind = "outcome"   // the command; Text has its error
	KindTicket      Kind = "ticket"
	KindReleased    Kind = "ticket-released"
	KindNotified    Kind = "notified" // read from the event logs, and never stored
)

// Entry is one line of a timeline. It is immutable once it has arrived. Its JSON form is stored and
// sent to other nodes, so fields may be added but never renamed.
type Entry struct {
	ID     string  `json:"id"`
	Kind   Kind    `json:"kind"`
	Value  string  `json:"value,omitempty"`
	Text   string  `json:"text,omitempty"`
	Alert  *Alert  `json:"alert,omitempty"`
	Ticket *Ticket `json:"ticket,omitempty"`
	Source string  `json:"source,omitempty"` // who wrote it at a service desk
	Notify bool    `json:"notify,omitempty"` // the owner whom it names is to get a message

	Written model.Time `json:"written"`         // by the writer's clock
	Seen    model.Time `json:"seen,omitempty"`  // Record.Updated as the writer knew it
	Round   uint32     `json:"round,omitempty"` // Record.Round as the writer knew it, or one more to reopen

	// The incident's node sets the rest.
	By        string     `json:"by,omitempty"`
	Via       []string   `json:"via,omitempty"` // from the writer's node to the incident's
	Arrived   model.Time `json:"arrived,omitempty"`
	Overruled string     `json:"overruled,omitempty"` // why it had no effect
	Of        string     `json:"of,omitempty"`        // the alert or the step that it refers to; see Kind
	Steps     []string   `json:"steps,omitempty"`     // the texts of an attached procedure

	// Targets are what a command acts on or names. They are stored as part of the entry's subjects.About.
	Targets []subjects.Quote `json:"-"`
}

// Alert is an alert as it was when it joined, or got worse. Its paths are those of the incident's node.
type Alert struct {
	ID       string         `json:"id"`
	Quote    subjects.Quote `json:"quote"`
	Site     model.Path     `json:"site,omitzero"`
	Variable string         `json:"variable,omitempty"`
	Label    string         `json:"label,omitempty"`
	Node     string         `json:"node"`
	Severity model.Severity `json:"severity"`
	Message  string         `json:"message"`
	Since    model.Time     `json:"since"`
	Active   bool           `json:"active,omitempty"`
	// Quiet means that it was acknowledged or suppressed, and so pages nobody.
	Quiet bool `json:"quiet,omitempty"`
	// Outage is the kind of outage that it reports, if a policy that groups those has added it.
	Outage string `json:"outage,omitempty"`
}

// Ticket is what an incident knows of its ticket.
type Ticket struct {
	Holder   string `json:"holder"`
	Desk     string `json:"desk,omitempty"`
	Node     string `json:"node,omitempty"`
	Number   string `json:"number,omitempty"`
	URL      string `json:"url,omitempty"`
	Status   string `json:"status,omitempty"`
	Assignee string `json:"assignee,omitempty"`
	Problem  string `json:"problem,omitempty"`
}

// Order returns the entry's position in the timeline: when it was written, but after everything that
// its writer had seen, and no later than it arrived. So a wrong clock cannot put an answer before
// its question.
func (e *Entry) Order() model.Time {
	order := max(e.Written, e.Seen+1)
	if e.Arrived == 0 {
		return order
	}
	return min(order, e.Arrived)
}

// Compare orders entries for reading. It uses only what is stored, so all tiers agree.
func Compare(a, b *Entry) int {
	return cmp.Or(cmp.Compare(a.Order(), b.Order()), cmp.Compare(a.Written, b.Written), cmp.Compare(a.Arrived, b.Arrived), cmp.Compare(a.ID, b.ID))
}

// tier is how many links lie between the writer and the incident.
func (e *Entry) tier() int { return max(len(e.Via)-1, 0) }

// supersedes reports whether the entry wins over one that arrived earlier and changes the same thing.
func (e *Entry) supersedes(earlier *Entry) bool {
	sameClock := len(e.Via) > 0 && len(earlier.Via) > 0 && e.Via[0] == earlier.Via[0]
	switch {
	case e.Seen >= earlier.Arrived:
		return true
	case sameClock: // the queue does not keep the order of a node's requests
		return e.Written >= earlier.Written
	}
	return Compare(e, earlier) > 0
}

// A caller's IDs differ from the node's own in their first letter, so that no caller can take an ID
// that the node will need.
const (
	callerPrefix = "u"
	nodePrefix   = "n"
)

// CallerID returns the ID of an entry that a user or a desk writes, and may repeat.
func CallerID(parts ...any) string { return callerPrefix + Digest(parts...) }

// NodeID returns the ID of an entry that the incident's node writes.
func NodeID(parts ...any) string { return nodePrefix + Digest(parts...) }

// Digest returns a short, stable name for some values.
func Digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return hex.EncodeToString(sum[:10])
}
