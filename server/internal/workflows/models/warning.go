package models

import (
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/query"
)

// warningVariable is apart from the variable problem, which raises an alert: the results may well be right.
var warningVariable = model.Variable{Name: "warning", Type: model.TypeString, Description: "Says so if a query's sum adds up readings that share a time."}

// sameTimeWarning names no series, since those who see the model may not see its inputs.
const sameTimeWarning = "a sum adds up readings that share a time, which may be corrections; run its query for details"

// hasWarning reports whether a model has warningVariable. A formula of that name takes precedence.
func (s *spec) hasWarning() bool {
	isTaken := slices.ContainsFunc(s.variables, func(v variable) bool { return v.Name == warningVariable.Name })
	return !isTaken && (s.records != nil || s.usesQueries())
}

// noteWarnings keeps the warning of a query for the next publish.
func (r *runner) noteWarnings(answer *apiv1.QueryResponse) {
	if slices.ContainsFunc(answer.GetWarnings(), query.IsSameTime) {
		r.nextWarning = sameTimeWarning
	}
}
