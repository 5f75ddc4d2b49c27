package history

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/references"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/store"
	"banyan/tree"
)

// spaceRerouted has, for each former peer that was moved below a region, the peer through which it is
// reached now. A copy is stored under the peer that sent it, so such a site has an old and a new copy.
const spaceRerouted = "history-rerouted"

func (h *History) loadRerouted(ctx context.Context) error {
	return h.cfg.Store.Records(ctx, spaceRerouted, "", func(site string, peer []byte) error {
		h.rerouted.Store(site, string(peer))
		return nil
	})
}

// SetArriving announces the sites that are moving below a region. A site may be left out of the list
// only after Reroute, or if its move is canceled.
func (h *History) SetArriving(sites []transfer.Arrival) { h.arriving.Store(&sites) }

func (h *History) arrivingSites() []transfer.Arrival {
	if sites := h.arriving.Load(); sites != nil {
		return *sites
	}
	return nil
}

// firstVia returns the site on a context's route that was once this node's peer, or "". Of several, the
// one nearest to the owner moved first.
func (h *History) firstVia(c *tree.Context) string {
	for i := len(c.Route) - 1; i > 0; i-- {
		if site := c.Route[i].Node.String(); h.isBehind(site, c.Route[0].Node.String()) {
			return site
		}
	}
	return ""
}

// Reroute records that a site is now reached through another peer, and moves its copies. It is idempotent.
func (h *History) Reroute(ctx context.Context, site, peer model.NodeID, move *references.Move) error {
	record := store.PutRecord{Space: spaceRerouted, Key: site.String(), Value: []byte(peer.String())}
	if _, err := h.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{record}}); err != nil {
		return err
	}
	h.rerouted.Store(site.String(), peer.String())
	return h.MoveCopies(ctx, site, move)
}

// answersFor reports whether a mount's provider is responsible for a copy: it has sent the copy, or has
// taken over the site that did.
func (h *History) answersFor(m *links.Mount, key archive.Key) bool {
	peer := m.Peer().String()
	return peer == key.Via || h.isBehind(key.Via, peer)
}

// isBehind reports whether a site was rerouted behind a peer, directly or through further regions.
func (h *History) isBehind(site, peer string) bool {
	var at any = site
	for range access.MaxHops {
		if at, _ = h.rerouted.Load(at); at == nil || at == peer {
			break
		}
	}
	return at == peer
}

func (h *History) reroutedBehind(peer model.NodeID) (sites []model.NodeID) {
	for key := range h.rerouted.Range {
		text, _ := key.(string)
		if site, err := model.ParseNodeID(text); err == nil && h.isBehind(text, peer.String()) {
			sites = append(sites, site)
		}
	}
	return sites
}

// beforeRerouting returns the copy that a variable had while its site was linked with this node.
func (h *History) beforeRerouting(ctx context.Context, current *source) (found []source) {
	c, _ := h.cfg.Tree.Lookup(current.key.Path)
	route := c.Route
	if c.ID != current.key.Context { // it was removed
		route = routeOf(current.key)
	}

	for _, hop := range route {
		key := current.key
		key.Via = hop.Node.String()
		if h.isBehind(key.Via, current.key.Via) && h.hasCopy(ctx, key) {
			found = append(found, source{key: key, unit: current.unit, orphan: true})
		}
	}
	return found
}

// MoveCopies moves what was copied below one path to another, where a successor continues it. A zero peer is any.
func (h *History) MoveCopies(ctx context.Context, peer model.NodeID, move *references.Move) error {
	h.copyPaths.mu.Lock()
	defer h.copyPaths.mu.Unlock()
	return h.moveSite(ctx, peer, move)
}
