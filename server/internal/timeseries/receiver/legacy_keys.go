package receiver

import (
	"iter"
	"slices"

	"banyan/server/internal/timeseries/receiver/wire"
)

// dataPoints yields the series of each data point.
func dataPoints(all []wire.Series) iter.Seq[[]wire.Series] {
	return func(yield func([]wire.Series) bool) {
		for rest := all; len(rest) > 0; {
			n := 1
			for n < len(rest) && rest[0].SharesPoint(&rest[n]) {
				n++
			}
			if !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// fold gives series the keys of release 0.4.0 where history or queries depend on those.
func (x *index) fold(batch *wire.Batch) {
	if !batch.HasFolded {
		return
	}

	claimed := map[wire.Key]wire.Key{} // exact keys by folded ones
	for point := range dataPoints(batch.Series) {
		if !x.usesFoldedKeys(point, claimed, batch.IsRestricted()) {
			continue
		}
		for i := range point {
			sent := &point[i]
			claimed[sent.Folded.Key] = sent.Key
			sent.Key = sent.Folded.Key
		}
	}
}

// usesFoldedKeys reports whether the series of a data point are stored under their folded keys.
func (x *index) usesFoldedKeys(point []wire.Series, claimed map[wire.Key]wire.Key, restricted bool) bool {
	needsExact := func(sent wire.Series) bool {
		if sent.Folded == nil || sent.Naming.Metric() != nil || x.series[sent.Key] != nil {
			return true
		}
		if owner, taken := claimed[sent.Folded.Key]; taken {
			return owner != sent.Key
		}
		s := x.series[sent.Folded.Key]
		return s.isInUse() && s.spelling != spellingOf(&sent)
	}
	isStored := func(sent wire.Series) bool {
		return x.series[sent.Folded.Key] != nil || x.legacySeries(sent.Folded.Key) != nil
	}

	switch {
	case slices.ContainsFunc(point, needsExact):
		return false
	case slices.ContainsFunc(point, isStored):
		return true
	}
	// Queries of an older receiver expect a new series to have the names that the others have.
	return restricted && !point[0].Folded.Lossy
}
