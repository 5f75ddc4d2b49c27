package query

import (
	"slices"

	"github.com/prometheus/prometheus/promql/parser"
)

// ReasonBrief replaces the reasons of a series' gaps in the query of an alert, if they have ended and
// take little of its range. Such a result is still incomplete, but good enough to show a recovery.
const ReasonBrief = "brief"

// briefShare is the inverse of the share of a range that brief gaps may take together.
const briefShare = 10

// tallying are the functions whose result falls short by whatever a gap hides.
var tallying = []string{"sum_over_time", "count_over_time", "changes", "resets"}

func tallies(node parser.Node) bool {
	call, is := node.(*parser.Call)
	return is && slices.Contains(tallying, call.Func.Name) || slices.ContainsFunc(parser.Children(node), tallies)
}

// markBrief changes the reasons of the gaps of a series that was read from one time until another.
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
