package trials

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// countedBy lists the ways to group a count, each with a reference implementation of an event's
// group.
var countedBy = map[string]func(d *noted) string{
	"":            func(*noted) string { return "" },
	"severity":    func(d *noted) string { return d.severity.String() },
	"source":      func(d *noted) string { return d.source },
	"name":        func(d *noted) string { return d.name },
	"node":        func(d *noted) string { return d.node },
	"path":        (*noted).path,
	"fields.none": func(*noted) string { return "" },
	"fields.liters": func(d *noted) string {
		if d.liters < 0 {
			return ""
		}
		return fmt.Sprint(d.liters)
	},
}

// countedApart is the number of distinct groups that a node counts separately.
const countedApart = 10_000

// count counts a query's events with a random grouping, and compares the result.
func (s *searched) count(part string, q *asked, away []string, random *rand.Rand, known []*noted) {
	if s.coming && q.GetUntil() == "" {
		q.before(known[len(known)-1].committed)
	}
	every := one(random, []time.Duration{0, time.Second, time.Hour})
	c := &apiv1.CountRequest{Filter: q.Filter, From: q.From, Until: q.Until, By: one(random, slices.Sorted(maps.Keys(countedBy))), Limit: one(random, []uint32{1, 3, 1000})}
	if every > 0 {
		c.Every = every.String()
	}
	if random.IntN(3) == 0 {
		c.Of = "fields.liters"
	}
	want, totals, total := map[string][]int{}, map[string]uint64{}, uint64(0) // liters of what is counted together, and events by value
	for _, d := range known {
		if !q.holds(d) || !d.reached(away) || c.GetOf() != "" && d.liters < 0 {
			continue
		}
		value, at := countedBy[c.GetBy()](d), ""
		if every > 0 {
			at = model.TimeOf(d.committed.Std().Truncate(every)).String()
		}
		want[value+" "+at] = append(want[value+" "+at], d.liters)
		totals[value]++
		total++
	}
	var answer *apiv1.CountResponse
	took := s.timely(part, q, away, random, func(ctx context.Context, timeout string) (_ []*apiv1.MissingNode, err error) {
		c.Timeout = timeout
		answer, err = s.who[q.who].Events.Count(ctx, c)
		return answer.GetMissing(), err
	})
	parts := answer.GetApproximate() && total > countedApart // then each count is of some of them
	same := answer.GetTotal() == total && (parts || !answer.GetApproximate() && answer.GetValues() == uint64(len(totals)) && mostFirst(answer.GetCounts(), totals, int(c.GetLimit())))
	for _, got := range answer.GetCounts() {
		liters := want[got.GetValue()+" "+got.GetTime()]
		same = same && (parts && got.GetCount() <= uint64(len(liters)) || got.GetCount() == uint64(len(liters)) && (c.GetOf() == "" || sized(got.GetSizes(), liters)))
	}
	if !same {
		s.Errorf("%s counts %v while %v are away: after %s %v, and not %d: %v", q.who, c, away, took, answer, total, want)
	}
}

// mostFirst reports whether the response has complete counts for the requested number of values, and
// those are the most frequent.
func mostFirst(counts []*apiv1.EventCount, totals map[string]uint64, limit int) bool {
	most := slices.Sorted(maps.Values(totals))
	slices.Reverse(most)
	var told []uint64
	for i, c := range counts {
		if i == 0 || c.GetValue() != counts[i-1].GetValue() {
			told = append(told, 0)
		}
		told[len(told)-1] += c.GetCount()
	}
	return slices.Equal(told, most[:min(limit, len(most))])
}

// sized reports whether the numeric statistics are within their promised accuracy.
func sized(told *apiv1.Sizes, numbers []int) bool {
	slices.Sort(numbers)
	about := func(told float64, inHundred int) bool {
		is := float64(numbers[max((len(numbers)*inHundred+99)/100, 1)-1]) // the percentile
		return math.Abs(told-is) <= 0.0101*is
	}
	return about(told.GetLeast(), 0) && about(told.GetMedian(), 50) && about(told.GetMostOfTen(), 90) && about(told.GetMostOfHundred(), 99) && about(told.GetMost(), 100)
}
