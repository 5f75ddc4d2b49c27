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

// awaitsMove reports whether a context is at the new path of a site whose move is not complete. A
// destination gets it from the old path until then. A copy takes both, since it stores each by its peer.
func (f *Job) awaitsMove(c *tree.Context) bool {
	if _, isCopy := f.sink.(*copier); isCopy {
		return false
	}
	return slices.ContainsFunc(f.arriving, func(a Arrival) bool {
		return a.At.Contains(c.Path) && slices.ContainsFunc(c.Route, func(hop tree.Hop) bool { return hop.Node == a.Site })
	})
}

// positionKey returns the key under which the positions of a series are stored. It names the peer that
// first sent the series, so that they continue after its site has moved below a region.
func (c *followedContext) positionKey(key seriesKey) seriesKey {
	key.Via = cmp.Or(c.firstVia, key.Via)
	return key
}

// identity is that of the series among the positions.
func (s *followed) identity() archive.Identity { return s.context.positionKey(s.key()).Identity() }

// markName names the last revision of a source that the sink has.
func (src *source) markName() string { return src.owner.Node.String() + src.point.Path.String() }

// peerMarkName names the same revision by the peer that first sent the source, which no move changes.
func (src *source) peerMarkName() string {
	c := src.contexts[0]
	return src.owner.Node.String() + " via " + c.positionKey(c.base).Via
}

// lastRevision returns 0 if the sink has none of a source.
func (f *Job) lastRevision(src *source) int64 {
	if src.contexts[0].firstVia != "" {
		return cmp.Or(f.positions.mark(src.markName()), f.positions.mark(src.peerMarkName()))
	}
	return f.positions.mark(src.markName())
}
