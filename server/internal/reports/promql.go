package reports

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/reports/document"
)

// promQL evaluates the query at the end of each step. A range query would not do: days and months
// differ in length.
func (r *run) promQL(ctx context.Context) error {
	type result struct {
		labels map[string]string
		values []any // by step; nil where the series has none
	}
	results, present := map[string]*result{}, map[string]string{}
	for i, step := range r.steps {
		answer, err := r.cfg.Query.Instant(ctx, r.who, r.queryOver(step.Length()), step.Until)
		if err != nil {
			return err
		}
		r.miss(answer.GetMissing()...)
		for _, warning := range answer.GetWarnings() {
			if !slices.Contains(r.doc.Notes, warning) && len(r.doc.Notes) < 10 {
				r.doc.Notes = append(r.doc.Notes, warning)
			}
		}
		for _, series := range answer.GetSeries() {
			key := fmt.Sprintf("%q", series.GetLabels()) // maps are printed in the order of their keys
			if results[key] == nil {
				results[key] = &result{series.GetLabels(), make([]any, len(r.steps))}
				maps.Copy(present, series.GetLabels())
			}
			results[key].values[i] = series.GetValues()[0]
		}
		if len(results)*len(r.steps) > document.MaxRows {
			return model.Errorf(model.KindExhausted, "the report has more than %d rows: select fewer series or a longer step", document.MaxRows)
		}
	}
	if present["node"] != "" {
		delete(present, "node_id")
	}
	t, labels, gaps := r.addTable("Result"), slices.Sorted(maps.Keys(present)), 0
	for _, label := range labels {
		t.Columns = append(t.Columns, words(label))
	}
	t.Columns = append(t.Columns, words("period"), bar("value", ""))
	for _, key := range slices.Sorted(maps.Keys(results)) {
		for i, value := range results[key].values {
			var cells []any
			for _, label := range labels {
				cells = append(cells, results[key].labels[label])
			}
			if t.Add(value == nil, append(cells, r.steps[i].Name(r.step), value)...); value == nil {
				gaps++
			}
		}
	}
	if len(results) == 0 {
		r.doc.Warn("The query has no result in this period.")
	} else if gaps > 0 {
		r.doc.Warn("%d of %d rows have no value.", gaps, len(t.Rows))
	}
	r.doc.Title = "Query"
	r.doc.Notes = append(r.doc.Notes, "Evaluated at the end of each period, over good samples only: "+r.query)
	return nil
}
