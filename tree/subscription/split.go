package subscription

import (
	"slices"

	"banyan/proto"
)

// SplitLatest limits the Work of later batches of latest values, for a slow subscriber; 0 removes the
// limit. Batches from the ring are not split, because each part would need its own position, which
// would reveal the number of hidden samples.
func (f *Follower) SplitLatest(work int) { f.maxLatest = work }

// splitFirst replaces the first ready batch by parts, if it is too large. Only the last one advances
// the position.
func (f *Follower) splitFirst() {
	whole := f.ready[0]
	if !whole.latest || f.maxLatest == 0 || whole.Work() <= f.maxLatest {
		return
	}
	var all proto.Samples
	if all.Decode(whole.Encoded) != nil { // cannot happen for our own encoding; send it unsplit
		return
	}

	var parts []Batch
	size := max(1, whole.Samples/(whole.Work()/f.maxLatest+1))
	for from := 0; from < whole.Samples; from += size {
		slice := sliceOf(&all, from, min(whole.Samples, from+size))
		part := Batch{Encoded: slice.Append(nil), Samples: len(slice.Keys), Through: f.position, boxed: len(slice.Boxed), latest: true}
		if whole.Conflated > 0 {
			part.Conflated = part.Samples
		}
		parts = append(parts, part)
	}

	last := &parts[len(parts)-1]
	last.Through, last.Stop = whole.Through, whole.Stop
	rest := slices.Concat(parts, f.ready[1:])
	clear(f.ready)
	f.ready = rest
}

func sliceOf(all *proto.Samples, from, end int) *proto.Samples {
	part := &proto.Samples{Keys: all.Keys[from:end], Bits: all.Bits[from:end], Source: all.Source[from:end], Owner: all.Owner[from:end]}
	if len(all.Quality) > 0 {
		part.Quality = all.Quality[from:end]
	}
	for _, boxed := range all.Boxed {
		if from <= boxed.Index && boxed.Index < end {
			part.Boxed = append(part.Boxed, proto.Boxed{Index: boxed.Index - from, Value: boxed.Value})
		}
	}
	return part
}
