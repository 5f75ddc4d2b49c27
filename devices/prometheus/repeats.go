package prometheus

import (
	"cmp"
	"slices"

	"banyan/model"
)

// repeats leads from a sample to the next one of its scrape that has the same name and labels. It is
// nil for nearly all metrics.
type repeats map[position]position

func (r *repeats) add(before, next position) {
	if *r == nil {
		*r = repeats{}
	}
	(*r)[before] = next
}

// advance moves each position to its repeat, and reports whether all have one.
func (r repeats) advance(positions []position) (found bool) {
	for i, p := range positions {
		if positions[i], found = r[p]; !found {
			break
		}
	}
	return found
}

// publishEarlier handles a series that a scrape has several times. Of its samples with ascending
// timestamps it publishes all but the last, which it puts in the place of the first in values. It
// returns how many repeats were in order. Those of a histogram or summary count only if they are whole.
func (f *shownFamily) publishEarlier(one *shownSeries, values []measurement, now model.Time) (inOrder int) {
	first := one.positions()
	for next := slices.Clone(first); f.repeats.advance(next); {
		at, nextAt := cmp.Or(values[one.from.at].at, now), values[next[0]].at
		mixed := slices.ContainsFunc(next, func(p position) bool { return values[p].at != nextAt })
		if nextAt <= at || mixed {
			continue
		}

		if at > one.published { // a sample that is served again must not take the live value back
			one.to.Publish(one.readings(nil, f.shape, values, now))
		}
		for i, p := range first {
			values[p] = values[next[i]]
		}
		inOrder += len(first)
	}
	return inOrder
}

// positions returns those of the samples of a series, without repeats.
func (one *shownSeries) positions() []position {
	all := []position{one.from.at, one.from.value, one.from.sum}
	if one.steps != nil {
		for _, s := range one.steps.all {
			all = append(all, s.from)
		}
	}

	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(p position) bool { return p == absent })
}
