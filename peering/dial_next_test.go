package peering

import (
	"context"
	"testing"

	"banyan/internal/testing/waittest"
	"banyan/pki"
)

// A refusal after the handshake makes a link move on to its next address.
func TestRefusedLinkTriesNextAddress(t *testing.T) {
	t.Parallel()
	known := pins{}
	hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known)
	first, second := newProxy(t, berlin.address).address(), berlin.address
	hq.hub.cfg.Meet = func(_ context.Context, m Meeting) error {
		if m.Address == first {
			return pki.Refuse(pki.Cloned, "clone")
		}
		return nil
	}
	berlin.put("/a")
	berlin.publish("/a", 1, "one", 1)
	berlin.hub.Reconcile([]LinkConfig{provide(berlin, hq, false)})
	hq.hub.Reconcile([]LinkConfig{consume(hq, berlin, true, first, second)})
	waittest.Until(t, "the value comes over the second address", hq.reads("/m/a:load", "1 good"))
}
