package peering

import (
	"testing"
	"time"

	"banyan/model"
)

// resumable is a provider whose memory can be copied, as that of a virtual machine.
type resumable struct {
	*node
	sent     Sent
	reverted int
}

func (r *resumable) join(t *testing.T, m *Mirror, now model.Time) *wire {
	w := &wire{t: t, now: now, consumer: NewConsumer(m, "link", []byte("0123456789abcdef"), testBeat)}
	w.provider = NewProvider(ProviderConfig{
		Tree: r.tree, View: r.view, Node: r.hop.Node, Name: r.hop.Name, Epoch: r.epoch, Chain: r.chain, Beat: testBeat, Marks: r.marksOf(m),
		Sent: &r.sent, Reverted: func() { r.reverted++ },
	})
	w.settle()
	t.Cleanup(w.provider.Close)
	return w
}

func TestRevertWithMemoryIsNoticedAfterTheNumbersWerePassed(t *testing.T) {
	for name, later := range map[string]func(*node){
		"a setting": func(n *node) { n.put("/a", model.Duration(time.Hour)) },
		"a value":   func(n *node) { n.publish("/a", 2, "two", 6) },
	} {
		t.Run(name, func(t *testing.T) {
			// The same steps give both the same memory, with which the snapshot is taken.
			hq, berlin, snapshot := newNode("hq"), &resumable{node: newNode("berlin")}, &resumable{node: newNode("berlin")}
			m, twin := mirrorOf(hq, berlin.node, "/b"), mirrorOf(newNode("hq"), snapshot.node, "/b")
			for _, n := range []*resumable{berlin, snapshot} {
				n.put("/a")
				n.put("/b")
				n.publish("/a", 1, "one", 5)
			}
			snapshot.join(t, twin, 100*second)
			snapshot.marks[m] = snapshot.marks[twin]
			w := berlin.join(t, m, 100*second)
			later(berlin.node)
			w.settle()
			berlin.join(t, m, 150*second)
			if berlin.reverted != 0 {
				t.Error("an ordinary reconnection counts as a revert")
			}

			snapshot.put("/b", model.Duration(time.Minute))
			snapshot.put("/c")
			snapshot.join(t, m, 200*second)
			want(t, hq, "/b/a:interval", "1s good")
			want(t, hq, "/b/a:load", "1 good")
			want(t, hq, "/b/b:interval", "1m0s good")
			snapshot.join(t, m, 300*second)
			if snapshot.reverted != 1 {
				t.Errorf("%d reverts were reported", snapshot.reverted)
			}
		})
	}
}
