package query

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history"

	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
)

// predecessors maps the current address of a series to those that it had before standard_names was switched.
type predecessors map[model.Address][]model.Address

// joinTwins removes from a selection the series that another selected one continues within a range, and
// returns them as its predecessors. Otherwise a function over that range would give a result for each.
func joinTwins(found []variable, from, until int64) ([]variable, predecessors) {
	if until-from <= 1 || !slices.ContainsFunc(found, func(v variable) bool { return v.twins != "" }) {
		return found, nil
	}

	free := make(map[model.Address]*variable, len(found))
	for i := range found {
		free[found[i].address()] = &found[i]
	}
	earlier, joined := predecessors{}, map[model.Address]bool{}
	for _, v := range found {
		link := history.TwinsOf(v.twins)
		if link.Last < from || link.First >= until {
			continue
		}

		present := v.address()
		var others []model.Address
		for _, segment := range link.Segments {
			path, _ := v.path.Parent().Child(segment) // an invalid one is not found
			other := model.Address{Path: path, Name: v.Name}
			if !v.canJoin(free[other]) {
				continue
			}
			delete(free, other)
			if segment == link.Current {
				present, other = other, present
			}
			others = append(others, other)
			joined[other] = true
		}
		earlier[present] = others
	}
	return slices.DeleteFunc(slices.Clone(found), func(v variable) bool { return joined[v.address()] }), earlier
}

func (v *variable) canJoin(twin *variable) bool {
	if twin == nil || twin.twins != "" {
		return false
	}
	return twin.owner == v.owner && twin.Unit == v.Unit && twin.label(labelName) == v.label(labelName)
}

// of returns the predecessors of some series, in their order.
func (p predecessors) of(addresses []model.Address) (all []model.Address) {
	for i := 0; i < len(addresses) && len(p) > 0; i++ {
		all = append(all, p[addresses[i]]...)
	}
	return all
}

// fetchJoined is readFrom that gives each series the samples of its predecessors too.
func (r *reader) fetchJoined(ctx context.Context, addresses []model.Address, earlier predecessors, w window, silent bool) ([]series, error) {
	all, err := r.readFrom(ctx, append(slices.Clip(addresses), earlier.of(addresses)...), w, silent)
	rest := all[len(addresses):]
	for i := 0; len(rest) > 0; i++ {
		for range earlier[addresses[i]] {
			all[i].absorb(&rest[0])
			rest = rest[1:]
		}
	}
	return all[:len(addresses)], err
}

// absorb merges what was read of a predecessor into the series.
func (s *series) absorb(other *series) {
	s.held += other.held
	s.gaps = append(s.gaps, other.gaps...)
	s.failure = cmp.Or(s.failure, other.failure)
	s.sameTime = cmp.Or(s.sameTime, other.sameTime)
	s.floats = interleave(s.floats, other.floats)

	runs := slices.Concat(s.runs, other.runs)
	var end int64
	for _, r := range runs {
		end = max(end, r.until)
	}
	for ; len(s.floats) > 0 && s.floats[0].T <= end; s.floats = s.floats[1:] { // runs must precede floats
		if p := s.floats[0]; !value.IsStaleNaN(p.F) {
			runs = append(runs, run{from: p.T, until: p.T, count: 1, last: p.F})
		}
	}
	s.runs = inSequence(runs)
}

// inSequence sorts runs, and drops those that overlap an earlier one. That happens only if the setting was
// switched twice within one rollup.
func inSequence(runs []run) (kept []run) {
	slices.SortFunc(runs, func(a, b run) int { return cmp.Compare(a.from, b.from) })
	for _, r := range runs {
		if len(kept) == 0 || r.from > kept[len(kept)-1].until {
			kept = append(kept, r)
		}
	}
	return kept
}

// interleave merges two series by time. A stale marker in one is dropped while the other has a value.
func interleave(a, b []promql.FPoint) []promql.FPoint {
	merged := make([]promql.FPoint, 0, len(a)+len(b))
	var aHolds, bHolds bool
	for len(a)+len(b) > 0 {
		if len(a) == 0 || len(b) > 0 && b[0].T < a[0].T {
			a, b = b, a
			bHolds = aHolds
		}
		p := a[0]
		a = a[1:]
		aHolds = !value.IsStaleNaN(p.F)

		switch last := len(merged) - 1; {
		case !aHolds && bHolds:
		case last >= 0 && merged[last].T == p.T:
			merged[last] = p
		default:
			merged = append(merged, p)
		}
	}
	return merged
}
