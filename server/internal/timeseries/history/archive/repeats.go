package archive

import (
	"context"
	"math"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// IsNewest reports whether a sample has the same value as the newest good sample of its series.
func (a *Archive) IsNewest(ctx context.Context, key Key, p Point) (same bool, err error) {
	err = a.withViews(ctx, []Key{key}, func(views []disk.View) error {
		v := &views[0]
		if err := v.Load(ctx, nil, 0); err != nil {
			return err
		}

		newest := Point{Time: math.MaxInt64, Code: GapNoData}
		for n, found := 0, true; found && !newest.Good() && n < maxRepeatLookBack; n++ {
			found = false
			err := v.Scan(ctx, newest.Time, newest.Time, func(before Point) bool {
				newest, found = before, true
				return false
			})
			if err != nil {
				return err
			}
		}
		same = newest.Good() && newest.SameAs(p)
		return nil
	})
	return same, err
}

// maxRepeatLookBack is how many consecutive outage marks IsNewest skips to find a good sample.
const maxRepeatLookBack = 256

// withRepeatsMarked returns the readings that are to be stored. A repeat is dropped if its value
// has held without interruption. After an outage it is stored, so that the value holds again, but
// it is preceded by a mark that keeps it out of sums. The outage stays in the history, since other
// readings may have been missed. mu is held.
func (a *Archive) withRepeatsMarked(readings []Reading, head uint64) []Reading {
	var marked []Reading
	for _, r := range readings {
		if !r.Repeat {
			marked = append(marked, r)
			continue
		}
		if s := a.inMemory(r.Key); s != nil && s.stillHolds(r.Point) {
			s.takenUntil, s.source = head, r.Source
			continue
		}

		mark := r
		mark.Point.Code = codec.CodeRepeat
		marked = append(marked, mark, r)
	}
	return marked
}

// stillHolds reports whether the last point recorded in this run has the same value as p.
func (s *series) stillHolds(p Point) bool {
	recording := s.since != 0 && !s.unitDue
	return recording && s.last.SameAs(p) && !s.withholds()
}
