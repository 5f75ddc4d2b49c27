package replay

import (
	"context"
	"fmt"
	"time"

	"banyan/server/internal/timeseries/history"
)

// The states of a result.
const (
	complete = "complete"
	partial  = "partial"
	unknown  = "unknown"
)

// maxUncovered is how much of a period a variable may lack in a complete result, so that a restart
// does not count. It is never more than a hundredth of the period.
const maxUncovered = 5 * time.Minute

func (r *run) state() string {
	switch {
	case !r.hasHistory:
		return unknown
	case len(r.notes) > 0:
		return partial
	}
	return complete
}

// checkCoverage adds a note if a variable lacks history in the period, and reports whether it has
// any. Bad samples count as history: the node could not judge them either.
func (r *run) checkCoverage(past *history.Past) bool {
	from, until := r.from.UnixMilli(), r.until.UnixMilli()
	var covered int64
	for i, p := range past.Points {
		end := until
		if i+1 < len(past.Points) {
			end = past.Points[i+1].Time
		}
		if !p.IsGap() {
			covered += max(0, end-max(p.Time, from))
		}
	}

	uncovered := time.Duration(until-from-covered) * time.Millisecond
	if len(past.Warnings) > 0 || uncovered > min(maxUncovered, r.until.Sub(r.from)/100) {
		r.notes["some variables lack samples for a part of the period: `banyan history` says why"] = true
	}
	return covered > 0
}

// checkInputCoverage checks the history that a query reads for gaps. A query such as x > 80 returns
// no series both if all is well and if nothing was recorded.
func (r *run) checkInputCoverage(ctx context.Context, s *Source) {
	inputs, err := r.Inputs()
	if err == nil && len(inputs) == 0 {
		r.notes["the query selects no variable that you may see"] = true
	}

	for i, at := range inputs {
		if i == maxVariables || r.samples > maxSamples {
			r.notes[fmt.Sprintf("only %d of the query's %d variables were checked for gaps", i, len(inputs))] = true
			return
		}
		var past *history.Past
		if past, err = s.History.Read(ctx, s.Who, at, r.from, r.until, 0); err != nil {
			break
		}
		r.samples += len(past.Points)
		r.hasHistory = r.checkCoverage(past) || r.hasHistory
	}
	if err != nil {
		r.notes["the history that the query reads could not be checked for gaps"] = true
	}
}
