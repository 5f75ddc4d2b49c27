package review

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"banyan/proto/apiv1"
	"banyan/server/internal/reporting/reports/document"
)

// review is one document while it is being made.
type review struct {
	detail  *apiv1.GetIncidentResponse
	now     time.Time // in the document's time zone
	doc     *document.Document
	missing map[string]bool // the nodes in doc.Missing
}

// newReview fills in everything but the charts.
func newReview(detail *apiv1.GetIncidentResponse, now time.Time) *review {
	incident := detail.GetIncident()
	r := &review{detail: detail, now: now, missing: map[string]bool{}}
	opened := r.instant(incident.GetOpenedAt())
	r.doc = &document.Document{
		Title:    incident.GetTitle(),
		Subtitle: fmt.Sprintf("Review of incident %s, opened at %s on %s. Times are in %s.", incident.GetId(), incident.GetNode(), opened.Format(time.DateOnly), zoneName(now)),
		From:     r.instant(r.earliest((*apiv1.Incident).GetOpenedAt)),
		Until:    cmp.Or(r.instant(incident.GetResolvedAt()), now),
		Notes: []string{
			"The times to acknowledge, mitigate and resolve count from when the incident, or the first that it includes, was opened.",
			"Written is by the clock of the node where an entry was made. Arrived is when the incident's node stored it.",
			"Alerts and entries that are hidden from the maker of this review are left out.",
		},
	}

	r.doc.Figures = []document.Figure{
		{Label: "State", Value: stateOf(incident)},
		{Label: "Severity", Value: incident.GetSeverity()},
		{Label: "Time to acknowledge", Value: r.timeTo(r.earliest((*apiv1.Incident).GetAcknowledgedAt))},
		{Label: "Time to mitigate", Value: r.timeTo(incident.GetMitigatedAt())},
		{Label: "Time to resolve", Value: r.timeTo(incident.GetResolvedAt())},
		{Label: "Alerts", Value: strconv.Itoa(len(detail.GetAlerts()))},
	}

	r.doc.Tables = []*document.Table{r.timeline(), r.summary()}
	for _, t := range []*document.Table{r.alerts(), r.procedure()} {
		if len(t.Rows) > 0 {
			r.doc.Tables = append(r.doc.Tables, t)
		}
	}
	r.warnOfGaps()
	return r
}

// earliest returns the earliest result of timeOf for the incident and those that it includes, or "".
func (r *review) earliest(timeOf func(*apiv1.Incident) string) string {
	first := timeOf(r.detail.GetIncident())
	for _, part := range r.detail.GetIncluded() {
		if t := timeOf(part); t != "" && (first == "" || r.instant(t).Before(r.instant(first))) {
			first = t
		}
	}
	return first
}

func zoneName(t time.Time) string {
	if t.Location() == time.Local {
		return "this node's time zone, now " + t.Format("MST")
	}
	return t.Location().String()
}

func stateOf(incident *apiv1.Incident) string {
	if incident.GetUnknown() {
		return incident.GetState() + " (last known)"
	}
	return incident.GetState()
}

// instant is a time of the API in the document's zone, or zero for none.
func (r *review) instant(text string) time.Time {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return time.Time{}
	}
	return t.In(r.now.Location())
}

// timeCell is like instant, but returns a table cell, which is nil for no time.
func (r *review) timeCell(text string) any {
	if t := r.instant(text); !t.IsZero() {
		return t
	}
	return nil
}

func (r *review) timeTo(milestone string) string {
	took := r.instant(milestone).Sub(r.doc.From)
	switch {
	case milestone == "":
		return "–"
	case took < 0:
		return "unknown: clocks differ"
	}
	return document.Text(took.Round(time.Second))
}

func (r *review) summary() *document.Table {
	t := &document.Table{Title: "Summary", Columns: []document.Column{{Name: "item"}, {Name: "detail", Prose: true}}}
	add := func(item string, parts ...string) {
		if text := joined(", ", parts...); text != "" {
			addRow(t, false, item, text)
		}
	}
	when := func(text string) string { return document.Text(r.timeCell(text)) }

	incident := r.detail.GetIncident()
	add("Owner", cmp.Or(incident.GetOwner(), "nobody"))
	add("Opened", when(incident.GetOpenedAt()), prefixed("by ", incident.GetOpenedBy()))
	add("Acknowledged", when(incident.GetAcknowledgedAt()))
	add("Mitigated", when(incident.GetMitigatedAt()))
	add("Resolved", when(incident.GetResolvedAt()))
	if times := incident.GetReopened(); times > 0 {
		add("Times reopened", fmt.Sprint(times))
	}

	ticket := incident.GetTicket()
	add("Ticket", ticket.GetDesk(), ticket.GetNumber(), ticket.GetStatus(), prefixed("assigned to ", ticket.GetAssignee()), ticket.GetUrl())
	add("Part of", incident.GetPartOf())
	for _, other := range r.detail.GetIncluded() {
		add("Includes", other.GetId()+" at "+other.GetNode()+": "+other.GetTitle(), stateOf(other),
			prefixed("opened ", when(other.GetOpenedAt())), prefixed("acknowledged ", when(other.GetAcknowledgedAt())))
	}
	return t
}

// warnOfGaps adds warnings for everything that the review lacks.
func (r *review) warnOfGaps() {
	incident := r.detail.GetIncident()
	for _, part := range append([]*apiv1.Incident{incident}, r.detail.GetIncluded()...) {
		if part.GetUnknown() {
			r.addMissing(part.GetNode())
		}
	}

	if incident.GetState() != "resolved" {
		r.doc.Warn("The incident is not resolved.")
	} else if active := incident.GetActiveAlerts(); active > 0 {
		r.doc.Warn("Alerts that have not ended: %d.", active)
	}
	if waiting := incident.GetPending(); waiting > 0 {
		r.doc.Warn("Entries that still wait for the incident's node: %d.", waiting)
	}
	if problem := incident.GetTicket().GetProblem(); problem != "" {
		r.doc.Warn("The ticket is not up to date: %s", problem)
	}
	for _, warning := range slices.Compact(slices.Sorted(slices.Values(r.detail.GetWarnings()))) {
		first, size := utf8.DecodeRuneInString(warning)
		r.doc.Warn("%c%s.", unicode.ToUpper(first), warning[size:])
	}
}

func (r *review) addMissing(node string) {
	if !r.missing[node] {
		r.missing[node] = true
		r.doc.Missing = append(r.doc.Missing, "No answer from "+node+": this is what was last known of it.")
	}
}

// joined joins the parts that are not empty.
func joined(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// prefixed puts a prefix before a text that is not empty.
func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}
