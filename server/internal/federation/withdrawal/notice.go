package withdrawal

import (
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/server/internal/federation/links"
)

// notify tells the consumer of a link to ask again. The caller holds granting.
func (s *Service) notify(link string, relays int) { s.cfg.Links().Hub.Notify(link, relays) }

// propagate notifies the consumers that may have received data through the changed mounts, whose
// providers may answer differently now. changed has, for each mount, the number of nodes that have
// relayed the notice so far.
func (s *Service) propagate(ctx context.Context, changed map[*links.Mount]int) {
	maps.DeleteFunc(changed, func(_ *links.Mount, relays int) bool { return relays >= access.MaxHops })
	if len(changed) == 0 {
		return
	}

	s.granting.Lock()
	defer s.granting.Unlock()
	for _, link := range providerLinks(s.cfg.Tree) {
		g, err := s.grantsOf(ctx, &link, anyExport)
		if err != nil {
			continue // the consumer's daily round makes up for it
		}

		var relays []int
		for m, count := range changed {
			isBack := m.Peer().String() == link.SettingNamed(links.SettingPeer).Text()
			if !isBack && slices.ContainsFunc(g.versions, func(v view) bool { return v.MayMatchBelow(m.Path) }) {
				relays = append(relays, count)
			}
		}
		if len(relays) > 0 {
			s.notify(link.Path.Base(), slices.Min(relays)+1)
		}
	}
}
