package correlation

import (
	"cmp"
	"context"
	"time"

	"banyan/condition"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// tryParameters returns the parameters of a dry run: the settings of a rule or processor, and the
// time range.
func tryParameters(kind string, settings []model.Setting) []model.Field {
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

// triedSettings returns the settings for a dry run, taken from the arguments, then from the named
// rule or processor, then from the defaults. The ID is that of the named context.
func (n *Correlation) triedSettings(given controller.Arguments, schema *model.Schema) (of model.ContextID, setting func(string) model.Value, err error) {
	var set *tree.Context
	if name := given[schema.Kind].Text(); name != "" {
		path, err := controller.RulesPath.Child(name)
		if err != nil {
			return of, nil, err
		}
		c, there := n.Tree.Lookup(path)
		if !there || c.Schema.Kind != schema.Kind {
			return of, nil, &model.Error{Kind: model.KindNotFound, Detail: "there is no " + schema.Kind + " " + name, Remedy: "`banyan " + schema.Kind + "s` lists them"}
		}
		set, of = &c, c.ID
	}
	return of, func(name string) model.Value {
		if v, is := given[name]; is && !v.IsNone() {
			return v
		}
		if set != nil {
			return set.SettingNamed(name)
		}
		return schema.Settings[schema.SettingIndex(name)].Default
	}, nil
}

// TriedOn returns the search that selects the events for a dry run.
func (n *Correlation) TriedOn(given controller.Arguments) store.EventSearch {
	q := store.EventSearch{From: model.TimeOf(n.Now().Add(-24 * time.Hour)), Until: n.Logs.All[model.LogEvent].UntilNow()}
	if since := given["since"]; !since.IsNone() {
		q.From = since.Time()
	}
	if until := given["until"]; !until.IsNone() {
		q.Until = min(q.Until, until.Time())
	}
	return q
}

// looked is how far a dry run got.
type looked struct {
	count int
	until model.Time // zero if it finished
}

// TryOn passes stored events to observe, until they run out or the deadline is near.
func (n *Correlation) TryOn(ctx context.Context, q store.EventSearch, observe func(*condition.Subject)) (to looked, err error) {
	reading := ctx
	if deadline, limited := ctx.Deadline(); limited { // leave time to return the results
		var stop context.CancelFunc
		reading, stop = context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/10))
		defer stop()
	}
	begin := q.From
	if q.Newest {
		begin = q.Until
	}
	placed := newPlaced(n.Tree)
	for {
		page, err := n.Logs.All[model.LogEvent].Kept.Search(reading, q)
		if err != nil && (reading.Err() == nil || ctx.Err() != nil) {
			return to, err
		}
		for i := range page.Events {
			observe(placed.subject(&page.Events[i]))
			to.count++
			if err = reading.Err(); err != nil { // observe may be slow
				to.until = page.Events[i].Committed
				return to, nil
			}
		}
		if err != nil {
			to.until = cmp.Or(q.After.Committed, begin)
			return to, nil
		}
		if !page.More || len(page.Events) == 0 {
			return to, nil
		}
		q.After = page.Events[len(page.Events)-1].Place()
	}
}
