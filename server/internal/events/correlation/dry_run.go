package correlation

import (
	"cmp"
	"context"
	"time"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store/eventlog"
	"banyan/tree"
)

// dryRunParameters returns the parameters of a dry run: the settings of a rule or processor, and
// the time range.
func dryRunParameters(kind string, settings []model.Setting) []model.Field {
	all := []model.Field{
		{Name: kind, Type: model.TypeString, Optional: true, Description: "Name of a " + kind + " below /rules, whose settings are used unless overridden."},
		{Name: "since", Type: model.TypeTime, Optional: true, Description: "Only events stored at or after this time. Default: the last 24 hours."},
		{Name: "until", Type: model.TypeTime, Optional: true, Description: "Only events stored before this time."},
	}
	for _, s := range settings {
		if s.Name != auth.SettingEnabled {
			all = append(all, model.Field{Name: s.Name, Type: s.Type, Optional: true, Description: s.Description})
		}
	}
	return all
}

// dryRunSettings returns the settings for a dry run, taken from the arguments, then from the named
// rule or processor, then from the defaults. The ID is that of the named context.
func (n *Correlation) dryRunSettings(args controller.Arguments, schema *model.Schema) (id model.ContextID, setting func(string) model.Value, err error) {
	var named *tree.Context
	if name := args[schema.Kind].Text(); name != "" {
		path, err := controller.RulesPath.Child(name)
		if err != nil {
			return id, nil, err
		}
		c, exists := n.Tree.Lookup(path)
		if !exists || c.Schema.Kind != schema.Kind {
			return id, nil, &model.Error{Kind: model.KindNotFound, Detail: "there is no " + schema.Kind + " " + name, Remedy: "`banyan " + schema.Kind + "s` lists them"}
		}
		named, id = &c, c.ID
	}
	return id, func(name string) model.Value {
		if v, ok := args[name]; ok && !v.IsNone() {
			return v
		}
		if named != nil {
			return named.SettingNamed(name)
		}
		return schema.Settings[schema.SettingIndex(name)].Default
	}, nil
}

// TriedOn returns the search that selects the events for a dry run.
func (n *Correlation) TriedOn(args controller.Arguments) eventlog.Search {
	q := eventlog.Search{From: model.TimeOf(n.Now().Add(-24 * time.Hour)), Until: n.Logs.All[model.LogEvent].UntilNow()}
	if since := args["since"]; !since.IsNone() {
		q.From = since.Time()
	}
	if until := args["until"]; !until.IsNone() {
		q.Until = min(q.Until, until.Time())
	}
	return q
}

// dryRunProgress is how far a dry run got.
type dryRunProgress struct {
	count int        // events examined
	until model.Time // zero if it finished
}

// TryOn passes stored events to observe, until they run out or the deadline is near.
func (n *Correlation) TryOn(ctx context.Context, q eventlog.Search, observe func(*condition.Subject)) (progress dryRunProgress, err error) {
	readCtx := ctx
	if deadline, limited := ctx.Deadline(); limited { // leave time to return the results
		var stop context.CancelFunc
		readCtx, stop = context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/10))
		defer stop()
	}
	begin := q.From
	if q.Newest {
		begin = q.Until
	}
	paths := newPathCache(n.Tree)
	for {
		page, err := n.Logs.All[model.LogEvent].Kept.Search(readCtx, q)
		if err != nil && (readCtx.Err() == nil || ctx.Err() != nil) {
			return progress, err
		}
		for i := range page.Events {
			observe(paths.subject(&page.Events[i]))
			progress.count++
			if err = readCtx.Err(); err != nil { // observe may be slow
				progress.until = page.Events[i].Committed
				return progress, nil
			}
		}
		if err != nil {
			progress.until = cmp.Or(q.After.Committed, begin)
			return progress, nil
		}
		if !page.More || len(page.Events) == 0 {
			return progress, nil
		}
		q.After = page.Events[len(page.Events)-1].Place()
	}
}
