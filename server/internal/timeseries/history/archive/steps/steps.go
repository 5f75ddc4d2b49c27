// Package steps works out which points of a series a query needs if it looks at the series only at
// regular times. It does no I/O. All times are Unix milliseconds.
package steps

import (
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// minMargin is the smallest margin with which a reader sees changes of quality as if it had all points.
const minMargin = 2

// Grid describes the times Phase + n*Step at which a query evaluates a series. At each, the query
// needs the points within the preceding Length, and the last point. It also needs each gap and the
// points around each change of quality, because its warnings name them. The zero value needs all points.
type Grid struct {
	Step, Phase, Length int64

	// Cuts are further times around which points are needed, in order.
	Cuts []int64
	// Margin is how many points are needed on each side of a change or a cut. It is at least minMargin.
	Margin int
}

// Sparse reports whether the grid allows any points to be omitted.
func (g *Grid) Sparse() bool { return g.Step > max(1, g.Length) }

// CutAt returns a copy with more cuts.
func (g Grid) CutAt(times ...int64) Grid {
	if g.Sparse() {
		g.Cuts = slices.Concat(g.Cuts, times)
		slices.Sort(g.Cuts)
	}
	return g
}

// Next returns the first time of the grid that is not before at.
func (g *Grid) Next(at int64) int64 {
	return at + ((g.Phase-at)%g.Step+g.Step)%g.Step
}

// Pick appends the indexes of the needed points to picked. times belong to consecutive points of the
// same quality. What precedes or follows them is unknown, so it keeps a margin at each end.
func (g *Grid) Pick(picked []int, times []int64) []int {
	if len(times) == 0 {
		return picked
	}

	from := 0
	first, _ := slices.BinarySearch(g.Cuts, times[0])
	for _, cut := range g.Cuts[first:] {
		until, _ := slices.BinarySearch(times, cut)
		if until == len(times) {
			break
		}
		picked = g.pickUncut(picked, times[:until], from)
		from = until
	}
	return g.pickUncut(picked, times, from)
}

// pickUncut is Pick from an index on, without regard to cuts.
func (g *Grid) pickUncut(picked []int, times []int64, from int) []int {
	if from == len(times) {
		return picked
	}
	margin := max(g.Margin, minMargin)
	head, tail := from+margin, len(times)-margin

	step := g.Next(times[from])
	for i := from; i < len(times); i++ {
		at := times[i]
		if at > step {
			step += g.Step
			if at > step { // dividing is slow
				step = g.Next(at)
			}
		}
		inMargin := i < head || i >= tail
		if inMargin || times[i+1] > step || at > step-g.Length {
			picked = append(picked, i)
		}
	}
	return picked
}

// Thin removes, in place, the points that are not needed. It is safe to apply it again to its result.
func (g *Grid) Thin(points []codec.Point) []codec.Point {
	if !g.Sparse() || len(points) <= 2*minMargin {
		return points
	}
	return g.AppendNeeded(points[:0], points)
}

// AppendNeeded appends to dst the points that a sparse grid needs.
func (g *Grid) AppendNeeded(dst, points []codec.Point) []codec.Point {
	// Work in parts to keep the scratch space small. The margins at their ends cost little.
	const part = 512
	times, picked := make([]int64, 0, part), make([]int, 0, part)
	for len(points) > 0 {
		times = times[:0]
		for i := 0; i < min(len(points), part) && points[i].Code == points[0].Code; i++ {
			times = append(times, points[i].Time)
		}

		alike := points[:len(times)]
		points = points[len(times):]
		if alike[0].IsGap() {
			dst = append(dst, alike...)
			continue
		}
		for _, i := range g.Pick(picked, times) {
			dst = append(dst, alike[i])
		}
	}
	return dst
}
