package lifecycle

import (
	"slices"
	"strings"
	"time"

	"banyan/internal/fault"
	"banyan/internal/invalid"
	"banyan/model"
)

// What users can do to an alert.
const (
	Acknowledge   = "acknowledge"
	Unacknowledge = "unacknowledge"
	Shelve        = "shelve"
	Unshelve      = "unshelve"
	Assign        = "assign"
	Comment       = "comment"
	ClearByHand   = "clear"
	Escalate      = "escalate"
)

// Actions lists what users can do to an alert.
var Actions = []string{Acknowledge, Unacknowledge, Shelve, Unshelve, Assign, Comment, ClearByHand, Escalate}

// Limits of an action.
const (
	MaxCommentBytes = 2000
	MaxNameBytes    = 255
	MaxShelving     = 366 * 24 * time.Hour
)

// Action is a user's request concerning one occurrence.
type Action struct {
	Name     string
	Alert    string // the ID of the occurrence that the user saw
	Token    string // the same for each attempt to deliver the request
	By       string
	Via      []string
	Comment  string
	Assignee string     // for Assign; empty removes the assignment
	Until    model.Time // for Shelve
	Stage    int        // for Acknowledge and Shelve: one more than the Worsened that the user saw; 0 if not known
}

// Validate checks what can be checked without the alert.
func (a *Action) Validate(now model.Time) error {
	switch {
	case !slices.Contains(Actions, a.Name):
		return invalid.Input("use one of "+strings.Join(Actions, ", "), "unknown action")
	case len(a.Comment) > MaxCommentBytes:
		return model.Errorf(model.KindInvalid, "the comment has %d bytes; the limit is %d", len(a.Comment), MaxCommentBytes)
	case max(len(a.Assignee), len(a.Token), len(a.Alert)) > MaxNameBytes:
		return model.Errorf(model.KindInvalid, "an assignee, a token and an ID are limited to %d bytes", MaxNameBytes)
	case a.Name == Comment && strings.TrimSpace(a.Comment) == "":
		return invalid.Input("", "the comment is empty")
	case a.Name == Shelve && a.Until <= now:
		return invalid.Input("give a duration such as 2h, or a time", "shelving needs an end in the future")
	case a.Name == Shelve && a.Until > after(now, MaxShelving):
		return invalid.Input("disable its definition instead", "an alert can be shelved for at most 366 days")
	}
	return nil
}

// ErrOver is the answer to an action on an occurrence that was closed or replaced.
func ErrOver() error {
	return &model.Error{Kind: model.KindNotFound, Detail: "this occurrence of the alert is over", Remedy: "list the open alerts: a new occurrence has a new ID"}
}

// TakesStage reports whether an action applies only to the state that its user saw.
func TakesStage(action string) bool { return action == Acknowledge || action == Shelve }

// Outdated reports whether the action acknowledges or shelves a lesser state than the alert has now.
func (a *Action) Outdated(r *Record) bool {
	return TakesStage(a.Name) && a.Stage != 0 && a.Stage <= r.Worsened
}

// Act applies an action. Applying the same action again changes nothing.
func (m *Machine) Act(s Step, a Action) error {
	r := m.Record
	if r != nil && a.Token != "" && slices.ContainsFunc(r.Timeline, func(e Entry) bool { return e.Token == a.Token }) {
		return nil
	}
	if err := a.Validate(s.Now); err != nil {
		return err
	}
	if !r.Open() || r.ID != a.Alert && !fault.Planted(fault.AckAnyOccurrence) {
		return ErrOver()
	}

	e := Entry{Kind: Commented, By: a.By, Via: a.Via, Text: a.Comment, Token: a.Token}
	switch {
	case a.Outdated(r) && a.Name == Shelve:
		return &model.Error{Kind: model.KindConflict, Detail: "the alert got worse after it was shelved", Remedy: "read it, and shelve it again"}
	case a.Outdated(r):
		return &model.Error{Kind: model.KindConflict, Detail: "the alert got worse after it was acknowledged", Remedy: "read it, and acknowledge it again"}
	case a.Name == ClearByHand && !r.Clearable:
		return &model.Error{Kind: model.KindUnsupported, Detail: "this alert clears when its condition ends", Remedy: "acknowledge or shelve it"}
	case a.Name == ClearByHand && r.Active:
		if len(r.Blinded) > 0 { // or its end would read as a repair
			r.Message = Shorten("Loss accepted: "+r.Message, MaxMessageBytes)
		}
		m.clear(s, e)
		return nil
	case !r.apply(s.Now, &a, &e) && (a.Comment == "" || a.Name == Escalate):
		return nil
	}

	r.Note(s, e)
	if !r.Active && r.AcknowledgedBy != "" {
		m.close(s, "")
	}
	return nil
}

// apply changes the record and completes the entry. It reports false if the action changes
// nothing: the first acknowledgement stands, and only the comment of a later one is recorded.
func (r *Record) apply(now model.Time, a *Action, e *Entry) bool {
	describe := func(what string) {
		e.Text = what
		if a.Comment != "" {
			e.Text += ": " + a.Comment
		}
	}
	switch {
	case a.Name == Acknowledge && r.AcknowledgedBy == "":
		e.Kind = Acknowledged
		r.AcknowledgedBy = a.By
		r.AcknowledgedAt = now
	case a.Name == Unacknowledge && r.AcknowledgedBy != "":
		e.Kind = Unacknowledged
		r.AcknowledgedBy = ""
		r.AcknowledgedAt = 0
	case a.Name == Shelve:
		e.Kind = Shelved
		r.ShelvedAt = now
		r.ShelvedUntil = a.Until
		r.Shelf = Shelf{Severity: r.Severity, Missing: r.Missing, Until: a.Until}
		describe("until " + a.Until.Std().Format(time.RFC3339))
	case a.Name == Unshelve && (r.ShelvedUntil != 0 || r.Shelf.Until > now):
		e.Kind = Unshelved
		r.ShelvedUntil = 0
		r.Shelf = Shelf{}
	case a.Name == Assign && r.AssignedTo != a.Assignee:
		e.Kind = Assigned
		r.AssignedTo = a.Assignee
		describe("to " + a.Assignee)
		if a.Assignee == "" {
			describe("to nobody")
		}
	case a.Name == Escalate && !r.Escalated:
		e.Kind = Escalated
		r.Escalated = true
	default:
		return false
	}
	return true
}
