package peering

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
	"banyan/tree/subscription"
)

// freshnessReporter tells a consumer how fresh the hops behind this node are. It reports at most
// once per heartbeat, only on a significant change, and only hops of which the view shows
// something.
type freshnessReporter struct {
	reported   []HopFreshness // last report; paths are relative to the export
	reportedAt model.Time     // time of that report, by this node's clock
	shown      map[hopKey]visibility
}

// hopKey identifies a hop at a path.
type hopKey struct {
	path model.Path
	hop  tree.Ends
}

// visibility caches whether the view shows anything at a path that came over a hop.
type visibility struct {
	shows bool
	until model.Time
}

// visibilityTTL is the lifetime of that cache, and so the longest delay before a newly visible hop
// is reported.
const visibilityTTL = 10 * time.Second

// next returns the frame to send, or nil.
func (f *freshnessReporter) next(all []HopFreshness, view *subscription.View, beat time.Duration, now, clock model.Time) *linkv1.Freshness {
	hops := f.visible(all, view, now)
	elapsed := clock - f.reportedAt
	if slices.EqualFunc(hops, f.reported, func(h, reported HopFreshness) bool { return h.matchesReport(&reported, elapsed, beat) }) {
		return nil
	}

	// The consumer lets the time of a hop that is up advance until the next report, and must never be
	// ahead of this node. The margin lets that hold between two heartbeats without a report.
	for i := range hops {
		if h := &hops[i]; h.advances() && h.AsOf != 0 {
			h.AsOf = min(h.AsOf-model.Time(beat/2), clock-model.Time(3*beat/2))
		}
	}
	f.reported, f.reportedAt = hops, clock
	wire := &linkv1.Freshness{Clock: int64(clock)}
	for i := range hops {
		wire.Hops = append(wire.Hops, hopFrame(&hops[i], hops[i].Path))
	}
	return wire
}

// visible returns the hops of which the view shows something, with paths relative to the view.
func (f *freshnessReporter) visible(all []HopFreshness, view *subscription.View, now model.Time) (hops []HopFreshness) {
	shown := make(map[hopKey]visibility, len(all))
	for _, h := range all {
		at, below := h.Path, model.Root
		if inside, is := view.Root.Below(h.Path); is {
			below = inside
		} else if h.Path.Contains(view.Root) {
			at = view.Root
		} else {
			continue
		}
		key := hopKey{at, tree.Ends{h.To.Node, h.From.Node}}
		s, known := shown[key]
		if !known {
			if s, known = f.shown[key]; !known || now >= s.until {
				_, shows := view.MayShow(at, key.hop)
				s = visibility{shows, now + model.Time(visibilityTTL)}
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

// matchesReport reports whether the hop is, within tolerances, what an earlier report implies after
// the elapsed time.
func (h *HopFreshness) matchesReport(reported *HopFreshness, elapsed model.Time, beat time.Duration) bool {
	expected := reported.AsOf
	if reported.advances() {
		expected += elapsed
	}
	sameHop := h.Path == reported.Path && h.From == reported.From && h.To == reported.To
	sameState := h.State == reported.State && h.Since == reported.Since && h.Interval == reported.Interval
	if !sameHop || !sameState {
		return false
	}
	onSchedule := h.AsOf >= expected && time.Duration(h.AsOf-expected) <= 3*beat
	similarLag := (h.Lag - reported.Lag).Abs() <= max(50*time.Millisecond, reported.Lag/2)
	similarSkew := (h.Skew - reported.Skew).Abs() <= time.Second
	if !onSchedule || !similarLag || !similarSkew {
		return false
	}
	return slices.EqualFunc(h.Lanes, reported.Lanes, func(a, b LaneLag) bool {
		return a.Kind == b.Kind && (a.Behind-b.Behind).Abs() <= max(time.Second, b.Behind/4)
	})
}
