package correlation

import (
	"context"
	"errors"
	"slices"

	"banyan/events/rules"
	"banyan/model"
	"banyan/server/internal/events/eventlog"
	"banyan/store"
)

const (
	// The maximum number and size in bytes of the findings in one write.
	rulesFindings     = 1000
	rulesFindingBytes = 1 << 20
	// maxPendingFindings is how many findings may wait for a full log before the rules pause.
	maxPendingFindings = 10 * rulesFindings
)

// take collects the engine's findings, skipping those that were stored before the node started.
func (r *RuleRunner) take() {
	for _, f := range r.Engine.Findings() {
		rule := r.Rules[f.Context]
		if rule == nil || r.told.has(&f) {
			continue
		}
		if r.told.number(&f) {
			r.Engine.Continue(r.told.last)
		}
		if rule.rule.Unless != "" && f.Name == rules.EventIncident {
			r.markProvisional(&f)
		}
		if err := f.Validate(); err != nil {
			r.log.Error("a finding of a rule is invalid and was not stored", "rule", r.tree.ByID(f.Context), "error", err)
			continue
		}
		rule.newest = f.Time
		r.found[rule.to] = append(r.found[rule.to], f)
	}
}

// NumberOf returns a finding's number, or 0 if it has none, as with a late finding.
func NumberOf(f *model.Event) uint64 {
	for i := range f.Fields {
		if f.Fields[i].Name == rules.FieldFinding && f.Fields[i].Value.Type() == model.TypeInt64 {
			return uint64(f.Fields[i].Value.Int64())
		}
	}
	return 0
}

// isFull reports whether too many findings are waiting for either log. The alert log accepts them
// long after the event log is full.
func (r *RuleRunner) isFull() bool {
	return len(r.found[model.LogEvent]) >= maxPendingFindings || len(r.found[model.LogAlert]) >= maxPendingFindings
}

// flush stores the pending findings in batches. A failure in one log does not block the other.
func (r *RuleRunner) flush(ctx context.Context) error {
	if err := r.makeSure(ctx); err != nil {
		return err
	}
	var problems []error
	for of := range r.found {
		left, err := recordAll(ctx, r.logs[of], r.found[of])
		if r.found[of] = left; err != nil {
			r.unsure = true
			problems = append(problems, err)
		}
	}
	return errors.Join(problems...)
}

// recordAll stores findings in batches that the log can accept. After an error it returns those
// that were not stored.
func recordAll(ctx context.Context, e *eventlog.Log, found []model.Event) (left []model.Event, err error) {
	for len(found) > 0 {
		piece, size := 0, 0
		for piece < len(found) && piece < rulesFindings && size < rulesFindingBytes {
			size += found[piece].Size()
			piece++
		}
		if _, err := e.Store(ctx, store.Recording{Events: found[:piece]}); err != nil {
			return found, err
		}
		found = found[piece:]
	}
	return nil, nil
}

// makeSure removes the pending findings that a write with an unknown outcome did store.
func (r *RuleRunner) makeSure(ctx context.Context) error {
	if !r.unsure {
		return ctx.Err()
	}
	told, err := r.findingsSince(ctx, r.savedAt)
	if err != nil {
		return err
	}
	for of := range r.found {
		r.found[of] = slices.DeleteFunc(r.found[of], func(f model.Event) bool { return told.has(&f) })
	}
	r.unsure = false
	return nil
}
