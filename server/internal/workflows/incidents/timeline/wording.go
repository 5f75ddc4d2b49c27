package timeline

import (
	"strings"

	"banyan/server/internal/alerting/alerts/lifecycle"
)

var alertChanges = map[string]string{
	lifecycle.Cleared:        "alert cleared",
	lifecycle.Withdrawn:      "alert withdrawn",
	lifecycle.Worsened:       "alert got worse",
	lifecycle.Acknowledged:   "acknowledged the alert",
	lifecycle.Unacknowledged: "unacknowledged the alert",
	lifecycle.Shelved:        "shelved the alert",
	lifecycle.Commented:      "commented on the alert",
	lifecycle.ActionRun:      "corrective action for the alert",
}

// Records reports whether a timeline has the transitions of alerts of this kind.
func Records(transition string) bool { return alertChanges[transition] != "" }

// Summary says what an entry records, as a phrase that can follow its writer's name.
func (in *Incident) Summary(e *Entry) string {
	switch e.Kind {
	case KindNote:
		return ""
	case KindOpened:
		return "opened the incident: " + e.Value
	case KindState:
		return strings.Replace(e.Value, Open, "reopened", 1) + " the incident"
	case KindOwner:
		if e.Value == "" {
			return "removed the owner"
		}
		return "assigned it to " + e.Value
	case KindSeverity:
		return "set the severity to " + e.Value
	case KindTitle:
		return "changed the title to: " + e.Value
	case KindAlert, KindAlertChange:
		return in.alertSummary(e)
	case KindMerged:
		return "merged incident " + e.Value + " into it"
	case KindUnmerged:
		return "separated incident " + e.Value + " from it"
	case KindEscalated:
		return "escalated it to the tier above"
	case KindProcedure:
		return "attached the procedure " + e.Value
	case KindDone:
		return "did " + in.stepSummary(e)
	case KindUndone:
		return "unticked " + in.stepSummary(e)
	case KindCommand:
		if in.Entry(NodeID(e.ID)) == nil {
			return "started " + e.Value + "; its outcome is not known"
		}
		return "ran " + e.Value
	case KindOutcome:
		return "got an error from " + e.Value // a success is not shown by itself
	case KindTicket:
		return e.Ticket.summary()
	case KindReleased:
		return "released the ticket"
	}
	return string(e.Kind) // of a newer release
}

func (in *Incident) alertSummary(e *Entry) string {
	what := "added an alert"
	if e.Kind == KindAlertChange {
		what = alertChanges[e.Value]
	}

	if e.Alert != nil {
		return what + " (" + e.Alert.Severity.String() + "): " + e.Alert.Message
	}
	if m := in.Member(e.Of); m != nil {
		return what + ": " + m.Added.Alert.Message
	}
	return what
}

func (in *Incident) stepSummary(e *Entry) string {
	if step, err := in.Step(e.Value); err == nil {
		return "step " + e.Value + ": " + step.Text
	}
	return "step " + e.Value
}

func (t *Ticket) summary() string {
	switch {
	case t == nil:
		return string(KindTicket)
	case t.Problem != "":
		return "could not update the ticket: " + t.Problem
	case t.Number == "":
		return "handed it to the desk " + t.Desk + " at " + t.Node
	}

	text := "synced ticket " + t.Number
	if t.Status != "" {
		text += ": " + t.Status
	}
	if t.Assignee != "" {
		text += ", assigned to " + t.Assignee
	}
	return text
}
