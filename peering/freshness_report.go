package peering

import (
	"slices"
	"time"

	"banyan/follow"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// freshnessReporter tells a consumer how fresh the hops behind this node are. It reports at most
// once per heartbeat, only on a significant change, and only hops of which the view shows
// something.
type freshnessReporter struct {
	told  []HopFreshness // last report; paths are relative to the export
	at    model.Time     // time of that report, by this node's clock
	shown map[shownAt]showing
}

// shownAt identifies a hop at a path.
type shownAt struct {
	path model.Path
	hop  tree.Ends
}

// showing caches whether the view shows anything at a path that came over a hop.
type showing struct {
	shows bool
	until model.Time
}

// visibilityTTL is the lifetime of that cache, and so the longest delay before a newly visible hop
// is reported.
const visibilityTTL = 10 * time.Second

// next returns the frame to send, or nil.
func (f *freshnessReporter) next(all []HopFreshness, view *follow.View, beat time.Duration, now, clock model.Time) *linkv1.Freshness {
	hops := f.visible(all, view, now)
	passed := clock - f.at
	if slices.EqualFunc(hops, f.told, func(h, told HopFreshness) bool { return h.like(&told, passed, beat) }) {
		return nil
	}
	f.told, f.at = hops, clock
	wire := &linkv1.Freshness{Clock: int64(clock)}
	for i := range hops {
		wire.Hops = append(wire.Hops, hopFrame(&hops[i], hops[i].Path))
	}
	return wire
}

// visible returns the hops of which the view shows something, with paths relative to the view.
func (f *freshnessReporter) visible(all []HopFreshness, view *follow.View, now model.Time) (hops []HopFreshness) {
	shown := make(map[shownAt]showing, len(all))
	for _, h := range all {
		at, below := h.Path, model.Root
		if inside, is := view.Root.Below(h.Path); is {
			below = inside
		} else if h.Path.Contains(view.Root) {
			at = view.Root
		} else {
			continue
		}
		key := shownAt{at, tree.Ends{h.To.Node, h.From.Node}}
		s, known := shown[key]
		if !known {
			if s, known = f.shown[key]; !known || now >= s.until {
				_, over := view.MayShow(at, key.hop)
				s = showing{over, now + model.Time(visibilityTTL)}
			}
			shown[key] = s
		}
		if s.shows && len(hops) < maxReportedHops {
			h.Path = below
			hops = append(hops, h)
		}
	}
	f.shown = shown
	return hops
}

// like reports whether the hop is, within tolerances, what a report sent passed ago implies.
func (h *HopFreshness) like(told *HopFreshness, passed model.Time, beat time.Duration) bool {
	expected := told.AsOf
	if told.moves() {
		expected += passed
	}
	if h.Upgraded != told.Upgraded {
		return false
	}
	sameHop := h.Path == told.Path && h.From == told.From && h.To == told.To
	sameState := h.State == told.State && h.Since == told.Since && h.Interval == told.Interval
	if !sameHop || !sameState {
		return false
	}
	onSchedule := time.Duration(h.AsOf-expected).Abs() <= 2*beat
	similarLag := (h.Lag - told.Lag).Abs() <= max(50*time.Millisecond, told.Lag/2)
	similarSkew := (h.Skew - told.Skew).Abs() <= time.Second
	if !onSchedule || !similarLag || !similarSkew {
		return false
	}
	return slices.EqualFunc(h.Lanes, told.Lanes, func(a, b LaneLag) bool {
		return a.Kind == b.Kind && (a.Behind-b.Behind).Abs() <= max(time.Second, b.Behind/4)
	})
}
