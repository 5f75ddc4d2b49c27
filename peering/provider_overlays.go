package peering

import (
	"banyan/proto/linkv1"
	"banyan/tree"
	"banyan/tree/subscription"
)

// nextOverlays returns a frame with all staleness markers, if they have changed.
func (p *Provider) nextOverlays() (Out, bool) {
	stale, changes, samples, changed := p.follower.Overlays()
	if !changed {
		return Out{}, false
	}
	// The consumer must reach a marker limit that this follower has already passed, before it gets
	// any later samples.
	at := p.follower.SamplesThrough()
	numbers, passed, err := p.cfg.Marks.numberLimits(stale, p.through, at, p.highestMark)
	if err != nil {
		p.failed = err
		return Out{}, false
	}
	for i := range stale {
		if stale[i].Before <= at {
			p.pendingMarkAt = max(p.pendingMarkAt, stale[i].Before)
		}
		stale[i].Before = numbers[i]
	}
	p.pendingMark = max(p.pendingMark, passed)
	p.announcedHead = samples
	p.announcedMark = p.cfg.Marks.numberHead(samples)
	// Hidden changes must not advance the announced head: the consumer would never reach it.
	return Out{Frame: p.overlaysFrame(stale, min(changes, p.cfg.View.Head()), p.announcedMark)}, true
}

// overlaysFrame encodes the staleness markers. A hop that contributes nothing visible is described
// only as being behind this node.
func (p *Provider) overlaysFrame(stale []subscription.Stale, changes, samples uint64) *linkv1.ProviderFrame {
	o := &linkv1.Overlays{Changes: changes, Samples: samples}
	for _, s := range stale {
		if s.Hop == "" {
			s.Hop, s.Nodes = "behind "+p.cfg.Name, tree.Ends{1: p.cfg.Node}
		}
		o.Stale = append(o.Stale, &linkv1.Stale{Path: s.Path.String(), Since: int64(s.Since), Hop: s.Hop, Before: s.Before, Nodes: writeEnds(s.Nodes)})
	}
	return &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Overlays{Overlays: o}}
}
