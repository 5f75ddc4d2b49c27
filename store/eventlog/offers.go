package eventlog

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
)

// MostOffered is the number of ranges after which Offers stops, so that a result fits in one
// message. A node with many restarts, or many nodes below it, has more.
const MostOffered = 10_000

// Offers returns the ranges of local and copied events that this log can serve from a severity
// upwards, and the lost ranges with their counts, ordered by source and number. It includes only
// sources that changed after the position since, each in full. Pass the returned position to the
// next call. If there are MostOffered ranges or more, that call returns the rest.
func (l *Log) Offers(ctx context.Context, minSeverity model.Severity, since uint64) (offers []model.CountedRange, at uint64, err error) {
	defer l.hold()()
	ranges, at := l.offers(min(minSeverity, model.SeverityCritical), since)
	offers = make([]model.CountedRange, len(ranges))
	for i, r := range ranges {
		offers[i].EventRange = r
		if r.Lost {
			if offers[i], err = l.countEnds(ctx, r); err != nil {
				return nil, 0, err
			}
		}
	}
	return offers, at, nil
}

func (l *Log) offers(minSeverity model.Severity, since uint64) (offers []model.EventRange, at uint64) {
	own := l.ownRanges()
	l.covering.RLock()
	defer l.covering.RUnlock()
	if at = l.written; at > since {
		offers = own
	}
	for _, source := range l.changedSince(since) {
		c := l.covered[source]
		if offers = append(offers, c.offers(source, minSeverity)...); len(offers) >= MostOffered {
			at = c.changed
			break
		}
	}
	slices.SortFunc(offers, func(a, b model.EventRange) int {
		return cmp.Or(slices.Compare(a.Origin[:], b.Origin[:]), cmp.Compare(a.Epoch.Ordinal, b.Epoch.Ordinal), cmp.Compare(a.First, b.First))
	})
	return offers, at
}

// changedSince returns the other nodes' sources that changed after since, in order of change. The
// caller holds covering.
func (l *Log) changedSince(since uint64) (sources []model.EventSource) {
	for source, c := range l.covered {
		if c.changed > since {
			sources = append(sources, source)
		}
	}
	slices.SortFunc(sources, func(a, b model.EventSource) int { return cmp.Compare(l.covered[a].changed, l.covered[b].changed) })
	return sources
}

// offers returns the ranges of one source.
func (c *coverage) offers(source model.EventSource, minSeverity model.Severity) (offers []model.EventRange) {
	offered := c.known[numbersDropped].with(c.damaged)
	lost := offered.with(c.lost())
	// One pass per severity, since some ranges hold only the more severe events.
	for from := max(minSeverity, model.SeverityDebug); from <= model.SeverityCritical; from++ {
		here := c.from(from).without(offered)
		for _, s := range here {
			offers = append(offers, model.EventRange{EventSource: source, First: s.first, Last: s.last, Least: from})
		}
		offered = offered.with(here)
		if from == max(minSeverity, model.SeverityDebug) {
			offers = append(offers, c.offerChosen(source, from, offered)...)
			offered = offered.with(c.anyChosen())
		}
	}
	for _, s := range lost {
		offers = append(offers, model.EventRange{EventSource: source, First: s.first, Last: s.last, Lost: true})
	}
	return offers
}

// LostAt returns the position, as used by Offers, of the last write that lost or dropped events.
func (l *Log) LostAt() uint64 {
	l.covering.RLock()
	defer l.covering.RUnlock()
	return l.lostAt
}
