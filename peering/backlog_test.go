package peering

import (
	"bytes"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"

	"github.com/hashicorp/go-hclog"
	pb "google.golang.org/protobuf/proto"
)

// busyHQ is a node with many links, which applies only so many bytes of frames in a second.
type busyHQ struct {
	t     *testing.T
	hq    *node
	sites []*queuedSite
	now   model.Time
}

type queuedSite struct {
	*node
	provider *Provider
	consumer *Consumer
	queue    []queuedFrame // those that have arrived at HQ
	wasUp    bool
	outages  int
}

type queuedFrame struct {
	encoded []byte
	cost    int
}

const (
	busyStep = 50 * time.Millisecond
	// definitionCost is added to the bytes of a definition, which takes as long as several samples.
	definitionCost = 100
)

// newBusyHQ connects sites that have contexts with samples. Without marks, HQ acts as release 0.4.0.
func newBusyHQ(t *testing.T, sites, contexts int, marks bool) *busyHQ {
	b := &busyHQ{t: t, hq: newNode("hq"), now: 100 * second}
	for i := range sites {
		site := newNode(fmt.Sprint("site", i))
		for j := range contexts {
			site.put(fmt.Sprint("/port", j))
			site.publish(fmt.Sprint("/port", j), float64(j), fmt.Sprintf("%040d", j*7919), b.now)
		}

		s := &queuedSite{node: site}
		b.connect(s, mirrorOf(b.hq, site, "/"+site.hop.Name), marks)
		b.sites = append(b.sites, s)
	}
	return b
}

// connect starts a new session.
func (b *busyHQ) connect(s *queuedSite, m *Mirror, marks bool) {
	*s = queuedSite{node: s.node, consumer: NewConsumer(m, "link", []byte("0123456789abcdef"), testBeat)}
	s.consumer.hello.GetHello().ReturnsMarks = marks
	s.provider = NewProvider(ProviderConfig{
		Tree: s.tree, View: s.view, Node: s.hop.Node, Name: s.hop.Name, Epoch: s.epoch, Chain: s.chain, Beat: testBeat, Marks: s.marksOf(m),
	})
	b.t.Cleanup(s.provider.Close)
}

// exchange ticks both ends, and sends all that they have.
func (b *busyHQ) exchange(s *queuedSite) {
	s.consumer.Tick(b.now)
	for frame, some := s.consumer.Next(); some; frame, some = s.consumer.Next() {
		if err := s.provider.Receive(frame, b.now); err != nil {
			b.t.Fatal(err)
		}
	}

	s.provider.Tick(b.now)
	for out, some := s.provider.Next(b.now); some; out, some = s.provider.Next(b.now) {
		encoded := out.Encoded()
		if out.Frame.GetWantBulk() != nil {
			s.provider.GiveUpBulk()
		}
		if out.Frame != nil {
			encoded, _ = pb.Marshal(out.Frame)
		}
		s.queue = append(s.queue, queuedFrame{encoded, len(encoded) + definitionCost*len(out.Frame.GetDelta().GetDefinitions())})
	}

	up := s.consumer.Up(b.now)
	if s.wasUp && !up {
		s.outages++
	}
	s.wasUp = up
}

// run lets the sessions take equal turns at HQ's CPU until all mirrors are current, and returns how long that took.
func (b *busyHQ) run(bytesPerSecond int) time.Duration {
	began, credit := b.now, make([]int, len(b.sites))
	for !b.current() {
		if b.now += model.Time(busyStep); b.now-began > 600*second {
			b.t.Fatal("the mirrors never became current")
		}

		busy := 0
		for _, s := range b.sites {
			b.exchange(s)
			busy += min(1, len(s.queue))
		}
		for i, s := range b.sites {
			credit[i] += bytesPerSecond / int(time.Second/busyStep) / max(1, busy)
			for ; len(s.queue) > 0 && s.queue[0].cost <= credit[i]; s.queue = s.queue[1:] {
				credit[i] -= s.queue[0].cost
				if err := s.consumer.ReceiveRaw(&proto.RawFrame{Bytes: s.queue[0].encoded}, b.now); err != nil {
					b.t.Fatal(err)
				}
			}
			if len(s.queue) == 0 {
				credit[i] = 0
			}
		}
	}
	return time.Duration(b.now - began)
}

func (b *busyHQ) current() bool {
	for _, s := range b.sites {
		if s.consumer.mirror.stale.link != nil {
			return false
		}
	}
	return true
}

func (b *busyHQ) outages() (sum int) {
	for _, s := range b.sites {
		sum += s.outages
	}
	return sum
}

// Each site has more to send than its window, and HQ needs several heartbeats to apply all windows.
func TestLinksStayUpWhileHQCatchesUp(t *testing.T) {
	needs.Time(t)
	const sites, contexts, speed = 8, 10_000, 1 << 20
	unlimited := newBusyHQ(t, sites, contexts, false)
	before := unlimited.run(speed)
	if unlimited.outages() == 0 {
		t.Fatal("the load is too light: no link went stale without a limit on its backlog")
	}

	limited := newBusyHQ(t, sites, contexts, true)
	took := limited.run(speed)
	if n := limited.outages(); n > 0 {
		t.Errorf("links went stale %d times", n)
	}
	if took > before*5/4 {
		t.Errorf("catching up took %s, and %s without a limit", took, before)
	}
	if n, _ := limited.hq.tree.Count(); n != sites*contexts {
		t.Errorf("HQ has %d contexts, want %d", n, sites*contexts)
	}
}

