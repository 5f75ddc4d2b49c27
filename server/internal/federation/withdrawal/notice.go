package withdrawal

import (
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/server/internal/federation/links"
)

// notify has the consumer of a link ask again. The caller holds granting.
func (s *Service) notify(link string, relays int) { s.cfg.Links().Hub.Notify(link, relays) }

// passOn notifies the consumers that may have got something through some mounts, whose providers may
// answer differently now. Each mount comes with the number of nodes that have passed that news on.
func (s *Service) passOn(ctx context.Context, news map[*links.Mount]int) {
	maps.DeleteFunc(news, func(_ *links.Mount, relays int) bool { return relays >= access.MaxHops })
	if len(news) == 0 {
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
		for m, count := range news {
			isBack := m.Peer().String() == link.SettingNamed(links.SettingPeer).Text()
			if !isBack && slices.ContainsFunc(g.ever, func(v view) bool { return v.MayMatchBelow(m.Path) }) {
				relays = append(relays, count)
			}
		}
		if len(relays) > 0 {
			s.notify(link.Path.Base(), slices.Min(relays)+1)
		}
	}
}
