package server

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// listsPeers waits until /links:announced gives these states, by link.
func (n *linkedNode) listsPeers(check bool, want map[string]string) {
	n.t.Helper()
	waittest.Eventually(n.t, func() error {
		got := map[string]string{}
		for _, row := range n.call("/links", "announced", model.Argument{Name: "check", Value: model.Bool(check)})["peers"].Table().Rows {
			got[row[0].Text()] = row[2].Text()
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
}

func (n *linkedNode) restartAt(name, address string) {
	n.stop()
	n.startAt(name, address)
}

func TestPeersFollowAnAnnouncedAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, top := makeNode(t, "hq"), makeNode(t, "berlin"), makeNode(t, "top")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	token := hq.call("/links", "invite", textArgument("name", "top"), textArgument("role", "provider"))["token"].Text()
	top.call("/links", "join", textArgument("token", token), textArgument("mount", "/hq"))
	hq.waits("/links/berlin:state", is("up good"))
	top.waits("/links/hq:state", is("up good"))

	connection, moved := hq.read("/links/berlin:address"), porttest.Reserve(t)
	hq.set("/links", "announce", model.String(moved))
	berlin.waits("/links/hq:peer_members", is(moved+" good"))
	hq.listsPeers(false, map[string]string{"berlin": "learned", "top": "learned"})
	hq.listsPeers(true, map[string]string{"berlin": "unreachable", "top": "unchecked"})
	if now := hq.read("/links/berlin:address"); now != connection {
		t.Errorf("the provider has reconnected, from %s to %s", connection, now)
	}

	// Both ends remember, and berlin sleeps through the move.
	berlin.stop()
	hq.restartAt("hq", moved)
	hq.listsPeers(false, map[string]string{"berlin": "learned", "top": "learned"})
	berlin.start("berlin")
	hq.listsPeers(true, map[string]string{"berlin": "reachable", "top": "unchecked"})
	top.waits("/links/hq:state", is("up good"))

	// The address in use outlives its announcement.
	next := porttest.Reserve(t)
	hq.set("/links", "announce", model.String(next))
	berlin.waits("/links/hq:peer_members", is(next+","+moved+" good"))
	hq.set("/links", "announce", model.String(""))
	berlin.waits("/links/hq:peer_members", is(moved+" good"))
	berlin.stop()
	berlin.start("berlin")
	berlin.waits("/links/hq:route", is(moved+" good"))
	berlin.waits("/links/hq:state", is("up good"))
}

func TestPeersThatHaveNotLearnedAreListed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, dark, strict := makeNode(t, "hq"), makeNode(t, "dark"), makeNode(t, "strict")
	for name, site := range map[string]*linkedNode{"dark": dark, "strict": strict} {
		linkUp(site, hq, name, "/sites/"+name, "view")
		hq.waits("/links/"+name+":state", is("up good"))
	}
	dark.stop()
	strict.set("/links/hq", "follow_members", model.Bool(false))
	moved := porttest.Reserve(t)
	hq.set("/links", "announce", model.String(moved))

	text := hq.call("/links", "invite", textArgument("name", "late"), textArgument("role", "consumer"), textArgument("mount", "/late"))["token"].Text()
	if token, err := pki.ParseToken(text); err != nil || !slices.Equal(token.Addresses, []string{moved, hq.LinksAddress()}) {
		t.Errorf("the invitation has %v: %v", token.Addresses, err)
	}
	hq.listsPeers(false, map[string]string{"dark": "offline", "strict": "opted-out", "late": "invited"})
	if got := strict.read("/links/hq:peer_members"); strings.Contains(got, moved) {
		t.Errorf("the site that opted out has stored %s", got)
	}

	dark.start("dark")
	strict.set("/links/hq", "addresses", model.String(hq.LinksAddress()+","+moved))
	hq.listsPeers(false, map[string]string{"dark": "learned", "strict": "learned", "late": "invited"})

	for _, bad := range []string{"hq", "http://hq", "https://admin@hq", "https://h!q", "hq:https", "hq:70000", "0.0.0.0:7443", "h!q:7443", strings.Repeat("hq:1,", 9)} {
		_, err := hq.execute(router.Request{Op: controller.OpSet, Path: controller.LinksPath, Name: "announce", Value: model.String(bad)})
		if model.KindOf(err) != model.KindInvalid {
			t.Errorf("announcing %q: %v", bad, err)
		}
	}
	hq.set("/links", "announce", model.String("https://"+hq.APIAddress()))
	hq.until("the browser's address is announced as host and port", func() bool { return slices.Equal(hq.peers.Announced(), []string{hq.APIAddress()}) })
}

// allowListProxy is a CONNECT proxy that leads only to the addresses in allowed.
func allowListProxy(t *testing.T, allowed *sync.Map) string {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, listed := allowed.Load(r.Host); !listed {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		target, err := net.Dial("tcp", r.Host)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer target.Close()
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer client.Close()

		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			_, _ = io.Copy(target, client)
			_ = target.Close()
		}()
		_, _ = io.Copy(client, target)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

func TestAnnouncedAddressGoesThroughTheProxy(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	var allowed sync.Map
	allowed.Store(hq.LinksAddress(), true)
	berlin.set("/links/hq", "proxy", model.String(allowListProxy(t, &allowed)))
	moved := porttest.Reserve(t)
	hq.set("/links", "announce", model.String(moved))
	hq.listsPeers(false, map[string]string{"berlin": "learned"})

	hq.restartAt("hq", moved)
	berlin.waits("/links/hq:detail", func(v string) bool { return strings.Contains(v, moved) && strings.Contains(v, "403") })
	denied := func(check string) bool {
		return strings.HasPrefix(check, "failed") && strings.Contains(check, "403 Forbidden")
	}
	if e := berlin.explain("hq"); !slices.ContainsFunc(e.checks, denied) {
		t.Errorf("the diagnosis leaves out the learned address: %+v", e)
	}

	allowed.Store(moved, true)
	berlin.explains("hq", true)
	berlin.waits("/links/hq:route", func(v string) bool { return strings.HasPrefix(v, moved+" through ") })
}

// A revoked link keeps dialling to tell its peer. Once the nodes are linked again, that would take the
// new link's connection.
func TestRevokedLinkLeavesItsSuccessorAlone(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	berlin.waits("/links/hq:state", is("up good"))
	var dials atomic.Int64
	old := listener(t, func(conn net.Conn) {
		dials.Add(1)
		_ = conn.Close()
	})
	berlin.set("/links/hq", "addresses", model.String(old))
	berlin.call("/links/hq", "revoke")
	hq.remove("/mounts/berlin")
	hq.remove("/links/berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")

	// Each start makes a revoked link dial at once.
	berlin.stop()
	hq.waits("/links/berlin:state", is("connecting good"))
	before := dials.Load()
	berlin.start("berlin")
	berlin.waits("/links/hq-2:state", is("up good"))
	if dials.Load() != before || berlin.read("/links/hq:state") != "revoked good" {
		t.Errorf("the revoked link is %s, and has dialled %d times", berlin.read("/links/hq:state"), dials.Load()-before)
	}
}

// A busy node may see the removal of a link and a new one with its name and peer as one change.
func TestLinkThatIsCreatedAgainInheritsNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.waits("/links/berlin:state", is("up good"))
	berlin.call("/links/hq", "revoke")
	hq.waits("/links/berlin:state", is("refused good"))
	berlin.set("/links/hq", "addresses", model.String(listener(t, func(conn net.Conn) { _ = conn.Close() })))
	berlin.peers.Links.Settle(t.Context())

	resume := hq.peers.PauseReconcile()
	defer resume()
	hq.remove("/mounts/berlin")
	hq.remove("/links/berlin")
	invitation := hq.call("/links", "invite", textArgument("name", "berlin"), textArgument("role", "consumer"), textArgument("mount", "/sites/berlin"))

	// Berlin gives up before it has the answer, so the new link never gets a connection.
	ctx, giveUp := context.WithCancel(t.Context())
	var joining sync.WaitGroup
	joining.Go(func() { _, _ = berlin.peers.Join(ctx, []model.Argument{{Name: "token", Value: invitation["token"]}}) })
	hq.waits("/links/berlin:peer_name", is("berlin good"))
	giveUp()
	joining.Wait()

	resume()
	hq.peers.Links.Settle(t.Context())
	if got := hq.read("/links/berlin:state"); got != "connecting good" {
		t.Errorf("the new link is %s: %s", got, hq.read("/links/berlin:detail"))
	}
}
