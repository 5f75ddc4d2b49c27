package index

import (
	"maps"
	"time"

	"banyan/model"
)

// catchUp is how long after an outage the records of its site may still be arriving.
const catchUp = model.Time(2 * time.Minute)

// gap is a time in which this node could not see a subtree.
type gap struct {
	since model.Time // when its data was last confirmed
	ended model.Time // zero while it lasts
}

// noteGaps follows the tree's staleness markers. mu is held.
func (x *Index) noteGaps(now model.Time) {
	overlays, generation, _, _ := x.Tree.OverlaysSince(x.basis.overlays)
	if generation != x.basis.overlays {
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
	maps.DeleteFunc(x.gaps, func(_ model.Path, g gap) bool { return g.ended != 0 && now-g.ended > catchUp })
}

// reportUnseen tells the subscribers of an alert that was raised, cleared and closed in a gap. known
// is the record that was at its path before, or nil. Any other closed record that is new here is
// from before this node could see its site.
func (x *Index) reportUnseen(known, s *stored, now model.Time) {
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
