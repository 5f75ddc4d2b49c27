package correlation

import (
	"context"
	"errors"
	"slices"

	"banyan/internal/ruleevent"
	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/rules"
	"banyan/store/eventlog"
)

const (
	// The maximum number and size in bytes of the findings in one write.
	maxFindingsPerWrite     = 1000
	maxFindingBytesPerWrite = 1 << 20
	// maxPendingFindings is how many findings may wait for a full log before the rules pause.
	maxPendingFindings = 10 * maxFindingsPerWrite
)

// collectFindings collects the engine's findings, skipping those that were stored before the node
// started.
func (r *RuleRunner) collectFindings() {
	for _, f := range r.Engine.Findings() {
		rule := r.Rules[f.Context]
		if rule == nil || r.stored.has(&f) {
			continue
		}
		if r.stored.renumber(&f) {
			r.Engine.Continue(r.stored.last)
		}
		if rule.rule.Unless != "" && f.Name == ruleevent.Incident {
			r.markProvisional(&f)
		}
		if err := f.Validate(); err != nil {
			r.log.Error("a finding of a rule is invalid and was not stored", "rule", r.tree.ByID(f.Context), "error", err)
			continue
		}
		rule.newest = f.Time
		r.pending[rule.to] = append(r.pending[rule.to], f)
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
	return len(r.pending[model.LogEvent]) >= maxPendingFindings || len(r.pending[model.LogAlert]) >= maxPendingFindings
}

// flush stores the pending findings in batches. A failure in one log does not block the other.
func (r *RuleRunner) flush(ctx context.Context) error {
	if err := r.dropAlreadyStored(ctx); err != nil {
		return err
	}
	var problems []error
	for of := range r.pending {
		left, err := recordAll(ctx, r.logs[of], r.pending[of])
		r.pending[of] = left
		if err != nil {
			r.outcomeUnknown = true
			problems = append(problems, err)
		}
	}
	return errors.Join(problems...)
}

// recordAll stores findings in batches that the log can accept. After an error it returns those
// that were not stored.
func recordAll(ctx context.Context, e *eventrecorder.Log, found []model.Event) (left []model.Event, err error) {
	for len(found) > 0 {
		count, size := 0, 0
		for count < len(found) && count < maxFindingsPerWrite && size < maxFindingBytesPerWrite {
			size += found[count].Size()
			count++
		}
		if _, err := e.Store(ctx, eventlog.Recording{Events: found[:count]}); err != nil {
			return found, err
		}
		found = found[count:]
	}
	return nil, nil
}

// dropAlreadyStored removes the pending findings that a write with an unknown outcome did store.
func (r *RuleRunner) dropAlreadyStored(ctx context.Context) error {
	if !r.outcomeUnknown {
		return ctx.Err()
	}
	stored, err := r.findingsSince(ctx, r.savedCursor)
	if err != nil {
		return err
	}
	for of := range r.pending {
		r.pending[of] = slices.DeleteFunc(r.pending[of], func(f model.Event) bool { return stored.has(&f) })
	}
	r.outcomeUnknown = false
	return nil
}
