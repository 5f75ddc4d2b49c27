package endpoint

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
)

// line is one line of a displayed timeline: an entry, and its form in the API.
type line struct {
	entry *timeline.Entry
	shown *apiv1.IncidentEntry
}

// GetIncident returns an incident with its alerts, its steps and a part of its timeline.
func (s *Server) GetIncident(ctx context.Context, q *apiv1.GetIncidentRequest) (*apiv1.GetIncidentResponse, error) {
	v := s.viewOf(auth.CallerOf(ctx).Principal)
	head, err := v.find(q.GetId())
	if err != nil {
		return nil, err
	}

	answer, lines := v.detail(head)
	for _, in := range v.family(head) {
		lines = append(lines, v.pendingLines(in)...)
	}
	if !q.GetSkipNotified() {
		notified, warnings := v.notified(ctx, head)
		lines = append(lines, notified...)
		answer.Warnings = append(answer.Warnings, warnings...)
	}

	rest := inOrder(lines)[min(int(q.GetSkipEntries()), len(lines)):]
	for size := 0; len(rest) > 0 && size < pageBytes; rest = rest[1:] {
		answer.Timeline = append(answer.Timeline, rest[0])
		size += messageBytes/4 + len(rest[0].GetText()) + len(rest[0].GetSummary())
	}
	answer.MoreEntries = uint32(len(rest))
	return answer, nil
}

func inOrder(lines []line) []*apiv1.IncidentEntry {
	slices.SortStableFunc(lines, func(a, b line) int { return timeline.Compare(a.entry, b.entry) })
	shown := make([]*apiv1.IncidentEntry, len(lines))
	for i := range lines {
		shown[i] = lines[i].shown
	}
	return shown
}

// detail returns an answer without a timeline, and the entries that have arrived.
func (v *view) detail(head *index.Stored) (answer *apiv1.GetIncidentResponse, lines []line) {
	answer = &apiv1.GetIncidentResponse{Incident: v.summary(head), Steps: v.steps(head)}
	for _, m := range v.members(head) {
		answer.Alerts = append(answer.Alerts, v.alertMessage(m))
	}

	for _, in := range v.family(head) {
		if in != head {
			included := v.summary(in)
			answer.Included = append(answer.Included, included)
			if head.State == timeline.Resolved && in.State != timeline.Resolved {
				answer.Warnings = append(answer.Warnings, "it is resolved, but its part "+in.ID+" at "+included.GetNode()+" is "+in.State)
			}
			if included.GetUnknown() {
				answer.Warnings = append(answer.Warnings, "the newest entries of "+in.ID+" may be missing: "+included.GetUnknownReason())
			}
		}
		answer.Warnings = append(answer.Warnings, v.gapsOf(in)...)

		for _, e := range in.Entries {
			if hasLine(e) && v.sees(in, e) {
				lines = append(lines, v.lineOf(in, e))
			}
		}
	}
	return answer, lines
}

// hasLine reports whether an entry gets a line. It gets none if another line or a step shows it.
func hasLine(e *timeline.Entry) bool {
	switch e.Kind {
	case timeline.KindOffer:
		return false
	case timeline.KindOutcome:
		return e.Text != ""
	case timeline.KindAlertChange:
		return e.Value != lifecycle.Acknowledged || e.Text != commentOfCascade
	}
	return true
}

// gapsOf returns warnings about what an incident's timeline lacks.
func (v *view) gapsOf(in *index.Stored) (warnings []string) {
	if len(in.Entries) >= timeline.MaxEntries {
		warnings = append(warnings, fmt.Sprintf("%s has reached %d entries, and records only its state and the ends of alerts", in.ID, timeline.MaxEntries))
	}
	for _, id := range in.Includes {
		if v.incident(id) == nil {
			warnings = append(warnings, fmt.Sprintf("the merged incident %.64s is not shown: it has expired, its site was retired, or you may not see it", id))
		}
	}
	return warnings
}

// pendingLines returns the entries that were written here, and have not reached the incident's node.
func (v *view) pendingLines(in *index.Stored) (lines []line) {
	for _, w := range v.Outbox.waitingFor(in) {
		if v.sees(in, &w.Entry) {
			l := v.lineOf(in, &w.Entry)
			l.shown.Pending, l.shown.Undelivered = w.Problem == "", w.Problem
			lines = append(lines, l)
		}
	}
	return lines
}

func (v *view) lineOf(in *index.Stored, stored *timeline.Entry) line {
	e := *stored
	e.Ticket = v.ticket(in, e.Ticket)
	if e.Kind == timeline.KindCommand || e.Kind == timeline.KindOutcome {
		e.Value = commandHere(in.Root, e.Value)
	}

	shown := &apiv1.IncidentEntry{
		Id: e.ID, Incident: in.ID, Kind: string(e.Kind), Written: e.Written.String(), Arrived: e.Arrived.String(), By: e.By, Via: e.Via,
		Summary: in.Summary(&e), Text: e.Text, Value: e.Value, Alert: e.Of, Source: e.Source, Overruled: e.Overruled,
		Failed: e.Kind == timeline.KindOutcome,
	}
	if e.Alert != nil {
		shown.Alert = e.Alert.ID
	}
	if e.Ticket != nil {
		shown.Source = "desk " + e.Ticket.Desk
	}
	return line{stored, shown}
}

// commandHere translates the address in a command of the node whose tree is at root.
func commandHere(root model.Path, command string) string {
	if root.IsRoot() {
		return command
	}
	return strings.Replace(command, "/", root.String()+"/", 1)
}

func (v *view) steps(in *index.Stored) (steps []*apiv1.IncidentStep) {
	projected := v.Outbox.Projected(in)
	for i, stored := range in.Steps {
		done := projected.Steps[i].Done
		step := &apiv1.IncidentStep{Number: uint32(i + 1), Procedure: stored.Procedure, Text: stored.Text, Pending: done != stored.Done}
		if stored.Offer != nil && v.sees(in, stored.Offer) {
			step.Command = commandHere(in.Root, stored.Offer.Value)
		}
		if done != nil {
			step.DoneBy = done.By
			step.DoneAt = done.Order().String()
		}
		steps = append(steps, step)
	}
	return steps
}

func (v *view) alertMessage(m member) *apiv1.IncidentAlert {
	shown := &apiv1.IncidentAlert{
		Id: m.ID, Incident: m.incident.ID, Path: m.incident.Here(m.Quote.Subject).String(), Variable: m.Variable, Label: m.Label, Node: m.Node,
		Severity: m.Severity.String(), Message: m.Message, State: "unknown", Since: m.Since.String(), AcknowledgedBy: m.AcknowledgedBy,
	}
	a := v.live(m)
	if a != nil {
		shown.Path = a.Path.String()
		shown.Label = cmp.Or(a.Label, m.Label)
		shown.AcknowledgedBy = a.AcknowledgedBy
	}

	switch {
	case m.End != nil:
		shown.State = m.End.Value
		shown.EndedAt = m.End.Written.String()
	case a == nil || a.Unknown:
	case a.Active:
		shown.State = "active"
		shown.Severity = a.Severity.String()
		shown.Message = a.Message
	default:
		shown.State = lifecycle.Cleared
		shown.EndedAt = a.ClearedAt.String()
	}
	return shown
}
