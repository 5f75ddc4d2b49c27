package reports

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/maintenance"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

// maxSpans bounds the occurrences of all windows in a report. Each device can have them all.
const maxSpans = 20_000

// window is a maintenance window with its occurrences in the report's period.
type window struct {
	spans  []tally.Period
	covers func(*tree.Context) bool
}

// windows returns the maintenance windows that the report names and its user may read.
func (r *run) windows() (all []window, err error) {
	if len(r.maintenance) == 0 {
		return nil, nil
	}
	var found []tree.Context
	var remote []string
	descend := func(at model.Path) bool {
		return slices.ContainsFunc(r.maintenance, func(p model.Pattern) bool { return p.MayMatchBelow(at) })
	}

	r.cfg.Tree.Walk(model.Root, descend, func(c *tree.Context) bool {
		switch {
		case c.Schema.Kind != maintenance.Kind || !slices.ContainsFunc(r.maintenance, func(p model.Pattern) bool { return p.Matches(c.Path) }):
		case !controller.Sees(r.authorizer, r.who, c) || !r.mayRead(c, settingPaths):
		case controller.Own(c):
			found = append(found, *c)
		default:
			remote = append(remote, c.Path.String())
		}
		return true
	})
	if len(remote) > 0 {
		r.doc.Warn("Maintenance windows of other nodes are not left out: %s.", document.Some(remote))
	} else if len(found) == 0 {
		r.doc.Warn("No maintenance window matches the setting %s, so no time is left out.", settingMaintenance)
	}

	total := 0
	for i := range found {
		parsed, err := maintenance.Parse(found[i].Path, found[i].SettingNamed)
		if err != nil {
			r.doc.Warn("The maintenance window %s is not valid, and is not left out.", found[i].Path)
			continue
		}
		w := window{covers: func(c *tree.Context) bool { return parsed.Covers(r.authorizer, c) }}
		for start, end := range parsed.Spans(r.period.From, r.period.Until) {
			total++
			if total > maxSpans {
				return nil, model.Errorf(model.KindExhausted, "the maintenance windows occur more than %d times: select fewer, or a shorter period", maxSpans)
			}
			w.spans = append(w.spans, tally.Period{From: start, Until: end})
		}
		all = append(all, w)
	}
	return all, nil
}

// spansOf returns the times when a context was in maintenance.
func spansOf(windows []window, c *tree.Context) (spans []tally.Period) {
	for _, w := range windows {
		if w.covers(c) {
			spans = append(spans, w.spans...)
		}
	}
	return spans
}
