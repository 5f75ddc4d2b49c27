package timeline

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/workflows/incidents/ticket"
)

// Limits of an incident.
const (
	MaxTitleBytes = 300
	MaxTextBytes  = ticket.MaxComment
	MaxValueBytes = ticket.MaxField
	MaxAlerts     = 1000
	MaxIncluded   = 200
	MaxSteps      = 200
	// Beyond MaxEntries, only changes of state and the ends of alerts are accepted, up to
	// reservedEntries more.
	MaxEntries = 10_000

	reservedEntries = 2 * MaxAlerts
	maxIDBytes      = 64
)

// CheckTitle refuses a title that is not one short line.
func CheckTitle(title string) error {
	if strings.TrimSpace(title) == "" {
		return invalid.Input(`say what is wrong, like "Flooded basement"`, "the title is empty")
	}
	return checkLine("title", title, MaxTitleBytes)
}

func checkLine(what, text string, limit int) error {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return invalid.Input("write it on one line", "the %s has a line break or a control character", what)
	}
	return checkSize(what, text, limit)
}

func checkSize(what, text string, limit int) error {
	if len(text) > limit {
		return invalid.Input("", "the %s has %d bytes; the limit is %d", what, len(text), limit)
	}
	return nil
}

// Validate checks an entry that a caller wants to add, as far as that is possible without the incident.
func (e *Entry) Validate() error {
	if !strings.HasPrefix(e.ID, callerPrefix) || len(e.ID) > maxIDBytes || model.CheckName(e.ID) != nil {
		return invalid.Input("", "an entry's ID is a name of up to %d characters that begins with %s", maxIDBytes, callerPrefix)
	}
	if (e.Alert != nil) != (e.Kind == KindAlert) || (e.Ticket != nil) != (e.Kind == KindTicket) {
		return invalid.Input("", "the entry's content does not fit its kind")
	}
	return cmp.Or(
		e.checkContent(), checkSize("text", e.Text, MaxTextBytes), checkLine("value", e.Value, MaxValueBytes), checkSize("source", e.Source, MaxValueBytes),
	)
}

func (e *Entry) checkContent() (err error) {
	switch e.Kind {
	case KindNote:
		if strings.TrimSpace(e.Text) == "" {
			return invalid.Input("", "the note is empty")
		}
	case KindState:
		return CheckState(e.Value)
	case KindSeverity:
		_, err = model.ParseSeverity(e.Value)
	case KindTitle:
		return CheckTitle(e.Value)
	case KindAlert:
		return e.Alert.check()
	case KindTicket:
		return e.Ticket.Check()
	case KindOwner, KindMerged, KindUnmerged, KindEscalated, KindProcedure, KindDone, KindUndone, KindReleased:
	default:
		return invalid.Input("", "entries of the kind %.32q cannot be added", e.Kind)
	}
	return err
}

// CheckState refuses a word that is not a state.
func CheckState(state string) error {
	if !slices.Contains(states, state) {
		return invalid.Input("use "+strings.Join(states, ", "), "an incident has no state %.32q", state)
	}
	return nil
}

func (a *Alert) check() error {
	validSeverity := a.Severity >= model.SeverityDebug && a.Severity <= model.SeverityCritical
	if !validSeverity || model.CheckName(a.ID) != nil || a.Quote.Kind != access.KindOpenAlert {
		return invalid.Input("", "the entry does not describe an alert")
	}
	return checkSize("alert", a.Message+a.Label+a.Variable+a.Node+a.Outage, MaxTextBytes)
}

// Check refuses a ticket that is not safe to show.
func (t *Ticket) Check() error {
	link, err := url.Parse(t.URL)
	isWeb := err == nil && (link.Scheme == "http" || link.Scheme == "https")
	switch {
	case t.Holder == "":
		return invalid.Input("", "the ticket has no holder")
	case t.URL != "" && !isWeb:
		return invalid.Input("", "the ticket's address is neither http nor https")
	}

	for _, field := range []string{t.Holder, t.Desk, t.Node, t.Number, t.URL, t.Status, t.Assignee, t.Problem} {
		if err := checkSize("ticket's field", field, MaxValueBytes); err != nil {
			return err
		}
	}
	return nil
}
