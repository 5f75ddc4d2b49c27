package peering

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/pki"
	"banyan/tree"
	"banyan/tree/subscription"
)

// part is an export of what lies below a path.
func (n *linked) part(name, root string) Export {
	return Export{Name: name, View: subscription.NewView(n.tree, model.MustPath(root), everything{})}
}

// mounting is a mount of an export of another node.
func (n *linked) mounting(name, export string, from *linked) Mount {
	return Mount{Name: name, Export: export, Mirror: NewMirror(MirrorConfig{
		Tree: n.tree, Mount: model.MustPath("/" + name), Self: n.hop, Peer: tree.Hop{Node: from.hop.Node, Name: from.hop.Name}, Keeper: noKeeper{},
	}, nil, Place{})}
}

func (n *linked) feed(link, mount string) FeedStatus {
	s, _ := n.hub.Status(link)
	for _, f := range s.Feeds {
		if f.Mount == mount {
			return f
		}
	}
	return FeedStatus{}
}

func (n *linked) in(link string, state State) func() bool {
	return func() bool { s, _ := n.hub.Status(link); return s.State == state }
}

// sessionOf returns a mount's session, so that a test can tell whether it was replaced.
func (n *linked) sessionOf(mount string) *consumerSession {
	l := n.hub.all()[0].link
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.feeds {
		if f.mount.Name == mount {
			return f.session
		}
	}
	return nil
}

// parts is a link that carries two exports, with many contexts in one of them.
func parts(t *testing.T, providerDials bool) (hq, berlin *linked, down, up LinkConfig, p *proxy) {
	t.Helper()
	known := pins{}
	// Use heartbeats that a busy machine does not miss, since the test counts connections.
	hq, berlin = newLinkedBeating(t, "hq", known, 10*time.Second), newLinkedBeating(t, "berlin", known, 10*time.Second)
	target := berlin
	if providerDials {
		target = hq
	}
	p = newProxy(t, target.address)
	berlin.put("/a/one")
	for i := range 2000 {
		berlin.put(fmt.Sprintf("/b/d%04d", i))
	}
	berlin.publish("/a/one", 1, "one", 1)
	berlin.publish("/b/d0007", 7, "seven", 1)
	down, up = consume(hq, berlin, !providerDials, p.address()), provide(berlin, hq, providerDials, p.address())
	down.Mounts = []Mount{hq.mounting("x", "a", berlin), hq.mounting("y", "b", berlin)}
	up.Exports = []Export{berlin.part("a", "/a"), berlin.part("b", "/b")}
	hq.hub.Reconcile([]LinkConfig{down})
	berlin.hub.Reconcile([]LinkConfig{up})
	waittest.Until(t, "both parts are there", func() bool { return hq.reads("/x/one:load", "1 good")() && hq.reads("/y/d0007:load", "7 good")() })
	waittest.Until(t, "both ends are up", func() bool { return hq.in("down", StateUp)() && berlin.in("up", StateUp)() })
	return hq, berlin, down, up, p
}

// Several exports share one connection, plus one for listings. They start and stop independently, and
// a cut affects them all.
func TestFeedsShareAConnection(t *testing.T) {
	for _, providerDials := range []bool{true, false} {
		t.Run(fmt.Sprintf("provider dials %v", providerDials), func(t *testing.T) {
			t.Parallel()
			hq, berlin, down, up, p := parts(t, providerDials)
			p.mu.Lock()
			if p.count > 2 {
				t.Errorf("%d connections were opened for two exports", p.count)
			}
			p.mu.Unlock()
			x := hq.sessionOf("x")

			up.Exports = append(slices.Clone(up.Exports), berlin.part("c", "/a"))
			berlin.hub.Reconcile([]LinkConfig{up})
			down.Mounts = append(slices.Clone(down.Mounts), hq.mounting("z", "c", berlin))
			hq.hub.Reconcile([]LinkConfig{down})
			waittest.Until(t, "the third is there", hq.reads("/z/one:load", "1 good"))
			down.Mounts = down.Mounts[1:]
			down.Mounts = append(down.Mounts, hq.mounting("x2", "a", berlin))
			hq.hub.Reconcile([]LinkConfig{down})
			waittest.Until(t, "the export is mounted elsewhere", hq.reads("/x2/one:load", "1 good"))
			if y := hq.sessionOf("y"); x == nil || y == nil || time.Duration(y.feed.link.hub.now()-y.began) <= 0 || y.began > hq.sessionOf("z").began {
				t.Error("a session began anew for another one's sake")
			}

			p.reset(func(*proxied) bool { return true })
			berlin.publish("/b/d0007", 8, "eight", 2)
			berlin.publish("/a/one", 2, "two", 2)
			waittest.Until(t, "all is back", func() bool {
				return hq.reads("/y/d0007:load", "8 good")() && hq.reads("/x2/one:load", "2 good")() && hq.reads("/z/one:load", "2 good")()
			})
			waittest.Until(t, "the link is up", hq.in("down", StateUp))
		})
	}
}

