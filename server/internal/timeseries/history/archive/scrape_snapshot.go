package archive

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
)

const (
	// snapshotLifetime outlasts the longest query.
	snapshotLifetime = 35 * time.Second
	// maxSnapshots bounds each generation of remoteSnapshots.
	maxSnapshots = 50_000
	// mirrorDelay is how long a scrape with new series is hidden from other nodes. They select series
	// in their mirrors of the tree, which must receive the new series first.
	mirrorDelay = time.Second
)

// snapshot decides which scrapes the reads of one query find: those that were fully recorded when
// this node first saw the query.
type snapshot struct {
	id     uint64
	taken  time.Time
	remote bool // another node runs the query
}

type snapshotKey struct{}

// WithSnapshot returns a context in which all reads of samples, on any node, find the same scrapes.
func WithSnapshot(ctx context.Context) context.Context {
	return context.WithValue(ctx, snapshotKey{}, &snapshot{id: rand.Uint64() | 1, taken: time.Now()})
}

// SnapshotID returns the ID by which other nodes know the snapshot in ctx, or 0 if it has none.
func SnapshotID(ctx context.Context) uint64 {
	if s, there := ctx.Value(snapshotKey{}).(*snapshot); there {
		return s.id
	}
	return 0
}

// remoteSnapshots holds the snapshots of other nodes' queries. They expire in two generations.
type remoteSnapshots struct {
	mu                sync.Mutex // guards the fields below
	current, previous map[uint64]*snapshot
	rotated           time.Time
}

// JoinSnapshot is WithSnapshot for the ID that another node has sent, unless that is 0.
func (a *Archive) JoinSnapshot(ctx context.Context, id uint64) context.Context {
	if id == 0 {
		return ctx
	}
	all := &a.snapshots
	all.mu.Lock()
	defer all.mu.Unlock()

	s := cmp.Or(all.current[id], all.previous[id], &snapshot{id: id, taken: time.Now(), remote: true})
	if time.Since(all.rotated) > snapshotLifetime || len(all.current) >= maxSnapshots {
		all.previous = all.current
		all.current = map[uint64]*snapshot{}
		all.rotated = time.Now()
	}
	all.current[id] = s
	return context.WithValue(ctx, snapshotKey{}, s)
}

func (s *snapshot) includes(sc *scrape) bool {
	since := sc.recorded
	if s.remote && sc.grew {
		since = since.Add(mirrorDelay)
	}
	return !sc.recorded.IsZero() && !since.After(s.taken)
}

// hidden returns the time from which the snapshot in ctx excludes the points of a series, and the
// time of the first scrape that it excludes. Both are 0 if nothing is hidden.
func (l *scrapeLog) hidden(ctx context.Context, address model.Address) (from, scraped int64) {
	s, isolated := ctx.Value(snapshotKey{}).(*snapshot)
	if !isolated {
		return 0, 0
	}
	l.mu.RLock()
	defer l.mu.RUnlock()

	list := l.scrapesOf(address.Path)
	first := slices.IndexFunc(list, func(sc *scrape) bool { return !s.includes(sc) })
	if first < 0 {
		return 0, 0
	}

	from = list[first].at
	for _, sc := range list[first:] {
		if at, stamped := sc.stamped[address]; stamped {
			from = min(from, at)
		}
	}
	for _, sc := range slices.Backward(list[:first]) {
		if at, ahead := sc.ahead[address]; ahead { // later scrapes add points only after it
			from = max(from, at+1)
			break
		}
	}
	return from, list[first].at
}

// visiblePoints is View.Points without the scrapes that are hidden. The view must be taken first: a
// scrape is in the log before any of its points are in a view.
func (a *Archive) visiblePoints(ctx context.Context, v *disk.View, r Range, result *Result) error {
	from, scraped := a.scrapes.hidden(ctx, v.Asked.Address)
	if from == 0 || from >= r.Until {
		return v.Points(ctx, r, result)
	}

	visible := r
	visible.Until = from
	if from < r.From {
		visible.From = from
		if err := v.Load(ctx, v.Buffered[:0], from); err != nil {
			return err
		}
	}
	if err := v.Points(ctx, visible, result); err != nil {
		return err
	}

	if from < scraped && result.Next == 0 {
		result.Points = withExpiryGap(result.Points, r, from)
	}
	return nil
}

// withExpiryGap appends the gap at which the last timestamped sample expires, because the stored
// gap may be hidden. Points are hidden from the time hidden on.
func withExpiryGap(points []Point, r Range, hidden int64) []Point {
	if len(points) == 0 || points[len(points)-1].IsGap() {
		return points
	}

	end := Point{Time: max(hidden, points[len(points)-1].Time+stampedHold), Code: GapNoData}
	switch {
	case end.Time >= r.Until:
		return points
	case end.Time < r.From: // a result has only one point before its range
		return append(points[:0], end)
	}
	return append(points, end)
}
