package prometheus

import (
	"cmp"
	"math"
	"slices"

	"banyan/model"
)

// repeats maps a sample to the next sample in the same scrape with the same name and labels. It is nil for
// nearly all metrics.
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

// newest returns the latest of a sample and its repeats. Its value is NaN if several are as late, and differ.
func (r repeats) newest(p position, values []measurement) measurement {
	if p == absent {
		return measurement{value: math.NaN()}
	}
	latest := values[p]
	if r == nil {
		return latest
	}
	for next, found := r[p]; found; next, found = r[next] {
		switch m := values[next]; {
		case m.at > latest.at:
			latest = m
		case m.at == latest.at && m.value != latest.value:
			latest.value = math.NaN()
		}
	}
	return latest
}

// publishEarlier handles a series that occurs several times in one scrape. It considers the samples whose
// timestamps ascend, and publishes all but the last. It copies the last over the first in values, for the
// caller to publish. It returns how many repeated samples were in order. The repeats of a histogram or
// summary count only if all its samples are repeated.
func (f *shownFamily) publishEarlier(entry *shownSeries, values []measurement, now model.Time) (inOrder int) {
	first := entry.positions()
	for next := slices.Clone(first); f.repeats.advance(next); {
		at := cmp.Or(values[entry.from.at].at, now)
		nextAt := values[next[0]].at
		mixed := slices.ContainsFunc(next, func(p position) bool { return values[p].at != nextAt })
		if nextAt <= at || mixed {
			continue
		}

		if at > entry.published { // a sample that is served again must not replace a newer live value
			entry.to.Publish(entry.readings(nil, f.shape, values, now))
		}
		for i, p := range first {
			values[p] = values[next[i]]
		}
		inOrder += len(first)
	}
	return inOrder
}

// positions returns the positions of a series' samples, without repeats.
func (entry *shownSeries) positions() []position {
	all := []position{entry.from.at, entry.from.value, entry.from.sum}
	if entry.steps != nil {
		for _, s := range entry.steps.all {
			all = append(all, s.from)
		}
	}

	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(p position) bool { return p == absent })
}
