package reports

import (
	"maps"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/reports/document"
	"banyan/tree"
)

// usualEventRetention is the default of keep_for, assumed for a node that does not export its log.
const usualEventRetention = 30 * 24 * time.Hour

// explainRetention warns of the event logs that do not reach back to the start of the period. It
// returns the time from which all of them are complete.
func (r *run) explainRetention() (completeFrom time.Time) {
	nodes, logs := r.alertingNodes()
	short, unknown := map[string]bool{}, map[string]bool{}
	for node, name := range nodes {
		from, known := r.logCompleteFrom(logs[node])
		if !known {
			unknown[name] = true
		} else if from.After(r.period.From) {
			short[name+" before "+from.In(r.at.Location()).Format("2006-01-02 15:04")] = true
		}
		if from.After(completeFrom) {
			completeFrom = from
		}
	}

	if len(short) > 0 {
		r.doc.Warn("Alerts may be missing, because keep_for or max_bytes of /events has deleted the events of %s.", document.Some(slices.Sorted(maps.Keys(short))))
	}
	if len(unknown) > 0 {
		text := "Older alerts may have been deleted at nodes that do not export /events: " + document.Some(slices.Sorted(maps.Keys(unknown))) + "."
		if r.cfg.Now().Sub(r.period.From) > usualEventRetention {
			r.doc.Warn("%s", text)
		} else {
			r.doc.Notes = append(r.doc.Notes, text)
		}
	}
	return completeFrom
}

// alertingNodes returns the names of the nodes that can have alerts about the selected contexts that
// the user sees, and where each node has its event log.
func (r *run) alertingNodes() (names map[model.NodeID]string, logs map[model.NodeID]model.Path) {
	names = map[model.NodeID]string{r.cfg.ID: r.cfg.Name}
	logs = map[model.NodeID]model.Path{}
	const unnamed = "an intermediate node" // the user may not be allowed to see its name

	r.cfg.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		owner := r.cfg.History.Owner(c)
		if c.Schema.Kind == controller.KindEvents && c.Path.Base() == controller.EventsPath.Base() {
			logs[owner.Node] = c.Path
		}
		if names[owner.Node] == owner.Name || !r.covers(c.Path) || !controller.Sees(r.authorizer, r.who, c) {
			return true
		}

		names[owner.Node] = owner.Name
		for _, hop := range c.Route {
			if names[hop.Node] == "" {
				names[hop.Node] = unnamed
			}
		}
		return true
	})
	return names, logs
}

// logCompleteFrom returns the time since which a log has deleted nothing; zero if it never has.
func (r *run) logCompleteFrom(log model.Path) (from time.Time, known bool) {
	value := func(name string) model.Value {
		reading, _ := r.cfg.Tree.Read(model.Address{Path: log, Name: name})
		return reading.Sample.Value
	}

	switch dropped, oldest := value("dropped"), value("oldest"); {
	case dropped.IsNone():
		return r.cfg.Now().Add(-usualEventRetention), false
	case dropped.Int64() == 0:
		return time.Time{}, true
	case oldest.IsNone():
		return r.cfg.Now(), true
	default:
		return oldest.Time().Std(), true
	}
}
