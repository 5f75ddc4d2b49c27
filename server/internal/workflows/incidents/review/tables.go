package review

import (
	"cmp"
	"slices"
	"unicode"

	"banyan/proto/apiv1"
	"banyan/server/internal/reporting/reports/document"
)

// timeline returns the main table, which is the only one in CSV. In HTML and PDF it comes last.
func (r *review) timeline() *document.Table {
	t := &document.Table{Title: "Timeline", Rank: 1, Columns: []document.Column{
		{Name: "written"}, {Name: "arrived"}, {Name: "by"}, {Name: "included incident"}, {Name: "entry", Prose: true}, {Name: "remark"},
	}}
	for _, e := range r.detail.GetTimeline() {
		included := e.GetIncident()
		if included == r.detail.GetIncident().GetId() {
			included = ""
		}

		by := joined(", through ", e.GetSource(), e.GetBy())
		text := joined(": ", cmp.Or(e.GetSummary(), "note"), e.GetText()) // so that no note passes for an action
		remark := remarkOn(e)
		addRow(t, remark != "", r.timeCell(e.GetWritten()), r.timeCell(e.GetArrived()), by, included, text, remark)
	}
	return t
}

// remarkOn says why an entry did not do what it says.
func remarkOn(e *apiv1.IncidentEntry) string {
	switch {
	case e.GetUndelivered() != "":
		return "not delivered: " + e.GetUndelivered()
	case e.GetPending():
		return "pending"
	case e.GetFailed():
		return "failed"
	}
	return prefixed("overruled: ", e.GetOverruled())
}

func (r *review) alerts() *document.Table {
	t := &document.Table{Title: "Alerts", Columns: []document.Column{
		{Name: "raised"}, {Name: "severity"}, {Name: "where"}, {Name: "message", Prose: true}, {Name: "state"}, {Name: "ended"}, {Name: "acknowledged by"},
	}}
	for _, a := range r.detail.GetAlerts() {
		ongoing := a.GetState() == "active" || a.GetState() == "unknown"
		addRow(t, ongoing, r.timeCell(a.GetSince()), a.GetSeverity(), placeOf(a), a.GetMessage(), a.GetState(), r.timeCell(a.GetEndedAt()), a.GetAcknowledgedBy())
	}
	return t
}

func placeOf(a *apiv1.IncidentAlert) string {
	return joined(" at ", cmp.Or(a.GetLabel(), a.GetPath()), a.GetNode())
}

func (r *review) procedure() *document.Table {
	t := &document.Table{Title: "Procedure", Columns: []document.Column{
		{Name: "step", Numeric: true}, {Name: "procedure"}, {Name: "task", Prose: true}, {Name: "command"}, {Name: "done by"}, {Name: "done"}, {Name: "remark"},
	}}
	for _, s := range r.detail.GetSteps() {
		remark := ""
		switch {
		case s.GetPending():
			remark = "pending"
		case s.GetDoneAt() == "":
			remark = "not done"
		}
		addRow(t, remark != "", int64(s.GetNumber()), s.GetProcedure(), s.GetText(), s.GetCommand(), s.GetDoneBy(), r.timeCell(s.GetDoneAt()), remark)
	}
	return t
}

// addRow adds a row. A text that a cell would cut continues in the rows below.
func addRow(t *document.Table, flagged bool, cells ...any) {
	rest := make([]any, len(cells))
	for i, cell := range cells {
		text, _ := cell.(string)
		if runes := []rune(text); len(runes) > document.MaxText {
			end := afterLastSpace(runes[:document.MaxText])
			cells[i] = string(runes[:end])
			rest[i] = string(runes[end:])
		}
	}

	t.Add(flagged, cells...)
	if slices.ContainsFunc(rest, func(cell any) bool { return cell != nil }) {
		addRow(t, flagged, rest...)
	}
}

// afterLastSpace returns the length of a text without its last word, or the whole length if that word
// is half of the text or more.
func afterLastSpace(text []rune) int {
	for end := len(text); end > len(text)/2; end-- {
		if unicode.IsSpace(text[end-1]) {
			return end
		}
	}
	return len(text)
}
