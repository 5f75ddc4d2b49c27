package runas

import (
	"bytes"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Encode returns a principal in the form that Parse reads, for work that goes on after its request.
func Encode(t controller.View, d *access.Decider, who access.Principal) string {
	return storedOf(signed(t, d, who)).encode()
}

// Identify returns the principals in a provider's tickets, encoded, by their opaque names.
func (r *Remote) Identify(held []*linkv1.Restriction, by Provider) map[string]string {
	authors := map[string]string{}
	for _, restriction := range held[:min(len(held), MaxPerLink)] {
		if plain, err := r.cfg.Sealer.Open(restriction.GetTicket(), model.ContextID{}, by.purpose()); err == nil {
			identity, _, _ := bytes.Cut(plain, []byte("\n"))
			if a, err := Parse(string(identity)); err == nil {
				authors[r.nameOf(a.Principal)] = string(identity)
			}
		}
	}
	return authors
}

// SavedOver returns the definitions below a path that were saved over the link between two nodes. They
// stop when the provider removes that link.
func SavedOver(t controller.View, below model.Path, consumer, provider model.NodeID) (found []tree.Context) {
	t.Walk(below, nil, func(c *tree.Context) bool {
		if !Has(c.Schema) {
			return true
		}
		a, err := Parse(c.SettingNamed(SettingPrincipal).Text())
		if err != nil {
			return true
		}

		route := append(slices.Clip(a.Principal.Chain.Hops), access.Hop{ID: c.ID.Node})
		if i := slices.IndexFunc(route, func(hop access.Hop) bool { return hop.ID == provider }); i > 0 && route[i-1].ID == consumer {
			found = append(found, *c)
		}
		return true
	})
	return found
}
