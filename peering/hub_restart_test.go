package peering

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/pki"

	"google.golang.org/grpc/peer"
)

// betweenLinks runs a function once in Reconcile, after links have stopped and before others start.
type betweenLinks struct {
	noFaults
	once atomic.Pointer[func()]
}

func (b *betweenLinks) Forget(func(string) bool) {
	if f := b.once.Swap(nil); f != nil {
		(*f)()
	}
}

// TestRevokedLinkDoesNotSpeakForItsReplacement checks that a consumer keeps its mirror while the link that
// has replaced a revoked one restarts or is disabled.
func TestRevokedLinkDoesNotSpeakForItsReplacement(t *testing.T) {
	needs.Time(t)
	for name, change := range map[string]func(*LinkConfig){
		"restarted": func(c *LinkConfig) { c.Beat = time.Second },
		"disabled":  func(c *LinkConfig) { *c = off(*c) },
	} {
		t.Run(name, func(t *testing.T) {
			known, gap := pins{}, &betweenLinks{}
			hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known, func(c *HubConfig) { c.Lines = gap })
			berlin.put("/a")
			up, old := provide(berlin, hq, false), provide(berlin, hq, false)
			old.Name, old.Refused, old.Refusal = "old", true, pki.Revoked
			berlin.hub.Reconcile([]LinkConfig{old, up})
			down := consume(hq, berlin, true, berlin.address)
			hq.hub.Reconcile([]LinkConfig{down})
			waittest.Until(t, "the listing is there", hq.reads("/m/a:interval", "1s good"))

			who := pki.Peer{Node: hq.hop.Node, Protocol: pki.ProtocolConsumer, Pinned: true}
			call := peer.NewContext(context.Background(), &peer.Peer{AuthInfo: peerAuthInfo{conn: &peerConn{peer: who}}})
			consumer := hq.hub.all()[0].link
			tries := func() int {
				consumer.mu.Lock()
				defer consumer.mu.Unlock()
				return consumer.failures
			}
			neverRevoked := func() {
				for range 100 { // the links are in a map
					_, _, called := berlin.hub.caller(call)
					for _, err := range []error{called, berlin.hub.admit(who)} {
						if reason, refused := pki.RefusalOf(err); refused && reason == pki.Revoked {
							t.Errorf("the consumer is told: %v", err)
							return
						}
					}
				}
			}
			inGap := func() {
				neverRevoked()
				before := tries()
				waittest.Until(t, "the consumer has dialled", func() bool { return tries() > before+1 })
			}

			gap.once.Store(&inGap)
			change(&up)
			berlin.hub.Reconcile([]LinkConfig{old, up})
			neverRevoked()
			if contexts, _ := hq.tree.Count(); contexts == 0 || down.Mounts[0].Mirror.Revoked() {
				t.Error("the consumer has dropped its mirror")
			}

			up.Refused = false
			berlin.hub.Reconcile([]LinkConfig{old, up})
			waittest.Until(t, "the link is up again", hq.reads("/m/a:interval", "1s good"))
		})
	}
}
