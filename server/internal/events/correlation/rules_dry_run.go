package correlation

import (
	"cmp"
	"context"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/rules"
)

// FunctionTry is a dry run of a rule on stored events.
const FunctionTry = "test"

// MostTried is the maximum number of findings returned; the rest are only counted.
const MostTried = 1000

var tryFunction = model.Function{
	Name: FunctionTry, Right: model.RightAdminister, Idempotent: true,
	Description: "Dry run of a rule on stored events, which shows what it would have found. Nothing is stored. It returns partial results if the caller's deadline is near.",
	Parameters:  dryRunParameters(KindRule, ruleSettings),
	Results: []model.Field{
		{Name: "findings", Type: model.TypeTable, Description: "The first 1000 findings, with time, severity, message, number of events and time range."},
		{Name: "found", Type: model.TypeInt64, Description: "Total number of findings."},
		{Name: "matched", Type: model.TypeInt64, Description: "Number of events that the rule matched."},
		{Name: "events", Type: model.TypeInt64, Description: "Number of events examined."},
		{Name: "until", Type: model.TypeTime, Description: "If time ran out, when the last examined event was stored."},
	},
}

var triedTable = []model.Column{
	{Name: "time", Type: model.TypeTime}, {Name: "severity", Type: model.TypeString}, {Name: "message", Type: model.TypeString}, {Name: "count", Type: model.TypeInt64},
	{Name: "first", Type: model.TypeTime}, {Name: "last", Type: model.TypeTime},
}

// dryRunRule implements FunctionTry.
func (n *Correlation) dryRunRule(ctx context.Context, args controller.Arguments) ([]model.Argument, error) {
	id, setting, err := n.dryRunSettings(args, &ruleSchema)
	if err != nil {
		return nil, err
	}
	rule, _, err := RuleOf(cmp.Or(id, model.ContextID{Number: 1}), setting) // the ID makes the rule ignore its own findings
	if err != nil {
		return nil, err
	}
	engine := rules.Engine{Ordered: true} // as if nothing had been late
	if err := engine.Set([]rules.Rule{rule}); err != nil {
		return nil, err
	}
	table, found := &model.Table{Columns: triedTable}, 0
	take := func() {
		for _, f := range engine.Findings() {
			found++
			if found <= MostTried {
				table.Rows = append(table.Rows, []model.Value{
					model.Instant(f.Time), model.String(f.Severity.String()), model.String(f.Message), model.Int64(int64(f.Count)), model.Instant(f.First), model.Instant(f.Last),
				})
			}
		}
	}
	q := n.TriedOn(args)
	progress, err := n.TryOn(ctx, q, func(s *condition.Subject) {
		engine.Observe(s)
		take()
	})
	if err != nil {
		return nil, err
	}
	if progress.until == 0 {
		for done := false; !done; take() { // Advance stops early after many findings
			done = engine.Advance(q.Until + model.Time(rules.Slack))
		}
	}
	if why := engine.Stopped(rule.ID); why != "" {
		return nil, model.Errorf(model.KindExhausted, "the rule would be stopped: %s", why)
	}
	counts, _ := engine.Counts(rule.ID)
	return []model.Argument{
		{Name: "findings", Value: model.TableValue(table)}, {Name: "found", Value: model.Int64(int64(found))}, {Name: "matched", Value: model.Int64(int64(counts.Matched))},
		{Name: "events", Value: model.Int64(int64(progress.count))}, {Name: "until", Value: controller.InstantOrNone(progress.until)},
	}, nil
}
