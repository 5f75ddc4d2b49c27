package peering

import (
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// hang puts another node's context into a tree, as if it had arrived over the given route.
func (n *node) hang(path string, route ...string) {
	n.next++
	var hops tree.Route
	for _, name := range route {
		hops = append(hops, tree.Hop{Node: newNode(name).hop.Node, Name: name})
	}
	owner := hops[len(hops)-1].Node
	n.tree.Apply([]tree.Put{{
		ID: model.ContextID{Node: owner, Epoch: model.Epoch{Ordinal: 1}, Number: n.next}, Path: model.MustPath(path), Schema: probeSchema, Route: hops,
		Version: model.Version{Epoch: model.Epoch{Ordinal: 1}, Number: n.next},
	}}, nil)
}

func (w *wire) mounted(n *node) string {
	var paths []string
	n.tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		paths = append(paths, strings.TrimPrefix(c.Path.String(), "/m/"))
		return true
	})
	slices.Sort(paths)
	return strings.Join(paths, " ")
}

// Each session sends the enrolment policy, even an unrestricted one: the provider may remember that
// of another consumer, or of this one before its restart.
func TestFreePermitIsTold(t *testing.T) {
	berlin, hq := newNode("berlin"), newNode("hq")
	m := mirrorOf(hq, berlin, "/m")
	for round := range 2 {
		w := join(t, m, berlin, model.Time(round+1)*100*second)
		if p := w.provider.permit; p == nil || p.Nodes != Unlimited || p.Hops != Unlimited {
			t.Errorf("in session %d the provider is told %+v", round+1, p)
		}
	}
}

// Nodes outside the enrolment policy are rejected and named. They are removed when the policy
// narrows, and return when it widens.
func TestPermit(t *testing.T) {
	patterns := func(texts ...string) (list []model.Pattern) {
		for _, text := range texts {
			list = append(list, model.MustPattern(text))
		}
		return list
	}
	with := func(change func(*Permit)) Permit {
		p := Free()
		change(&p)
		return p
	}
	all := "own s/x s/x/z s/y"
	steps := []struct {
		name    string
		permit  Permit
		mounted string
		refused string
	}{
		{"everything", Free(), all, ""},
		{"no node", with(func(p *Permit) { p.Nodes = 0 }), "own", "no nodes behind the provider are accepted"},
		{"everything again", Free(), all, ""},
		{"neighbours only", with(func(p *Permit) { p.Hops = 0 }), "own s/x s/y", "z ("},
		{"one node", with(func(p *Permit) { p.Nodes = 1 }), "own s/x", "the limit of 1 nodes has been reached"},
		{"two nodes", with(func(p *Permit) { p.Nodes = 2 }), "own s/x s/x/z", "y ("},
		{"below one place", with(func(p *Permit) { p.Patterns = patterns("/s/y", "/t/*") }), "own s/y", "outside the permitted paths"},
		{"who is here", with(func(p *Permit) { p.Closed = true }), "own s/y", "after enrolment had closed"},
		{"without one", with(func(p *Permit) { p.Revoked = []model.NodeID{newNode("x").hop.Node} }), "own s/y", "revoked"},
		{"everything in the end", Free(), all, ""},
	}
	berlin, hq := newNode("berlin"), newNode("hq")
	berlin.put("/own")
	berlin.hang("/s/x", "x")
	berlin.hang("/s/x/z", "x", "z")
	berlin.hang("/s/y", "y")
	m := mirrorOf(hq, berlin, "/m")
	for _, step := range steps {
		m.Allow(&Permission{Permit: step.permit})
		w := join(t, m, berlin, model.TimeOf(time.Unix(1, 0)))
		if got := w.mounted(hq); got != step.mounted {
			t.Errorf("%s: mounted are %s, want %s", step.name, got, step.mounted)
		}
		if got := m.Refused(); !strings.Contains(got, step.refused) || step.refused == "" && got != "" {
			t.Errorf("%s: refused are %q", step.name, got)
		}
		berlin.put("/own") // a change that arrives as a delta makes no difference
		w.settle()
		if got := w.mounted(hq); got != step.mounted {
			t.Errorf("%s, after a delta: mounted are %s, want %s", step.name, got, step.mounted)
		}
		w.provider.Close()
	}
}

// A policy change during a session applies at its next tick. Excluded nodes are removed at once and
// the provider is notified. Newly permitted nodes need the session to restart.
func TestPermitWithinASession(t *testing.T) {
	berlin, hq := newNode("berlin"), newNode("hq")
	berlin.put("/own")
	berlin.hang("/s/x", "x")
	m := mirrorOf(hq, berlin, "/m")
	w := join(t, m, berlin, model.TimeOf(time.Unix(1, 0)))
	revoked := newNode("x").hop.Node
	m.Allow(&Permission{Permit: Permit{Nodes: Unlimited, Hops: Unlimited, Revoked: []model.NodeID{revoked}}, Told: &linkv1.Permit{
		Nodes: Unlimited, Hops: 3, Revoked: [][]byte{revoked[:]}, Patterns: []string{"/s/*"}, By: "hq\x1b[31m",
	}})
	w.now += model.Time(testBeat)
	w.consumer.Tick(w.now)
	w.settle()
	if got := w.mounted(hq); got != "own" {
		t.Errorf("mounted are %s", got)
	}
	p := w.provider.permit
	if p == nil || p.Hops != 3 || !slices.Contains(p.Revoked, revoked) || !p.Hangs(model.MustPath("/s/x/y")) || p.Hangs(model.MustPath("/t")) || strings.Contains(p.By, "\x1b") {
		t.Errorf("the provider was told %+v", p)
	}
	m.Allow(&Permission{Permit: Free()})
	w.now += model.Time(testBeat)
	w.consumer.Tick(w.now)
	if !w.consumer.needsComparison {
		t.Error("what is permitted again does not come")
	}
}