// A mount that exceeds its capacity reports that, and fills once there is capacity. The link's other
// traffic is unaffected, and it is not a protocol violation.
func TestFeedWithoutRoom(t *testing.T) {
	t.Parallel()
	hq, berlin, down, _, _ := parts(t, false)
	x, y := hq.sessionOf("x"), hq.sessionOf("y")
	down.Mounts[0].Mirror.Bound(1)
	berlin.put("/a/two")
	waittest.Until(t, "the mount says that it has no room", func() bool {
		f := hq.feed("down", "x")
		return f.State == StateStarting && strings.Contains(f.Detail, "exceeds this mount's memory limit")
	})
	s, _ := hq.hub.Status("down")
	if s.State != StatePartial || hq.sessionOf("y") != y || hq.hub.all()[0].link.blockedFor() > 0 {
		t.Errorf("the link is %s: %s", s.State, s.Detail)
	}
	down.Mounts[0].Mirror.Bound(0)
	waittest.Until(t, "the new context is there", hq.reads("/x/two:interval", "1s good"))
	if hq.sessionOf("y") != y || hq.sessionOf("x") == x {
		t.Error("the rest began anew")
	}
}

// Exceeding any of this node's resource limits is not a protocol violation.
func TestOwnLimitsAreNoOffence(t *testing.T) {
	for name, limit := range map[string]func(*Mirror){
		"contexts of the mount": func(m *Mirror) { m.cfg.MostRows = 1 },
		"contexts of the node":  func(m *Mirror) { m.cfg.Room = func() int { return 1 } },
		"memory of the mount":   func(m *Mirror) { m.Bound(1) },
	} {
		_, c := victim(t)
		tell(t, c, schemaFrame(probeSchema))
		limit(c.mirror)
		if err := send(c, deltaIn(deltaOf("/a", "/b"))); model.KindOf(err) != model.KindExhausted || isViolation(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// An export withdrawn from a link is reported and purged at once, without affecting the rest of the
// link. It is mounted again when it returns.
func TestWithdrawnIsPurged(t *testing.T) {
	t.Parallel()
	hq, berlin, _, up, _ := parts(t, true)
	y := hq.sessionOf("y")
	all := up.Exports
	up.Exports = all[1:]
	berlin.hub.Reconcile([]LinkConfig{up})
	gone := func() bool { _, there := hq.tree.Lookup(model.MustPath("/x/one")); return !there }
	waittest.Until(t, "what was withdrawn is gone", gone)
	waittest.Until(t, "the mount says so", func() bool {
		f := hq.feed("down", "x")
		return f.State == StateWithdrawn && strings.Contains(f.Detail, "no export of this name")
	})
	waittest.Until(t, "the link says so", func() bool {
		s, _ := hq.hub.Status("down")
		return s.State == StatePartial && strings.HasPrefix(s.Detail, "x is withdrawn: ")
	})
	berlin.publish("/b/d0007", 9, "nine", 3)
	waittest.Until(t, "the rest goes on", hq.reads("/y/d0007:load", "9 good"))
	if hq.sessionOf("y") != y {
		t.Error("the rest began anew")
	}
	up.Exports = all
	berlin.hub.Reconcile([]LinkConfig{up})
	waittest.Until(t, "it is mounted again", hq.reads("/x/one:load", "1 good"))
	waittest.Until(t, "the link is up", hq.in("down", StateUp))
}

// A node that was disconnected when a link was revoked or an export withdrawn learns of it at the
// next contact, whichever end dials. A disabled link only goes stale.
func TestWithdrawnWhileCut(t *testing.T) {
	needs.Time(t)
	for _, providerDials := range []bool{true, false} {
		for _, what := range []string{"withdrawn", "revoked", "disabled"} {
			t.Run(fmt.Sprintf("%s, provider dials %v", what, providerDials), func(t *testing.T) {
				t.Parallel()
				hq, berlin, _, up, p := parts(t, providerDials)
				p.set(drop, drop)
				p.reset(func(*proxied) bool { return true })
				waittest.Until(t, "hq is cut", func() bool { return hq.feed("down", "x").State != StateUp })
				switch what {
				case "withdrawn":
					up.Exports = up.Exports[1:]
				case "revoked":
					up.Refused, up.Refusal = true, pki.Revoked
				case "disabled":
					up.Refused, up.Refusal = true, pki.Disabled
				}
				berlin.hub.Reconcile([]LinkConfig{up})
				if got := readingOf(hq.node, "/x/one:load"); got != "1 uncertain/stale" {
					t.Errorf("of a link that is cut the value is %s", got)
				}
				p.set(pass, pass)
				has := func(path string) func() bool {
					return func() bool { _, there := hq.tree.Lookup(model.MustPath(path)); return there }
				}
				switch what {
				case "withdrawn":
					waittest.Until(t, "it is gone", func() bool { return !has("/x/one")() })
					waittest.Until(t, "the rest is good", hq.reads("/y/d0007:load", "7 good"))
				case "revoked":
					waittest.Until(t, "all is gone", func() bool { return !has("/x/one")() && !has("/y/d0007")() })
					waittest.Until(t, "the mounts say so", func() bool { return hq.feed("down", "y").State == StateWithdrawn })
				case "disabled":
					if !providerDials { // else nobody dials, and hq hears nothing before the link is switched on again
						waittest.Until(t, "hq is refused", hq.in("down", StateRefused))
					}
					up.Refused, up.Refusal = false, 0
					berlin.hub.Reconcile([]LinkConfig{up})
					waittest.Until(t, "all is good again", func() bool { return hq.reads("/x/one:load", "1 good")() && hq.reads("/y/d0007:load", "7 good")() })
					if purged := hq.tree.Withdrawn(); purged != 0 {
						t.Errorf("%d contexts were purged of a link that was only switched off", purged)
					}
				}
			})
		}
	}
}

// A link without exports stays up, detects a cut, and reports its state.
func TestLinkWithoutFeeds(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	known := pins{}
	hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known)
	p := newProxy(t, hq.address)
	down, up := consume(hq, berlin, false), provide(berlin, hq, true, p.address())
	mounts, exports := down.Mounts, up.Exports
	down.Mounts, up.Exports = nil, nil
	hq.hub.Reconcile([]LinkConfig{down})
	berlin.hub.Reconcile([]LinkConfig{up})
	waittest.Until(t, "both ends say that it carries nothing", func() bool { return hq.in("down", StateIdle)() && berlin.in("up", StateIdle)() })
	p.set(freeze, freeze)
	began := time.Now()
	waittest.Until(t, "hq sees the cut", func() bool { return !hq.in("down", StateIdle)() })
	if took := time.Since(began); took > 2*idleCheckInterval+2*time.Second {
		t.Errorf("that took %v", took)
	}
	p.set(pass, pass)
	p.reset(func(*proxied) bool { return true })
	waittest.Until(t, "it stands again", func() bool { return hq.in("down", StateIdle)() && berlin.in("up", StateIdle)() })
	berlin.put("/a")
	down.Mounts, up.Exports = mounts, exports
	hq.hub.Reconcile([]LinkConfig{down})
	berlin.hub.Reconcile([]LinkConfig{up})
	waittest.Until(t, "what is mounted is there", hq.reads("/m/a:interval", "1s good"))
	waittest.Until(t, "both ends are up", func() bool { return hq.in("down", StateUp)() && berlin.in("up", StateUp)() })
}

// The empty name means the export that the link was made with, or the first.
func TestExportFor(t *testing.T) {
	for _, test := range []struct {
		name    string
		exports []string
		want    string
	}{
		{"", nil, ""}, {"", []string{"b", "a"}, ""}, {"", []string{"b"}, "b"}, {"", []string{"a", "link"}, "link"}, {"", []string{"link", "a"}, "link"},
		{"a", []string{"b", "a"}, "a"}, {"c", []string{"b", "a"}, ""},
	} {
		at, found := ExportFor("link", test.name, test.exports)
		if got := slices.Concat(test.exports, []string{""}); found != (test.want != "") || found && got[at] != test.want {
			t.Errorf("%q of %v is %d, %v", test.name, test.exports, at, found)
		}
	}
}
