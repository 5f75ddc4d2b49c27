package peering

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/tree"
	"banyan/tree/subscription"

	pb "google.golang.org/protobuf/proto"
)

// Minimal regression tests for bugs that the random walks in package graphs found.

// renamed selects everything, under a different view identity.
type renamed struct{ everything }

func (renamed) Key() string { return "renamed" }

// restarted is the node after a restart with the contexts that it had.
func (n *node) restarted() {
	contexts := n.tree.ChangesSince(0, 100, nil).Contexts
	n.start(n.chain, n.tree.ChangeHead()+1)
	for _, c := range contexts {
		n.tree.Apply([]tree.Put{{ID: c.ID, Path: c.Path, Schema: c.Schema, Version: c.Version, Number: c.Change}}, nil)
	}
}

// After its export changes, a provider resends all latest values. That must not turn values good that
// a restart behind it left unconfirmed.
func TestNewViewConfirmsNothing(t *testing.T) {
	hq, north, berlin := newNode("hq"), newNode("north"), newNode("berlin")
	berlin.put("/slow")
	berlin.publish("/slow", 1, "one", 5)
	below, above := mirrorOf(north, berlin, "/berlin"), mirrorOf(hq, north, "/north")
	lower, upper := join(t, below, berlin, 100*second), join(t, above, north, 100*second)
	lower.consumer.Cut()
	berlin.restarted()
	join(t, below, berlin, 200*second)
	upper.settle()
	want(t, hq, "/north/berlin/slow:load", "1 uncertain/stale")

	upper.consumer.Cut()
	north.view = subscription.NewView(north.tree, model.Root, renamed{})
	joinWatched(t, above, north, 300*second, func() {}) // the comparison is acknowledged before any sample is sent
	want(t, hq, "/north/berlin/slow:load", "1 uncertain/stale")
}

// A context that its owner recreated has no values. The old values must not stay good, whether the
// owner stayed connected, reconnected, or changed the view.
func TestValuesEndWithWhatTheyWereOf(t *testing.T) {
	for name, renew := range map[string]func(w *wire, m *Mirror, berlin *node){
		"connected": func(w *wire, _ *Mirror, berlin *node) {
			berlin.renew("/a")
			w.settle()
		},
		"cut": func(w *wire, m *Mirror, berlin *node) {
			w.consumer.Cut()
			berlin.renew("/a")
			join(w.t, m, berlin, 200*second)
		},
		"another view": func(w *wire, m *Mirror, berlin *node) {
			w.consumer.Cut()
			berlin.renew("/a")
			berlin.view = subscription.NewView(berlin.tree, model.Root, renamed{})
			join(w.t, m, berlin, 200*second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			hq, berlin := newNode("hq"), newNode("berlin")
			berlin.put("/a")
			berlin.publish("/a", 1, "one", 5)
			m := mirrorOf(hq, berlin, "/berlin")
			w := join(t, m, berlin, 100*second)
			want(t, hq, "/berlin/a:load", "1 good")
			renew(w, m, berlin)
			want(t, hq, "/berlin/a:load", "- uncertain/not-yet-read")
		})
	}
}

// Contexts compared within one view keep their handles, and samples for them still arrive.
func TestComparedContextsKeepTheirHandles(t *testing.T) {
	hq, berlin := newNode("hq"), newNode("berlin")
	berlin.put("/a")
	berlin.publish("/a", 1, "one", 5)
	m := mirrorOf(hq, berlin, "/berlin")
	w := join(t, m, berlin, 100*second)
	w.consumer.Cut()
	berlin.put("/a", model.Duration(time.Minute))
	berlin.put("/b")
	berlin.tree.Bury(nil, berlin.tree.ChangeHead()) // what was removed before is not known any more
	w = join(t, m, berlin, 200*second)
	want(t, hq, "/berlin/a:interval", "1m0s good")
	want(t, hq, "/berlin/a:load", "1 good")
	berlin.publish("/a", 2, "two", 6)
	w.settle()
	want(t, hq, "/berlin/a:load", "2 good")
}

// renew briefly gives a context other variables, so that its original variables lose their values.
func (n *node) renew(path string) {
	c, _ := n.tree.Lookup(model.MustPath(path))
	other, err := proto.NewSchema(model.Schema{Kind: c.Schema.Kind})
	if err != nil {
		panic(err)
	}
	for _, schema := range []*model.Schema{other, c.Schema} {
		n.next++
		n.tree.Apply([]tree.Put{{ID: c.ID, Path: c.Path, Schema: schema, Version: model.Version{Epoch: n.epoch, Number: n.next}}}, nil)
	}
}

