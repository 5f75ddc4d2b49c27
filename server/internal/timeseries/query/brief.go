package query

import (
	"slices"

	"github.com/prometheus/prometheus/promql/parser"
)

// ReasonBrief replaces the reasons of a series' gaps in the query of an alert, if the gaps have ended
// and cover little of the range. The result is still incomplete, but good enough to show a recovery.
const ReasonBrief = "brief"

// Gaps are brief if together they cover at most 1/briefShare of a range.
const briefShare = 10

// tallyFunctions are the functions whose result is too low by whatever a gap hides.
var tallyFunctions = []string{"sum_over_time", "count_over_time", "changes", "resets"}

// usesTally reports whether an expression calls one of tallyFunctions.
func usesTally(node parser.Node) bool {
	call, is := node.(*parser.Call)
	return is && slices.Contains(tallyFunctions, call.Func.Name) || slices.ContainsFunc(parser.Children(node), usesTally)
}

// markBrief sets ReasonBrief on the gaps of a series that was read in [from, until), if they qualify.
func (s *source) markBrief(gaps []gap, from, until int64) []gap {
	if s.alerting { // a logger that uploads late always lacks the newest time, and its alerts must clear
		gaps = slices.DeleteFunc(gaps, func(g gap) bool { return g.reason == reasonNoData })
	}
	if !s.lenient {
		return gaps
	}
	var lacking int64
	for _, g := range gaps {
		if g.reason == ReasonBad {
			continue
		}
		if g.until >= until || g.reason == reasonRollups {
			return gaps
		}
		lacking += g.until - max(g.from, from)
	}
	for i := 0; i < len(gaps) && lacking <= (until-from)/briefShare; i++ {
		if gaps[i].reason != ReasonBad {
			gaps[i].reason = ReasonBrief
		}
	}
	return gaps
}
