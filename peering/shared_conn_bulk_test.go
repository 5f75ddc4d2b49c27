package peering

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/waittest"

	"github.com/hashicorp/go-hclog"
)

// A bulk connection that cannot be opened is retried with exponential backoff, like the main
// connection.
func TestBulkIsNotDialledAllTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dialled := 0
		hub := NewHub(HubConfig{Logger: hclog.NewNullLogger(), Reconnect: 10 * time.Second, Dial: DialEach(func(context.Context, string) (net.Conn, error) {
			dialled++
			return nil, errors.New("nobody is there")
		})})
		defer hub.server.Stop()
		l := newLink(hub, LinkConfig{Name: "down", Dials: true, Addresses: []string{"berlin:1"}})
		l.feeds = []*feed{{link: l, session: &consumerSession{bulkRequested: true}}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		(&bulkConns{shared: &sharedConn{link: l, ctx: ctx, cancel: cancel}}).open(nil)
		if dialled < 8 || dialled > 20 {
			t.Errorf("within a minute it was dialled %d times", dialled)
		}
	})
}

// A listing that is too large for its mount is reported as such, not as a broken connection.
func TestListingWithoutRoom(t *testing.T) {
	known := pins{}
	hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known)
	for i := range 3000 { // more than one chunk: it takes the bulk connection
		berlin.put(fmt.Sprintf("/d%04d", i))
	}
	down := consume(hq, berlin, true, berlin.address)
	down.Mounts[0].Mirror.Bound(2 << 20)
	hq.hub.Reconcile([]LinkConfig{down})
	berlin.hub.Reconcile([]LinkConfig{provide(berlin, hq, false)})
	waittest.Until(t, "the mount says that it has no room", func() bool {
		return strings.Contains(hq.feed("down", "down").Detail, "exceeds this mount's memory limit")
	})
	if f := hq.feed("down", "down"); strings.Contains(f.Detail, "broke") {
		t.Errorf("it says: %s", f.Detail)
	}
}
