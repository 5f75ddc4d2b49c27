package peering

import (
	"banyan/internal/fault"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree/subscription"
)

// chunkEntries limits how many contexts are examined for one delta.
const chunkEntries = 512

// deltaEntries returns how many contexts the next delta may have. The backlog limit does not apply to
// a listing, because a listing that needs several deltas opens the bulk connection.
func (p *Provider) deltaEntries() int {
	if limit := p.backlog.perFrame() / contextWork; limit > 0 && !p.listing {
		return min(limit, chunkEntries)
	}
	return chunkEntries
}

// shownChanges returns the next changes that are visible to the consumer. Hidden changes produce no
// frame, but the end of the initial listing is always sent, even if it is empty.
func (p *Provider) shownChanges() (subscription.Changes, bool) {
	for {
		changes, ok := p.follower.Changes(p.deltaEntries())
		p.resetSchemas = p.resetSchemas || changes.Anew
		switch {
		case p.follower.Lost():
			p.failed = model.Errorf(model.KindUnavailable, "too many contexts were removed at once; resynchronising")
			return changes, false
		case !ok && p.listing:
			at := max(1, p.follower.ShownThrough())
			return subscription.Changes{Through: at, Head: at}, true
		case !ok:
			return changes, false
		case len(changes.Entries)+len(changes.Gone) > 0, p.listing && changes.Through >= changes.Head:
			if changes.Through >= changes.Head || !p.listing {
				changes.Through = max(1, changes.Last)
				changes.Head = changes.Through
			}
			return changes, true
		}
	}
}

// nextDelta returns the next frame of changes. A schema is sent before the contexts that use it.
func (p *Provider) nextDelta(now model.Time) (Out, bool) {
	if len(p.pending.Entries) == 0 && len(p.pending.Gone) == 0 && p.pending.Through == 0 {
		if !p.bulk && p.follower.Acknowledged() < p.bulkThrough {
			return Out{}, false // must not overtake data in flight on the bulk stream
		}
		changes, ok := p.shownChanges()
		if !ok {
			return Out{}, false
		}
		p.pending = changes
		if p.listing && changes.Through < changes.Head && p.bulkRequestedAt == 0 {
			p.bulk, p.bulkRequestedAt = true, now
			p.queue = append(p.queue, &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_WantBulk{WantBulk: &linkv1.WantBulk{}}})
			return p.next(now)
		}
		if out, ok := p.nextOverlays(); ok {
			return out, true // a context has become visible below a stale path
		}
	}
	sent := p.schemas[0]
	if p.bulk {
		sent = p.schemas[1]
	}
	b := newDeltaBuilder()
	b.delta.Head = p.pending.Head
	for len(p.pending.Gone) > 0 && b.bytes < maxChunkBytes {
		if !fault.Planted(fault.RemovalLost) {
			b.remove(&p.pending.Gone[0])
		}
		p.pending.Gone = p.pending.Gone[1:]
	}
	for len(p.pending.Entries) > 0 && b.bytes < maxChunkBytes {
		e := &p.pending.Entries[0]
		if !sent[e.Schema.Hash] {
			if len(b.delta.Definitions)+len(b.delta.Removals) > 0 {
				return Out{Frame: deltaFrame(b), Bulk: p.bulk}, true
			}
			sent[e.Schema.Hash] = true
			body := &linkv1.SchemaBody{Hash: e.Schema.Hash[:], Body: []byte(e.Schema.Raw)}
			return Out{Frame: &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Schema{Schema: body}}, Bulk: p.bulk}, true
		}
		b.define(e)
		p.pending.Entries = p.pending.Entries[1:]
	}
	out := Out{Frame: deltaFrame(b), Bulk: p.bulk}
	if len(p.pending.Entries) == 0 && len(p.pending.Gone) == 0 {
		b.delta.Through = p.pending.Through
		if p.resetSchemas {
			p.resetSchemas, b.delta.Anew = false, true
			p.differences.paused = true
			clear(p.schemas[0])
			clear(p.schemas[1])
		}
		if p.bulk {
			p.bulkThrough = p.pending.Through
		}
		if p.pending.Through >= p.pending.Head {
			p.listing, p.bulk = false, false
		}
		p.pending = subscription.Changes{}
	}
	return out, true
}

func deltaFrame(b *deltaBuilder) *linkv1.ProviderFrame {
	return &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Delta{Delta: b.delta}}
}