// One full frame of each site would take HQ longer than a heartbeat.
func TestFramesShrinkForASlowHQ(t *testing.T) {
	needs.Time(t)
	const sites, contexts, speed = 12, 4000, 200 << 10
	b := newBusyHQ(t, sites, contexts, true)
	b.run(100 * speed)
	for _, s := range b.sites {
		for j := range contexts {
			s.publish(fmt.Sprint("/port", j), float64(-j), fmt.Sprintf("%040d", j*104729), b.now)
		}
		s.consumer.mirror.markStale()
		s.consumer.mirror.exact = false // as after a restart of HQ
		b.connect(s, s.consumer.mirror, true)
	}

	b.run(speed)
	if n := b.outages(); n > 0 {
		t.Errorf("links went stale %d times", n)
	}
	for _, s := range b.sites {
		for _, j := range []int{0, 371, 372, 744, contexts - 1} {
			at := fmt.Sprintf("/%s/port%d", s.hop.Name, j)
			want(t, b.hq, at+":text", readingOf(s.node, fmt.Sprintf("/port%d:text", j)))
			want(t, b.hq, at+":load", readingOf(s.node, fmt.Sprintf("/port%d:load", j)))
		}
	}
}

// flow sends all that a backlog allows for some round trips, and returns the limit after them.
func flow(b *backlog, now *model.Time, rounds int, roundTrip func(ahead uint64) time.Duration) uint64 {
	for range rounds {
		b.add(int(b.limit))
		mark := b.mark(*now)
		*now += model.Time(roundTrip(b.sent - b.confirmed))
		b.returned(mark, *now, testBeat)
	}
	return b.limit
}

func TestBacklogFollowsTheConsumer(t *testing.T) {
	b, now := &backlog{limit: firstBacklog}, 100*second
	fixed := func(d time.Duration) func(uint64) time.Duration { return func(uint64) time.Duration { return d } }

	if limit := flow(b, &now, 30, fixed(600*time.Millisecond)); limit != maxBacklog {
		t.Errorf("a long round trip without a queue limits the backlog to %d", limit)
	}

	const speed = 200 << 10
	slow := func(ahead uint64) time.Duration { return 600*time.Millisecond + time.Duration(ahead)*time.Second/speed }
	if limit := flow(b, &now, 20, slow); limit < speed/8 || limit > speed/2 {
		t.Errorf("a consumer that applies %d bytes a second gets a backlog of %d", speed, limit)
	}

	if limit := flow(b, &now, 70, fixed(1400*time.Millisecond)); limit != maxBacklog {
		t.Errorf("after the route became longer, the limit stays at %d", limit)
	}

	for range 20 {
		b.heartbeat(now)
	}
	if b.limit != restingBacklog {
		t.Errorf("after a quiet time the limit is %d, want %d", b.limit, restingBacklog)
	}
}

func TestBacklogIgnoresMarksThatWereNeverSent(t *testing.T) {
	b := &backlog{limit: firstBacklog}
	b.add(firstBacklog)
	mark := b.mark(second)

	b.returned(mark+1, 2*second, testBeat)
	b.returned(0, 2*second, testBeat)
	if !b.full() {
		t.Error("an invented mark confirmed the backlog")
	}
	b.returned(mark, 2*second, testBeat)
	if b.full() {
		t.Error("the mark confirmed nothing")
	}
}

// A consumer with a backlog reads several heartbeats before it can send anything.
func TestOwnHeartbeatSurvivesALaterEcho(t *testing.T) {
	hq, berlin := newNode("hq"), newNode("berlin")
	w := join(t, mirrorOf(hq, berlin, "/m"), berlin, 100*second)

	w.now += model.Time(testBeat)
	for range 2 {
		w.consumer.receiveHeartbeat(&linkv1.Beat{Number: w.consumer.heartbeats.heard + 1}, w.now)
	}
	frame, _ := w.consumer.Next()
	if beat := frame.GetBeat(); beat.GetNumber() != w.consumer.heartbeats.next-1 || beat.GetEcho() != w.consumer.heartbeats.heard {
		t.Errorf("the consumer sends %v, which lacks its own heartbeat or the newest echo", beat)
	}
}

// A link's lock is held for as long as its session waits for the tree.
func TestDiallingABusyLinkDelaysNoOther(t *testing.T) {
	hub := NewHub(HubConfig{Logger: hclog.NewNullLogger()})
	defer hub.server.Stop()
	peer := pki.Peer{Node: newNode("berlin").hop.Node, Pinned: true, Dialler: true, Protocol: pki.ProtocolProvider}
	hub.Reconcile([]LinkConfig{{Name: "berlin", Peer: peer.Node, Role: peer.Role().Other()}})
	busy := hub.links["berlin"].link

	var work sync.WaitGroup
	defer work.Wait()
	busy.mu.Lock()
	defer busy.mu.Unlock()
	work.Go(func() {
		if err := hub.admit(peer); err != nil {
			t.Error(err)
		}
	})

	waittest.Until(t, "the peer waits for its link", func() bool { return goroutineIsIn("checkBlocked") })
	if !hub.mu.TryLock() {
		t.Fatal("it holds the lock that the heartbeats of all links need")
	}
	hub.mu.Unlock()
}

func goroutineIsIn(function string) bool {
	stacks := make([]byte, 1<<20)
	return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte(function))
}
