package reports

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
)

// maxQueryWarnings bounds the warnings that a report repeats. Each step may have its own.
const maxQueryWarnings = 10

// resultSeries holds the values of one series of a query's result, by step.
type resultSeries struct {
	labels map[string]string
	values []any // nil where the series has none
	doubts []tally.Doubts
}

// promQL fills the document of a query report.
func (r *run) promQL(ctx context.Context) error {
	results, err := r.evaluate(ctx)
	if err != nil {
		return err
	}

	r.doc.Warnings = capped(r.doc.Warnings)
	r.doc.Notes = capped(r.doc.Notes)
	r.doc.Notes = append(r.doc.Notes, "Evaluated at the end of each period, over good samples only: "+r.query)
	if strings.Contains(r.query, "avg_over_time") {
		r.doc.Notes = append(r.doc.Notes, "avg_over_time weighs each value of a variable by how long it held, and the samples of a scraped or pushed metric alike.")
	}
	if strings.HasPrefix(strings.TrimSpace(r.query), "avg_over_time") {
		dropSoleName(results)
	}

	r.listResults(results)
	r.doc.Title = "Query"
	return nil
}

// capped returns the first of a query's distinct warnings, and says how many more there are.
func capped(texts []string) (shown []string) {
	seen := map[string]bool{}
	for _, text := range texts {
		if !seen[text] && len(shown) < maxQueryWarnings {
			shown = append(shown, text)
		}
		seen[text] = true
	}

	if more := len(seen) - len(shown); more > 0 {
		shown = append(shown, fmt.Sprintf("The query has %d more warnings; a shorter period or fewer series shows them.", more))
	}
	return shown
}

// dropSoleName removes the metric name, as avg_over_time does, unless the results differ in it.
func dropSoleName(results []*resultSeries) {
	if slices.ContainsFunc(results, func(a *resultSeries) bool { return a.labels["__name__"] != results[0].labels["__name__"] }) {
		return
	}
	for _, a := range results {
		delete(a.labels, "__name__")
	}
}

// evaluate runs the query at the end of each step, and returns its series in order. A range query
// would not do: days and months differ in length.
func (r *run) evaluate(ctx context.Context) (all []*resultSeries, err error) {
	results := map[string]*resultSeries{}
	means := &weigher{run: r, stepMeans: map[model.Address][]tally.Mean{}, doubts: map[doubtKey]tally.Doubts{}, lacking: map[string]bool{}}
	perSeries := r.cfg.Query.PerSeries(r.queryOver(r.period.Length()))

	for i, step := range r.steps {
		answer, err := r.cfg.Query.InstantWeighted(ctx, r.who, r.queryOver(step.Length()), step.Until, means.forStep(i))
		if err != nil {
			return nil, err
		}

		doubts := r.recordWarnings(answer)
		for _, series := range answer.GetSeries() {
			key := fmt.Sprintf("%q", series.GetLabels()) // maps are printed in the order of their keys
			if results[key] == nil {
				results[key] = &resultSeries{series.GetLabels(), make([]any, len(r.steps)), make([]tally.Doubts, len(r.steps))}
			}
			results[key].values[i] = series.GetValues()[0]
			results[key].doubts[i] = doubts
			if len(results)*len(r.steps) > document.MaxRows {
				return nil, model.Errorf(model.KindExhausted, "the report has more than %d rows: select fewer series or a longer step", document.MaxRows)
			}
		}
		means.mark(results, i, perSeries)
	}

	if len(means.lacking) > 0 {
		r.doc.Warn("No good value in a whole range of avg_over_time: %s.", document.Some(slices.Sorted(maps.Keys(means.lacking))))
	}
	for _, key := range slices.Sorted(maps.Keys(results)) {
		all = append(all, results[key])
	}
	return all, nil
}

// recordWarnings adds an answer's missing nodes and warnings to the document, and returns the doubts
// about its values.
func (r *run) recordWarnings(answer *apiv1.QueryResponse) (doubts tally.Doubts) {
	r.addMissing(answer.GetMissing()...)
	into := &r.doc.Notes
	if answer.GetIncomplete() {
		into = &r.doc.Warnings
		doubts |= tally.Partial
	}
	if answer.GetEstimated() {
		doubts |= tally.Estimated
	}

	*into = append(*into, answer.GetWarnings()...)
	return doubts
}

func (r *run) listResults(results []*resultSeries) {
	present := map[string]string{}
	for _, a := range results {
		maps.Copy(present, a.labels)
	}
	if present["node"] != "" {
		delete(present, "node_id")
	}
	t := r.addTable("Result")
	labels := slices.Sorted(maps.Keys(present))
	gaps := 0
	for _, label := range labels {
		t.Columns = append(t.Columns, textColumn(label))
	}
	t.Columns = append(t.Columns, textColumn("period"), barColumn("value", ""))
	var partial, estimated []string
	for _, a := range results {
		for i, value := range a.values {
			var cells []any
			for _, label := range labels {
				cells = append(cells, a.labels[label])
			}
			period := r.steps[i].Name(r.step)
			t.Add(value == nil || a.doubts[i] != 0, append(cells, period, value)...)
			if value == nil {
				gaps++
				continue
			}
			if row := strings.TrimSpace(a.labels["path"] + " " + period); a.doubts[i]&tally.Partial != 0 {
				partial = append(partial, row)
			} else if a.doubts[i] != 0 {
				estimated = append(estimated, row)
			}
		}
	}
	if len(results) == 0 {
		r.doc.Warn("The query has no result in this period.")
	} else if gaps > 0 {
		r.doc.Warn("%d of %d rows have no value.", gaps, len(t.Rows))
	}
	if len(partial) > 0 {
		r.doc.Warn("Series or time are missing from the value of %s.", document.Some(slices.Compact(slices.Sorted(slices.Values(partial)))))
	}
	if len(estimated) > 0 {
		r.doc.Warn("Estimated from rollups, or from series with different units: %s.", document.Some(slices.Compact(slices.Sorted(slices.Values(estimated)))))
	}
}
