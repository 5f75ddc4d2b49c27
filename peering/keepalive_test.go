package peering

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

func TestWhenAStaleConnectionIsDead(t *testing.T) {
	const now = model.Time(time.Hour)
	for _, c := range []struct {
		silent, stale, roundTrip time.Duration
		dead                     bool
	}{
		{4 * time.Second, 0, 0, true},
		{7 * time.Second, 0, time.Second, false},
		{14 * time.Second, 0, time.Minute, true},
		{3 * time.Second, 59 * time.Second, 0, false},
		{0, time.Minute, 0, true},
	} {
		var k keepalive
		k.read.Store(int64(now) - int64(c.silent))
		if dead := k.dead(now, now-model.Time(c.stale), 2*time.Second, c.roundTrip); dead != c.dead {
			t.Errorf("silent for %s and stale for %s: dead is %v", c.silent, c.stale, dead)
		}
	}
}

// slowKeeper holds up the session that applies a change, as a busy tree does.
type slowKeeper struct {
	noKeeper
	sync.Mutex
}

func (k *slowKeeper) Keep([]Gone, []Row, Place) {
	k.Lock()
	defer k.Unlock()
}

// A relay cannot apply its site's changes for several heartbeats.
func TestHeavyBusyNodeKeepsItsLinks(t *testing.T) {
	needs.Time(t)
	const beat = 2 * time.Second
	known, keeper := pins{}, &slowKeeper{}
	hq, region, site := newLinkedBeating(t, "hq", known, beat), newLinkedBeating(t, "region", known, beat), newLinkedBeating(t, "site", known, beat)
	site.put("/a")
	site.publish("/a", 1, "one", 1)
	down := consume(region, site, false)
	down.Mounts[0].Mirror.cfg.Keeper = keeper
	hq.hub.Reconcile([]LinkConfig{consume(hq, region, false)})
	region.hub.Reconcile([]LinkConfig{down, provide(region, hq, true, hq.address)})
	site.hub.Reconcile([]LinkConfig{provide(site, region, true, region.address)})
	waittest.Until(t, "the value is at hq", hq.reads("/m/m/a:load", "1 good"))
	waittest.Until(t, "the site's link is up", site.in("up", StateUp))
	failures := site.hub.Traffic().Failures

	keeper.Lock()
	release := sync.OnceFunc(keeper.Unlock)
	defer release()
	site.put("/b")
	waittest.Until(t, "the site misses its echoes", site.in("up", StateStale))
	site.publish("/a", 2, "two", 2)
	time.Sleep(2 * beat)
	if got := readingOf(hq.node, "/m/m/a:load"); got != "1 uncertain/stale" {
		t.Errorf("while the region is behind, hq shows %s", got)
	}
	release()

	waittest.Until(t, "the new value is at hq", hq.reads("/m/m/a:load", "2 good"))
	waittest.Until(t, "the site's link is up again", site.in("up", StateUp))
	if lost := site.hub.Traffic().Failures - failures + hq.hub.Traffic().Failures; lost != 0 {
		t.Errorf("%d connections were lost", lost)
	}
}

func TestBulkConnectionWaitsForAQueuedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := NewHub(HubConfig{Logger: hclog.NewNullLogger()})
		defer hub.server.Stop()
		l, machine := newLink(hub, LinkConfig{Name: "down"}), &Consumer{heartbeats: newHeartbeats(time.Second)}
		l.feeds = []*feed{{link: l, session: &consumerSession{machine: machine}}}

		for _, c := range []struct {
			what            string
			frames          uint64
			echoes, overdue bool
		}{
			{"working through a backlog", 1, false, false},
			{"abandoned", 0, false, true},
			{"up to date", 1, true, true},
		} {
			request, overdue := (&sharedConn{link: l}).awaitRequest(), false
			for range 3 {
				time.Sleep(time.Second)
				machine.bytes += c.frames
				if c.echoes {
					machine.heartbeats.echoed = hub.now()
				}
				overdue = request.overdue()
			}
			if overdue != c.overdue {
				t.Errorf("a session that is %s: overdue is %v", c.what, overdue)
			}
		}
	})
}

// The consumer saves a mount's last values when this flag is set.
func TestFeedIsStaleOnceItsConnectionCloses(t *testing.T) {
	known := pins{}
	hq, site := newLinkedBeating(t, "hq", known, time.Minute), newLinkedBeating(t, "site", known, time.Minute)
	site.put("/a")
	hq.hub.Reconcile([]LinkConfig{consume(hq, site, false)})
	site.hub.Reconcile([]LinkConfig{provide(site, hq, true, hq.address)})
	feedIs := func(stale bool) func() bool {
		return func() bool {
			status, _ := hq.hub.Status("down")
			return len(status.Feeds) == 1 && status.Feeds[0].Stale == stale
		}
	}
	waittest.Until(t, "the feed is current", feedIs(false))

	site.stop()
	waittest.Until(t, "the feed is stale", feedIs(true))
}
