package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/subjects"
)

// Begin returns a new incident. opened has its title as the value. The first alert, if there is
// one, decides who may see it.
func Begin(opened Entry, severity model.Severity, alerts []*Alert, now model.Time) (*Incident, error) {
	in := New(Record{Title: opened.Value, Severity: model.SeverityCritical, State: Open, OpenedBy: opened.By, OpenedAt: now}, nil)
	if len(alerts) > 0 {
		in.About = subjects.About{Quotes: []subjects.Quote{alerts[0].Quote}, Follows: true}
	}

	opened.ID, opened.Kind = NodeID(KindOpened), KindOpened
	entries := []Entry{opened}
	for _, a := range alerts {
		entries = append(entries, Entry{ID: NodeID(a.ID), Kind: KindAlert, Alert: a, By: opened.By, Via: opened.Via})
	}
	for _, e := range entries {
		if err := in.Write(e, now); err != nil {
			return nil, err
		}
	}

	in.Severity = severity // only now, so that the alerts do not raise it
	in.Called = in.Updated
	in.Unpaged = !in.hasPagingAlert()
	return in, nil
}

// Write adds an entry that is written at the incident's node, and so has seen all other entries.
func (in *Incident) Write(e Entry, now model.Time) error {
	e.Written = now
	e.Seen = in.Updated
	e.Round = in.RoundOf(&e)
	return in.Add(e, now)
}

// RoundOf returns the round for an entry whose writer sees this record.
func (r *Record) RoundOf(e *Entry) uint32 {
	if e.Kind == KindState && e.Value == Open {
		return r.Round + 1
	}
	return r.Round
}

// Add adds an entry that arrives now. A repeat changes nothing. A change that loses a conflict stays
// in the timeline, marked as overruled.
func (in *Incident) Add(e Entry, now model.Time) error {
	if in.Entry(e.ID) != nil {
		return nil
	}
	if err := in.admit(&e); err != nil {
		return err
	}

	e.Seen = min(max(e.Seen, in.OpenedAt), in.Updated)
	e.Arrived = max(now, in.Updated+1)
	e.Overruled = cmp.Or(e.Overruled, in.overrules(&e))
	in.Updated = e.Arrived
	if e.Kind == KindState {
		in.recordResponse(&e)
	}
	if e.Overruled == "" {
		in.apply(&e)
	}
	in.remember(&e)
	in.Added = append(in.Added, &e)

	for _, next := range in.consequences(&e) {
		next.ID = NodeID(e.ID, next.Kind)
		_ = in.Write(next, now) // only a full timeline refuses it, and that must not undo e
	}
	return nil
}

// maxRoundsAhead is how often a writer can have reopened an incident without any of it arriving.
const maxRoundsAhead = 1000

// admit refuses an entry that exceeds a limit, or does not fit the incident.
func (in *Incident) admit(e *Entry) error {
	full := func(limit int, what string) error {
		return &model.Error{Kind: model.KindExhausted, Detail: fmt.Sprintf("an incident has at most %d %s", limit, what), Remedy: "open another, and merge this one into it"}
	}
	limit := MaxEntries
	if e.Kind == KindState || e.ID == EndID(e.Of) {
		limit += reservedEntries
	}

	switch {
	case len(in.Entries) >= limit:
		return full(MaxEntries, "entries")
	case e.Kind == KindAlert && len(in.Members) >= MaxAlerts:
		return full(MaxAlerts, "alerts")
	case e.Kind == KindMerged && len(in.Includes) >= MaxIncluded:
		return full(MaxIncluded, "merged incidents")
	case len(in.Steps)+len(e.Steps) > MaxSteps:
		return full(MaxSteps, "steps")
	case e.Round > in.Round+maxRoundsAhead:
		return model.Errorf(model.KindInvalid, "the incident was not reopened %d times", e.Round)
	case e.Kind == KindTicket && in.Ticket != nil && in.Ticket.Holder != e.Ticket.Holder:
		return model.Errorf(model.KindConflict, "another desk at %s has this incident's ticket", in.Ticket.Node)
	case e.Kind == KindDone, e.Kind == KindUndone:
		_, err := in.Step(e.Value)
		return err
	}
	return nil
}

// EndID is the ID of the entry that records the end of an alert.
func EndID(alert string) string { return NodeID(alert, "end") }

