package server

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/federation/enrolment"
	"banyan/store/backup"
)

// In these tests, the only way to a node is an ingress that ends TLS.

func hostPortOf(ingress string) string { return strings.TrimPrefix(ingress, "https://") }

// linksThrough waits until the node's link to hq is a WebSocket through an ingress.
func (n *linkedNode) linksThrough(ingress string) {
	n.t.Helper()
	n.waits("/links/hq:state", is("up good"))
	n.waits("/links/hq:route", is(hostPortOf(ingress)+" good"))
	n.waits("/links/hq:transport", is("websocket good"))
}

func TestExpiredNodeJoinsAgainOverWebSocket(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	berlin.stop()
	hq.stop()

	// hq comes back at another port, and with a root that outlasts berlin's.
	var off atomic.Int64
	off.Store(int64(pki.RootLifetime * 3 / 4))
	hq = clocked(t, hq.dir, "hq", &off)
	hq.call("/system", "rotate_root")
	off.Store(int64(pki.RootLifetime + 24*time.Hour))
	if err := hq.peers.Renewed(); err != nil {
		t.Fatal(err)
	}
	ingress := ingressTo(t, hq, "")

	berlin = clocked(t, berlin.dir, "berlin", &off)
	berlin.set("/links/hq", "addresses", model.String(ingress))
	berlin.waits("/links/hq:detail", func(detail string) bool { return strings.Contains(detail, "banyan invite --again LINK") })

	token := hq.call("/links/berlin", "invite_again", textArgument("addresses", ingress))["token"].Text()
	berlin.call("/links", "join", textArgument("token", token))
	berlin.linksThrough(ingress)
	hq.waits("/sites/berlin/system:name", is("berlin good"))
}

func TestLostSiteIsRecoveredOverWebSocket(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, key := gateway(t, 1)
	keeps(hq, berlin)
	berlin.stop()
	hq.restartAt("hq", porttest.Reserve(t)) // the address in the backup leads nowhere
	ingress := ingressTo(t, hq, "")

	text := hq.call("/links/berlin", "recover", textArgument("addresses", ingress))["token"].Text()
	token, err := pki.ParseToken(text)
	if err != nil {
		t.Fatal(err)
	}
	file, err := enrolment.FetchBackup(t.Context(), enrolment.Fetch{Token: text, Key: key, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	berlin.dir = filepath.Join(t.TempDir(), "berlin")
	_, err = backup.Restore(t.Context(), file, backup.Restoring{
		Dir: berlin.dir, Key: key, Holder: token.Node.String(), HolderAddresses: token.Addresses,
		Now: func() model.Time { return model.TimeOf(time.Now()) },
	})
	if err != nil {
		t.Fatal(err)
	}

	berlin.start("berlin")
	berlin.linksThrough(ingress)
	hq.waits("/sites/berlin/devices/d0:all_bool", is("true good"))

	// Its next backup goes over the link's second connection.
	berlin.set("/devices/d0", "seed", model.Int64(4711))
	keeps(hq, berlin)
}

func TestAnnouncedAddressIsAWebSocket(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	ingress := ingressTo(t, hq, "")

	hq.set("/links", "announce", model.String(ingress))
	hq.listsPeers(true, map[string]string{"berlin": "reachable"})

	berlin.stop()
	hq.restartAt("hq", porttest.Reserve(t))
	berlin.start("berlin")
	berlin.linksThrough(ingress)
	hq.listsPeers(true, map[string]string{"berlin": "reachable"})
}

// onlyTo is a firewall that lets a node dial one address.
func onlyTo(allowed string) func(*config.Config) {
	return func(cfg *config.Config) {
		cfg.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			if address != allowed {
				return nil, errors.New("the firewall denies " + address)
			}
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}
	}
}

func TestTenantProbeLinksOverWebSocket(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		ingress := ingressTo(t, c.worker, "")
		addProbe := func(of tenant, arguments ...string) {
			t.Helper()
			probe := startCloudNode(t, "plant", onlyTo(hostPortOf(ingress)))
			c.ok(of.token, "create "+of.home+"/probes/plant tenant-probe")
			c.joinProbe(probe, of, c.ok(of.token, "call "+of.home+"/probes/plant:invite", arguments...)["token"])
		}

		addProbe(c.addTenant("acme"), "addresses="+ingress)
		c.worker.until("/links/acme.plant:transport", "websocket")

		// The console gives no address, so there the worker has to announce it.
		c.worker.ok(c.worker.token, "set /links:announce", ingress)
		addProbe(c.addTenant("globex"))
		c.worker.until("/links/globex.plant:transport", "websocket")
	})
}
