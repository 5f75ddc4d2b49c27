package peering

import (
	"sync"

	"banyan/tree/subscription"
)

// Wish holds the update rates that a consumer requests for its view.
type Wish struct {
	View  *subscription.View
	Rules []subscription.InterestRule // patterns are relative to the view's root
}

// rateRequests holds the Wish of each session that this node serves.
type rateRequests struct {
	mu  sync.Mutex // guards all
	all map[*providerSession]Wish
}

// Wishes returns the update rates that this node's consumers currently request.
func (h *Hub) Wishes() []Wish {
	h.rates.mu.Lock()
	defer h.rates.mu.Unlock()
	list := make([]Wish, 0, len(h.rates.all))
	for _, w := range h.rates.all {
		list = append(list, w)
	}
	return list
}

// recordRates records the update rates of a session's consumer, if they have changed.
func (s *providerSession) recordRates(machine *Provider) {
	rules, changed := machine.Wanted()
	if !changed {
		return
	}
	h := s.link.hub
	h.rates.mu.Lock()
	if h.rates.all == nil {
		h.rates.all = make(map[*providerSession]Wish)
	}
	h.rates.all[s] = Wish{machine.cfg.View, rules}
	h.rates.mu.Unlock()
	h.ratesChanged()
}

// clearRates removes the session's requested update rates.
func (s *providerSession) clearRates() {
	h := s.link.hub
	h.rates.mu.Lock()
	delete(h.rates.all, s)
	h.rates.mu.Unlock()
	h.ratesChanged()
}

func (h *Hub) ratesChanged() {
	if h.cfg.Wished != nil {
		h.cfg.Wished()
	}
}
