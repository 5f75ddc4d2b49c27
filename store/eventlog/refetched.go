package eventlog

import (
	"context"
	"errors"
	"math"

	"banyan/model"
)

// A log that has lost its newest file fetches that file's copies of other nodes' events again. If the file
// is then put back, they are stored twice. Deleting them would falsify the file's counters, so each start
// finds them, and readers skip them.

// refetched identifies the events of a file that was put back which later files have too.
type refetched struct {
	after, through model.EventKey
	numbers        map[model.EventSource]numberSet
}

func sourceOf(e *model.KeptEvent) model.EventSource {
	return model.EventSource{Origin: e.Origin, Epoch: e.Position.Epoch}
}

// overlaps reports whether some of the events may lie between two keys, both exclusive. r may be nil.
func (r *refetched) overlaps(after, before model.EventKey) bool {
	return r != nil && after < r.through && r.after < before
}

func (r *refetched) has(e *model.KeptEvent) bool {
	return r.overlaps(e.Key-1, e.Key+1) && r.numbers[sourceOf(e)].has(e.Position.Number)
}

// findRefetched sets l.refetched. It reads events only if numbers from before the last loss recur after it.
func (l *Log) findRefetched(ctx context.Context) error {
	mark := l.openEnd
	if len(mark) != 16 {
		return nil
	}
	found := &refetched{after: math.MaxInt64, through: model.EventKey(mark.Next()), numbers: map[model.EventSource]numberSet{}}
	lowestAfter, endBefore := map[model.EventSource]uint64{}, map[model.EventSource]uint64{}
	for _, s := range l.segments {
		for r := range s.runs.since(found.through + 1) {
			if lowest, known := lowestAfter[r.source()]; !known || r.first < lowest {
				lowestAfter[r.source()] = r.first
			}
		}
	}
	for _, s := range l.segments {
		for r := range s.runs.all() {
			if lowest, known := lowestAfter[r.source()]; known && r.to <= found.through && r.last >= lowest {
				found.after, endBefore[r.source()] = min(found.after, r.from-1), max(endBefore[r.source()], r.last+1)
			}
		}
	}
	if len(endBefore) == 0 {
		return nil
	}

	// Runs can also overlap because a filter was widened, so the events themselves are listed.
	again := map[model.EventSource][]span{}
	scan := &Scan{Numbers: func(of model.EventSource) uint64 { return endBefore[of] }}
	later := Query{After: found.through, Before: l.Last() + 1, Limit: readAtOnce, Bytes: maxRanked}
	for _, s := range l.between(later.After, later.Before) {
		err := s.count(ctx, later, scan, func(e *model.KeptEvent, _ uint64) {
			again[sourceOf(e)] = append(again[sourceOf(e)], span{e.Position.Number, e.Position.Number})
		})
		if err != nil && !errors.Is(err, errSegmentGone) && !isUnreadable(err) { // readers report damage
			return err
		}
	}
	for source, spans := range again {
		found.numbers[source] = union(spans)
	}
	l.refetched = found
	return nil
}
