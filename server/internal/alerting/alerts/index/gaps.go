package index

import (
	"maps"
	"time"

	"banyan/model"
)

// catchUpTime is how long after an outage the records of its site may still be arriving.
const catchUpTime = model.Time(2 * time.Minute)

// gap is a period in which a mounted subtree was unreachable.
type gap struct {
	since model.Time // when its data was last confirmed
	ended model.Time // zero while it lasts
}

// noteGaps follows the tree's staleness markers. mu is held.
func (x *Index) noteGaps(now model.Time) {
	overlays, generation, _, _ := x.Tree.OverlaysSince(x.inputs.overlays)
	if generation != x.inputs.overlays {
		stale := map[model.Path]model.Time{}
		for _, o := range overlays {
			if o.Before == 0 {
				stale[o.Path] = o.Since
			}
		}

		for path, g := range x.gaps {
			if _, lasts := stale[path]; !lasts && g.ended == 0 {
				x.gaps[path] = gap{g.since, now}
			}
		}
		for path, since := range stale {
			if g, known := x.gaps[path]; known && g.ended == 0 {
				since = min(since, g.since)
			}
			x.gaps[path] = gap{since: since}
		}
	}
	maps.DeleteFunc(x.gaps, func(_ model.Path, g gap) bool { return g.ended != 0 && now-g.ended > catchUpTime })
}

// reportUnseen notifies the subscribers of an alert that was raised, cleared and closed during a
// gap. known is the previous record at its path, or nil. Other newly seen closed records are
// ignored: they date from before this node could see their site.
func (x *Index) reportUnseen(known, s *alertEntry, now model.Time) {
	unseen := s != nil && (known == nil || known.ID != s.ID)
	clearedAndClosed := unseen && !s.Open() && !s.Active
	if !clearedAndClosed || !x.inGap(s.context, s.Since) {
		return
	}

	change := Change{After: x.derive(s, now), Closed: true, Unseen: true}
	for subscriber := range x.subscribers {
		subscriber.add(s.id, change)
	}
}

// inGap reports whether an alert was raised in a gap that lasts, or has just ended.
func (x *Index) inGap(context model.Path, raised model.Time) bool {
	for path := context; !path.IsRoot() && len(x.gaps) > 0; path = path.Parent() {
		if g, there := x.gaps[path]; there && raised >= g.since {
			return true
		}
	}
	return false
}
