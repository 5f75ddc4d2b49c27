package reports

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/reporting/reports/document"
)

const (
	maxAlertEvents = 200_000
	frequentAlerts = 20
	eventRaised    = "alert_raised"
)

// occurrence is an alert that was raised in the period.
type occurrence struct {
	definition, subject, node, severity string
	raised                              time.Time
	acknowledged                        bool
	wait                                time.Duration // from being raised until the first acknowledgement
}

func eventField(e *apiv1.Event, name string) string {
	for _, f := range e.GetFields() {
		if f.GetName() == name {
			return f.GetValue().GetStringValue()
		}
	}
	return ""
}

// occurrences searches the event logs of all tiers. It reads on past the period, since an alert
// from its last minute may be acknowledged the next morning.
func (r *run) occurrences(ctx context.Context) ([]*occurrence, error) {
	ctx = auth.WithCaller(ctx, auth.Caller{Principal: r.who})
	q := &apiv1.SearchRequest{
		Filter: &apiv1.EventFilter{Where: `name == "` + eventRaised + `" || name == "alert_acknowledged"`},
		From:   model.TimeOf(r.period.From).String(), Limit: 1000, Timeout: "10s",
	}
	raised, waits := map[string]*occurrence{}, map[string]time.Duration{} // by the alert's ID
	var moreMissing, damaged int64
	for {
		page, err := r.cfg.Search(ctx, q)
		if err != nil {
			return nil, err
		}
		r.addMissing(page.GetMissing()...)
		r.addEventGaps(page.GetGaps())
		moreMissing = max(moreMissing, int64(page.GetMoreMissing()))
		damaged = damaged + int64(page.GetDamaged())
		for _, e := range page.GetEvents() {
			if e.GetName() == eventRaised {
				if o := r.occurrenceOf(e); o != nil {
					raised[e.GetSource()] = o
				}
			} else if wait, err := time.ParseDuration(eventField(e, "after")); err == nil {
				waits[e.GetSource()] = cmp.Or(waits[e.GetSource()], wait)
			}
		}
		if len(raised)+len(waits) > maxAlertEvents {
			return nil, model.Errorf(model.KindExhausted, "there are more than %d alerts and acknowledgements since the period began: choose a shorter one", maxAlertEvents)
		}
		q.After = page.GetCursor()
		if q.GetAfter() == "" {
			break
		}
	}
	if moreMissing > 0 {
		r.doc.Warn("The alerts of %d further nodes are missing, wholly or in part.", moreMissing)
	}
	if damaged > 0 {
		r.doc.Warn("%d events are damaged, and could not be read.", damaged)
	}
	for id, o := range raised {
		o.wait, o.acknowledged = waits[id]
	}
	return slices.Collect(maps.Values(raised)), nil
}

// occurrenceOf returns nil for an alert outside the period or the selected paths.
func (r *run) occurrenceOf(e *apiv1.Event) *occurrence {
	at, _ := model.ParseTime(cmp.Or(e.GetTime(), e.GetCommitted()))
	subject, _ := r.cfg.Subjects.SubjectOf(e.GetPath(), func(name string) string { return eventField(e, name) })
	if !r.covers(subject) || at.Std().Before(r.period.From) || !at.Std().Before(r.period.Until) {
		return nil
	}
	definition, _ := model.ParsePath(e.GetPath())
	r.addSource(definition, "", eventRaised, model.EntryEvent)
	r.addSource(subject, "", eventField(e, "variable"), model.EntryVariable)
	return &occurrence{
		definition: cmp.Or(e.GetPath(), eventField(e, "definition")), node: eventField(e, "owner"), severity: e.GetSeverity(), raised: at.Std(),
		subject: model.Address{Path: subject, Name: eventField(e, "variable")}.String(),
	}
}

var alertColumns = []document.Column{
	barColumn("raised", ""), numberColumn("critical", ""), numberColumn("acknowledged", ""), numberColumn("median time to acknowledge", ""), numberColumn("90th percentile", ""),
}

// alertFigures returns the cells under alertColumns.
func alertFigures(group []*occurrence) []any {
	var waits []time.Duration
	var critical int64
	for _, o := range group {
		if o.acknowledged {
			waits = append(waits, o.wait)
		}
		if o.severity == model.SeverityCritical.String() {
			critical++
		}
	}
	slices.Sort(waits)
	rank := func(share float64) any {
		if len(waits) == 0 {
			return nil
		}
		return waits[int(math.Ceil(share*float64(len(waits))))-1]
	}
	return []any{int64(len(group)), critical, int64(len(waits)), rank(0.5), rank(0.9)}
}

// alerts fills the document of an alert report.
func (r *run) alerts(ctx context.Context) error {
	all, err := r.occurrences(ctx)
	if err != nil {
		return err
	}
	perStep := make([][]*occurrence, len(r.steps))
	perNode := map[[2]string][]*occurrence{}
	perSource := map[[2]string][]*occurrence{}
	for _, o := range all {
		i := sort.Search(len(r.steps), func(i int) bool { return r.steps[i].Until.After(o.raised) })
		node, source := [2]string{o.node}, [2]string{o.subject, o.definition}
		perStep[i] = append(perStep[i], o)
		perNode[node] = append(perNode[node], o)
		perSource[source] = append(perSource[source], o)
	}

	completeFrom := r.explainRetention()
	t := r.addTable("Alerts by period", append([]document.Column{textColumn("period")}, alertColumns...)...)
	for i, group := range perStep {
		t.Add(r.steps[i].From.Before(completeFrom), append([]any{r.steps[i].Name(r.step)}, alertFigures(group)...)...)
	}
	r.ranking("Alerts by node", perNode, len(perNode), textColumn("node"))
	r.ranking("Most frequent alerts", perSource, frequentAlerts, textColumn("about"), textColumn("definition"))
	total := alertFigures(all)
	r.addFigure("Raised", total[0])
	r.addFigure("Per hour", float64(len(all))/r.period.Length().Hours())
	r.addFigure("Critical", total[1])
	r.addFigure("Acknowledged", total[2])
	r.addFigure("Median time to acknowledge", total[3])
	r.doc.Title = "Alert statistics"
	r.doc.Notes = append(r.doc.Notes, "Counts the alerts raised in the period, as far as other nodes export them. An acknowledgement counts even if it came after the period.")
	if !r.authorizer.Covers(r.who, model.Everything, model.RightView) { // always noted, so that the note reveals nothing
		r.doc.Notes = append(r.doc.Notes, "Made with limited rights: alerts whose definition or subject they hide are not counted.")
	}
	return nil
}

// ranking adds a table of the largest groups.
func (r *run) ranking(title string, groups map[[2]string][]*occurrence, limit int, keys ...document.Column) {
	t := r.addTable(title, slices.Concat(keys, alertColumns)...)
	order := slices.SortedFunc(maps.Keys(groups), func(a, b [2]string) int {
		return cmp.Or(len(groups[b])-len(groups[a]), slices.Compare(a[:], b[:]))
	})
	for _, key := range order[:min(len(order), limit)] {
		t.Add(false, append([]any{key[0], key[1]}[:len(keys)], alertFigures(groups[key])...)...)
	}
}