// apply changes the record by an entry that was not overruled.
func (in *Incident) apply(e *Entry) {
	switch e.Kind {
	case KindState:
		in.applyState(e)
	case KindOwner:
		in.Owner = e.Value
	case KindTitle:
		in.Title = e.Value
	case KindSeverity:
		in.applySeverity(e)
	case KindAlert:
		if len(in.Members) > 0 && in.Members[0].Site != e.Alert.Site {
			in.About.Follows = false
		}
	case KindMerged, KindUnmerged:
		in.Includes = slices.DeleteFunc(slices.Clone(in.Includes), func(id string) bool { return id == e.Value })
		if e.Kind == KindMerged {
			in.Includes = append(in.Includes, e.Value)
		}
	case KindEscalated:
		in.Escalation = Escalation{Tier: max(e.tier()+1, in.Escalation.Tier), By: e.By, Arrived: e.Arrived}
	case KindTicket, KindReleased:
		in.Ticket = e.Ticket
	}
}

func (in *Incident) applyState(e *Entry) {
	if e.Value == Resolved || in.answersEscalation(e) {
		in.Escalation = Escalation{}
	}
	if e.Value == Resolved || in.answersRaise(e) {
		in.Raised = false
	}
	if e.Round > in.Round {
		in.Round, in.State = e.Round, Open
		in.MitigatedAt, in.ResolvedAt = 0, 0
		in.callAgain(e)
	}
	if Before(in.State, e.Value) {
		in.State = e.Value
	}

	switch e.Value {
	case Acknowledged:
		if in.Owner == "" && e.Source == "" {
			in.Owner = e.By
		}
	case Mitigated:
		in.MitigatedAt = earliest(in.MitigatedAt, e.Order())
	case Resolved:
		in.ResolvedAt = earliest(in.ResolvedAt, e.Order())
	}
}

// recordResponse records the times of the first response and of the mitigation. They count even if
// their entry was overruled by one that arrived earlier.
func (in *Incident) recordResponse(e *Entry) {
	tooLate := in.ResolvedAt != 0 && e.Round <= in.Round && e.Order() > in.ResolvedAt
	if e.By == "" || e.Value == Open || tooLate {
		return
	}

	in.AcknowledgedAt = earliest(in.AcknowledgedAt, e.Order())
	if e.Value == Mitigated && in.State == Resolved && e.Round == in.Round {
		in.MitigatedAt = earliest(in.MitigatedAt, e.Order())
	}
}

func earliest(known, t model.Time) model.Time {
	if known == 0 {
		return t
	}
	return min(known, t)
}

// consequences returns the entries that follow from one that has just been added.
func (in *Incident) consequences(e *Entry) (next []Entry) {
	isActiveAlert := e.Alert != nil && e.Alert.Active && e.Overruled == ""
	if isActiveAlert && in.State == Resolved {
		next = append(next, Entry{Kind: KindState, Value: Open, Text: "An alert is active again, or has got worse."})
	}
	if isActiveAlert && e.Alert.Severity > in.Severity && !in.hadAlertOfSeverity(e.Alert.Severity) {
		next = append(next, Entry{Kind: KindSeverity, Value: e.Alert.Severity.String()})
	}

	acknowledges := e.Kind == KindAlertChange && e.Value == lifecycle.Acknowledged && e.Written >= in.openSince()
	if acknowledges && in.State == Open && in.isAnsweredByAlerts() {
		next = append(next, Entry{Kind: KindState, Value: Acknowledged, By: e.By, Text: "All its active alerts are acknowledged."})
	}
	return next
}

// openSince returns when the incident was last opened. An alert that was acknowledged before then
// does not acknowledge the incident.
func (in *Incident) openSince() model.Time {
	if reopened := in.Last(func(e *Entry) bool { return e.Kind == KindState && e.Value == Open }); reopened != nil {
		return reopened.Arrived
	}
	return in.OpenedAt
}

// hadAlertOfSeverity reports whether an earlier entry has an alert of at least this severity. The
// incident's lower severity was then chosen on purpose.
func (in *Incident) hadAlertOfSeverity(severity model.Severity) bool {
	newest := in.Entries[len(in.Entries)-1]
	return in.Last(func(e *Entry) bool { return e != newest && e.Alert != nil && e.Alert.Severity >= severity }) != nil
}