// The staleness markers of a previous view are dropped with it, since their paths have another root.
func TestNewViewForgetsWhatWasStale(t *testing.T) {
	hq, berlin := newNode("hq"), newNode("berlin")
	berlin.put("/sites/a")
	berlin.tree.SetOverlay(tree.Overlay{Path: model.MustPath("/sites"), Since: 5, Hop: "berlin > secret"})
	m := mirrorOf(hq, berlin, "/berlin")
	w := join(t, m, berlin, 100*second)
	if o, _ := hq.tree.Staleness(model.MustPath("/berlin/sites/a")); o.Hop != "behind berlin" {
		t.Fatalf("the path is stale by %q", o.Hop)
	}
	w.consumer.Cut()
	berlin.view = subscription.NewView(berlin.tree, model.MustPath("/sites"), everything{})
	w = &wire{t: t, now: 200 * second, consumer: NewConsumer(m, "link", []byte("0123456789abcdef"), testBeat)}
	w.provider = NewProvider(ProviderConfig{
		Tree: berlin.tree, View: berlin.view, Node: berlin.hop.Node, Name: berlin.hop.Name, Epoch: berlin.epoch, Chain: berlin.chain, Beat: testBeat,
	})
	t.Cleanup(w.provider.Close)
	hello, _ := w.consumer.Next()
	if err := w.provider.Receive(hello, w.now); err != nil {
		t.Fatal(err)
	}
	out, _ := w.provider.Next(w.now)
	w.cross(out)
	stale, _, _, _ := hq.tree.OverlaysSince(1 << 62)
	if len(stale) != 1 || stale[0].Hop != "hq > berlin" {
		t.Errorf("when everything is compared, what is stale is %+v", stale)
	}
}

// A context that was withdrawn from a tier and granted again is unchanged except for its values.
// After a comparison, the old values must not stay good.
func TestWhatCameBackIsConfirmedAnew(t *testing.T) {
	hq, north, berlin := newNode("hq"), newNode("north"), newNode("berlin")
	berlin.put("/slow")
	berlin.put("/other")
	berlin.publish("/slow", 1, "one", 5)
	below, above := mirrorOf(north, berlin, "/berlin"), mirrorOf(hq, north, "/north")
	lower, upper := join(t, below, berlin, 100*second), join(t, above, north, 100*second)
	want(t, hq, "/north/berlin/slow:load", "1 good")
	upper.consumer.Cut()
	lower.consumer.Cut()
	below.Purge()
	berlin.restarted() // it has published nothing yet
	join(t, below, berlin, 200*second)
	want(t, north, "/berlin/slow:load", "- uncertain/not-yet-read")
	north.tree.Bury(nil, north.tree.ChangeHead()) // so much was removed that what hq has must be compared
	join(t, above, north, 300*second)
	want(t, hq, "/north/berlin/slow:load", "- uncertain/not-yet-read")
}

// shownKind selects what is of one kind.
type shownKind struct {
	everything
	kind string
}

func (s shownKind) Key() string                            { return "kind " + s.kind }
func (s shownKind) Selects(_ model.Path, kind string) bool { return kind == s.kind }

// A staleness marker names the nodes of its hop only if the view shows something that came over that
// hop. While a mirror is compared after a change of view, a marker can cover contexts that came by
// another route.
func TestHopOfWhatIsHiddenIsNotNamed(t *testing.T) {
	hq, north := newNode("hq"), newNode("north")
	berlin, shown, secret := newNode("berlin").hop, newNode("shown").hop, newNode(canary).hop
	north.put("/unused")
	put := func(path, kind string, by tree.Hop) {
		schema, err := proto.NewSchema(model.Schema{Kind: kind, Variables: probeSchema.Variables})
		if err != nil {
			t.Fatal(err)
		}
		north.next++
		north.tree.Apply([]tree.Put{{
			ID: model.ContextID{Node: by.Node, Number: north.next}, Path: model.MustPath(path), Schema: schema, Route: tree.Route{berlin, by},
			Version: model.Version{Number: north.next},
		}}, nil)
	}
	var heard []string
	stale := func(by tree.Hop) {
		o := tree.Overlay{Path: model.MustPath("/m"), Since: 5, Hop: "berlin > " + by.Name, Nodes: tree.Ends{berlin.Node, by.Node}}
		north.tree.ReplaceOverlays(func(tree.Overlay) bool { return true }, []tree.Overlay{o})
	}
	put("/m/a", "open", shown)
	put("/m/b", "closed", secret)
	stale(secret) // as in a new view, before the contexts that it covers have arrived
	north.view = subscription.NewView(north.tree, model.Root, shownKind{kind: "open"})
	w := joinHeard(t, mirrorOf(hq, north, "/north"), north, 100*second, func(frame pb.Message) { heard = append(heard, fmt.Sprint(frame)) })
	hop := func(want string) {
		t.Helper()
		w.settle()
		if o, _ := hq.tree.Staleness(model.MustPath("/north/m/a")); o.Hop != want {
			t.Errorf("at hq it is stale by %q, want %q", o.Hop, want)
		}
	}
	hop("behind north")
	put("/m/c", "closed", secret) // none of it is sent
	hop("behind north")
	if all := strings.Join(heard, "\n"); strings.Contains(all, canary) {
		t.Errorf("hq is told %s", all)
	}
	put("/m/d", "open", secret) // now it is
	hop("berlin > " + canary)
	stale(shown)
	hop("berlin > shown")
}
