package transfer

import (
	"cmp"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// Arrival is a site that is moving below a region, and so may be mounted twice.
type Arrival struct {
	Site model.NodeID
	At   model.Path // its new path
}

// awaitsMove reports whether a context is at the new path of a site whose move is not complete.
// Until then, a destination gets the context from the old path. A copy reads both paths, because it
// stores series by peer.
func (f *Job) awaitsMove(c *tree.Context) bool {
	if _, isCopy := f.sink.(*copier); isCopy {
		return false
	}
	return slices.ContainsFunc(f.arriving, func(a Arrival) bool {
		return a.At.Contains(c.Path) && slices.ContainsFunc(c.Route, func(hop tree.Hop) bool { return hop.Node == a.Site })
	})
}

// positionKey returns the key under which the positions of a series are stored. The key names the
// peer that first sent the series, so it stays the same when the site moves below a region.
func (c *trackedContext) positionKey(key seriesKey) seriesKey {
	key.Via = cmp.Or(c.firstVia, key.Via)
	return key
}

// identity returns the identity under which the cursor of the series is stored.
func (s *trackedSeries) identity() archive.Identity { return s.context.positionKey(s.key()).Identity() }

// markName returns the name of the mark for the last revision of a source that the sink has.
func (src *source) markName() string { return src.owner.Node.String() + src.point.Path.String() }

// peerMarkName returns a second name for that mark. It is based on the peer that first sent the
// source, so it stays the same when the site moves.
func (src *source) peerMarkName() string {
	c := src.contexts[0]
	return src.owner.Node.String() + " via " + c.positionKey(c.base).Via
}

// lastRevision returns the number of the last revision of a source that the sink has, or 0.
func (f *Job) lastRevision(src *source) int64 {
	if src.contexts[0].firstVia != "" {
		return cmp.Or(f.positions.mark(src.markName()), f.positions.mark(src.peerMarkName()))
	}
	return f.positions.mark(src.markName())
}
