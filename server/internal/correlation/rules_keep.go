package correlation

import (
	"context"
	"errors"
	"slices"

	"banyan/events/rules"
	"banyan/model"
	"banyan/server/internal/eventlog"
	"banyan/store"
)

const (
	// Findings are kept after so many, so many bytes of them at once.
	rulesFindings     = 1000
	rulesFindingBytes = 1 << 20
	// mostFound is how many wait where a log has no room for them, before rules do not go on.
	mostFound = 10 * rulesFindings
)

// take takes what the engine has found, but for what was told before the node started.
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
			r.doubt(&f)
		}
		if err := f.Validate(); err != nil {
			r.log.Error("what a rule has found cannot be kept as an event", "rule", r.tree.ByID(f.Context), "error", err)
			continue
		}
		rule.newest = f.Time
		r.found[rule.to] = append(r.found[rule.to], f)
	}
}

// NumberOf is the number of a finding; 0 where it has none, as one that was found afterwards.
func NumberOf(f *model.Event) uint64 {
	for i := range f.Fields {
		if f.Fields[i].Name == rules.FieldFinding && f.Fields[i].Value.Type() == model.TypeInt64 {
			return uint64(f.Fields[i].Value.Int64())
		}
	}
	return 0
}

// isFull reports whether a log has no room for what rules find. That of alerts has room for long after the other one.
func (r *RuleRunner) isFull() bool {
	return len(r.found[model.LogEvent]) >= mostFound || len(r.found[model.LogAlert]) >= mostFound
}

// flush keeps what was found, a piece at a time. One log does not wait for the other.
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

// recordAll keeps findings a piece at a time, since there can be more than a log takes at once, and returns those that are left after an error.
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

// makeSure leaves out of what was found what is kept already, where that is open.
func (r *RuleRunner) makeSure(ctx context.Context) error {
	if !r.unsure {
		return ctx.Err()
	}
	told, err := r.toldSince(ctx, r.savedAt)
	if err != nil {
		return err
	}
	for of := range r.found {
		r.found[of] = slices.DeleteFunc(r.found[of], func(f model.Event) bool { return told.has(&f) })
	}
	r.unsure = false
	return nil
}
