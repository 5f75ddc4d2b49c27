package disk

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Snapshot is what a series has in memory at one moment. It can be decoded without a lock.
type Snapshot struct {
	Buffer  []byte
	Beats   []int64
	Repeats int64 // the time of the last repeat, if a run of repeats is open
	Through int64 // as in archive.Addition
}

// Decode returns the points in order, and the unit marks. It uses the memory of points, which must be
// empty. It may omit all but the last of the repeats before from.
func (b Snapshot) Decode(points []Point, t model.Type, from int64) (_ []Point, units []UnitSince, err error) {
	const usualSize = 5 // of a point in a buffer
	points = slices.Grow(points, len(b.Buffer)/usualSize)
	ordered := true
	// expand repeats the last point at each beat up to a time.
	expand := func(until int64) {
		if len(points) == 0 {
			return
		}
		p := points[len(points)-1]
		first, _ := slices.BinarySearch(b.Beats, p.Time+1)
		wanted, _ := slices.BinarySearch(b.Beats, min(from, until))
		for i := max(first, wanted-1); i < len(b.Beats) && b.Beats[i] <= until; i++ {
			p.Time = b.Beats[i]
			points = append(points, p)
		}
	}

	in := codec.NewBuffer(b.Buffer)
	for len(in.Data) > 0 {
		switch p := in.Next(t); p.Code {
		case codec.MarkRepeat:
			expand(p.Time)
		case codec.MarkUnit:
			units = append(units, UnitSince{Time: p.Time, Unit: p.Text})
		default:
			ordered = ordered && (len(points) == 0 || points[len(points)-1].Time < p.Time)
			points = append(points, p)
		}
	}
	if b.Repeats != 0 {
		expand(b.Repeats)
	}
	if !ordered {
		points = codec.InOrder(points)
	}
	return points, units, in.End()
}
