package sitetrial

import (
	"context"
	"encoding/hex"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/fleet/trial"
	"banyan/store"
)

// The functions that the assigning node calls. They belong to /devices, because relays of earlier
// releases refuse unknown functions of /system.
const (
	FunctionBegin  = "begin_trial"
	FunctionReport = "trial_report"
)

const maxNameBytes = 200

var (
	requestField = model.Field{Name: "request", Type: model.TypeString, Description: "The ID of the batch that makes the change, as 32 hexadecimal digits."}
	reportFields = []model.Field{
		{Name: "verdict", Type: model.TypeString, Description: "The state or the outcome of the trial."},
		{Name: "detail", Type: model.TypeString, Description: "The reason."},
		{Name: "alerts", Type: model.TypeInt64, Description: "How many new alerts concern what was changed."},
	}
)

// Functions are added to /devices.
var Functions = []model.Function{
	{
		Name: FunctionBegin, Right: model.RightConfigure, Idempotent: true,
		Description: "For staged assignments: notes the state of the contexts that a batch is about to change, and watches them afterwards.",
		Parameters: []model.Field{
			requestField,
			{Name: "assignment", Type: model.TypeString, Description: "Identifies the assignment, which has one trial at a time."},
			{Name: "version", Type: model.TypeString, Description: "Identifies its version."},
			{Name: "resumed", Type: model.TypeTime, Optional: true, Description: "When a person last resumed the roll-out."},
			{Name: "contexts", Type: model.TypeTable, Optional: true, Description: "One column of references to the contexts."},
		},
		Results: reportFields,
	},
	{
		Name: FunctionReport, Right: model.RightView, Idempotent: true, Description: "For staged assignments: reports on a trial that the caller has begun.",
		Parameters: []model.Field{requestField}, Results: reportFields,
	},
}

// Calls implements Functions.
func (t *Trials) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{FunctionBegin: t.begin, FunctionReport: t.report}
}

// ReportIn decodes the results of one of Functions.
func ReportIn(results []model.Argument) trial.Report {
	given := controller.ArgumentsOf(results)
	return trial.Report{
		Verdict: trial.Verdict(controller.Clip(given.Text("verdict", ""), 40)),
		Detail:  controller.Clip(given.Text("detail", ""), 500),
		Alerts:  int(min(max(given["alerts"].Int64(), 0), 1_000_000)),
	}
}

func results(r trial.Report) []model.Argument {
	return []model.Argument{
		{Name: "verdict", Value: model.String(string(r.Verdict))},
		{Name: "detail", Value: model.String(r.Detail)},
		{Name: "alerts", Value: model.Int64(int64(r.Alerts))},
	}
}

func requestIn(given controller.Arguments) (id store.RequestID, err error) {
	decoded, err := hex.DecodeString(given.Text("request", ""))
	if err != nil || len(decoded) != len(id) {
		return id, invalid.Setting("request", "", "it must be 32 hexadecimal digits")
	}
	return store.RequestID(decoded), nil
}

func (t *Trials) report(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	request, err := requestIn(given)
	if err != nil {
		return nil, err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.all {
		if r.Link == by.Link && r.Request == request {
			err := t.startIfApplied(ctx, r)
			return results(r.Report), err
		}
	}
	return results(trial.Report{Verdict: trial.Missing}), nil
}

// begin answers Ready if the batch may be sent. Repeating it is harmless.
func (t *Trials) begin(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	next, paths, err := t.parse(by, given)
	if err != nil {
		return nil, err
	}
	if !t.cfg.SystemSetting("accept_fleet").Bool() {
		return nil, &model.Error{Kind: model.KindConflict, Detail: "the site accepts no assignments", Remedy: "set /system:accept_fleet there"}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	// Record the state first. If the batch is then found not to be applied, that was the state before.
	if err := t.noteBefore(ctx, by, next, paths); err != nil {
		return nil, err
	}
	if earlier := t.all[next.key()]; earlier != nil {
		if err := t.startIfApplied(ctx, earlier); err != nil {
			return nil, err
		}
		if answer, prevents := earlier.prevents(next); prevents {
			return results(answer), nil
		}
	}

	if err := t.cfg.Authors.Keep(ctx, by); err != nil {
		return nil, err
	}
	if err := t.add(ctx, next); err != nil {
		return nil, err
	}
	return results(next.Report), nil
}

// prevents reports whether a trial blocks the next trial of its assignment, and the report that the
// caller gets in that case.
func (r *record) prevents(next *record) (trial.Report, bool) {
	sameAttempt := r.Version == next.Version && next.Resumed <= r.Resumed
	switch {
	case r.Report.Verdict == trial.Ready:
		return trial.Report{}, false
	case r.Request == next.Request:
		return r.Report, true

		// The assigning node has forgotten the rollback, for example after it was restored.
	case sameAttempt && r.Report.Verdict.TookBack():
		r.Request, r.unsaved = next.Request, true
		return r.Report, true
	}
	return trial.Report{Verdict: trial.Busy, Detail: "an earlier trial is still waiting for polls"}, r.AtStake()
}

func (t *Trials) parse(by access.Principal, given controller.Arguments) (*record, []model.Path, error) {
	request, err := requestIn(given)
	if err != nil {
		return nil, nil, err
	}
	signed := &controller.Proposal{By: by, Tree: t.cfg.Tree, Rights: t.cfg.Router.Decider()}
	if err := runas.Sign(signed); err != nil {
		return nil, nil, err
	}
	author, _ := signed.Given(runas.SettingPrincipal)

	r := &record{
		Link: by.Link, Assignment: given.Text("assignment", ""), Version: given.Text("version", ""), Resumed: given["resumed"].Time(),
		Request: request, Author: author.Text(), Began: t.cfg.Now(),
	}
	r.Report.Verdict = trial.Ready
	if r.Assignment == "" || max(len(r.Assignment), len(r.Version)) > maxNameBytes {
		return nil, nil, invalid.Setting("assignment", "", "it is needed, and it and version have at most %d bytes", maxNameBytes)
	}

	table := given["contexts"].Table()
	if table == nil {
		return r, nil, nil
	}
	if len(table.Columns) != 1 || table.Columns[0].Type != model.TypeRef || len(table.Rows) > router.MaxEdits {
		return nil, nil, invalid.Setting("contexts", "", "it needs one column of references, and at most %d rows", router.MaxEdits)
	}
	var paths []model.Path
	for _, row := range table.Rows {
		if to, inside := row[0].Ref(); inside {
			paths = append(paths, to.Path)
		}
	}
	return r, paths, nil
}
