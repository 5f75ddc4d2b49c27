package router

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/command"
	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/senders"
	"banyan/store"
)

// operationConfirm is the operation of the audit rows with a command's outcome. These are separate
// rows, because programs rely on the outcome "done" of a set or a call.
const operationConfirm = "confirm"

// maxReportText limits each text of a report, in bytes. A longer one ends in an ellipsis.
const maxReportText = 500

// maxWarnings is how many warnings a report lists. It counts the others.
const maxWarnings = 20

// runTracked runs a local write or call, and leaves its report in q if it commands equipment.
func (r *Router) runTracked(
	ctx context.Context, who access.Principal, q *Request, run func(context.Context) ([]model.Argument, error),
) ([]model.Argument, error) {
	tracker := &command.Tracker{Confirm: q.Confirm}
	if !q.unaudited {
		request := *q
		tracker.Later = func(final command.Report) {
			wire := reportWire(final)
			r.followUps.remember(request.ID, wire)
			r.recordFinal(ctx, r.auditRow(ctx, who, &request, ""), wire)
		}
	}

	results, err := run(command.With(ctx, tracker))
	if err == nil {
		q.command = reportWire(tracker.Report())
	}
	if violation := tracker.OutOfRange(); violation != "" && !q.Confirm {
		r.noteOutOfRange(who, q.Path, violation)
	}
	return results, err
}

// noteOutOfRange reports a refused value to the alert sender-problem, because a program or a corrective
// action may ignore the error. A caller that waits for confirmation, as the console does, sees it.
func (r *Router) noteOutOfRange(who access.Principal, path model.Path, violation string) {
	cause := violation
	if _, ofTenant := isolation.Above(r.tree, path); !ofTenant { // a tenant sees the alert, and the caller may be the provider's user
		cause = fmt.Sprintf("%s (from %s)", violation, who.Chain)
	}
	if c, exists := r.tree.Lookup(path); exists {
		r.senders.Note(c.ID, senders.Outcome{
			To: path, Cause: cause, Partial: true, Command: true,
			Hint: "Correct the value at its sender. Or, " + command.HintLimits + ".",
		})
	}
}

// reportWire encodes a report. It returns nil if the request was not a command.
func reportWire(r command.Report) *modelv1.CommandReport {
	if r.Outcome == "" {
		return nil
	}
	text := func(s string) string { return clip.Marked(strings.ToValidUTF8(s, "\uFFFD"), maxReportText, "…") }
	wire := &modelv1.CommandReport{
		Outcome: string(r.Outcome), Provisional: r.Provisional, Found: text(r.Found), Reason: text(r.Reason),
		Replaced: text(r.Replaced), Restores: text(r.Restores),
	}
	if len(r.Warnings) > maxWarnings+1 {
		r.Warnings = append(r.Warnings[:maxWarnings], fmt.Sprintf("there are %d more warnings", len(r.Warnings)-maxWarnings))
	}
	for _, warning := range r.Warnings {
		wire.Warnings = append(wire.Warnings, text(warning))
	}
	return wire
}

// PeerReport applies this node's limits to a report that has come over a link.
func PeerReport(wire *modelv1.CommandReport) *modelv1.CommandReport {
	report := command.ReportOf(wire)
	if known := []command.Outcome{"", command.Confirmed, command.Sent, command.NotFollowed}; !slices.Contains(known, report.Outcome) {
		report.Outcome = command.Unknown
	}
	return reportWire(report)
}

// endingRows returns the audit rows for the end of a request that is not a commit.
func (r *Router) endingRows(ctx context.Context, who access.Principal, q *Request, err error) []store.Change {
	rows := r.auditRows(ctx, who, q, endText(err))
	if q.command == nil || len(rows) == 0 {
		return rows
	}
	return append(confirmRows(r.auditRow(ctx, who, q, ""), q.command), rows...)
}

// confirmRows turns a request's audit row into the row for its command's final outcome. It returns
// nothing while the outcome is provisional.
func confirmRows(row store.Audit, wire *modelv1.CommandReport) []store.Change {
	if wire == nil || wire.GetProvisional() {
		return nil
	}
	report := command.ReportOf(wire)
	details := append(report.Details(), report.Notes()...)

	row.Operation = operationConfirm
	row.Outcome = audit.Text(strings.TrimSuffix(string(report.Outcome)+": "+strings.Join(details, "; "), ": "))
	return audit.AuditChanges(row)
}
