package peering

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	pb "google.golang.org/protobuf/proto"
)

// bomber is a provider, and its stream, that exceeds the mount's limit in every session.
type bomber struct {
	linkv1.LinkServiceClient
	linkv1.LinkService_FollowClient
	told   []*linkv1.ProviderFrame
	next   int
	began  []time.Time // start times of its sessions
	thrown func()      // called once it has sent everything
}

func (b *bomber) Follow(context.Context, ...grpc.CallOption) (grpc.BidiStreamingClient[linkv1.ConsumerFrame, linkv1.ProviderFrame], error) {
	b.next, b.began = 0, append(b.began, time.Now())
	return b, nil
}

func (*bomber) Send(*linkv1.ConsumerFrame) error { return nil }

func (b *bomber) RecvMsg(into any) error {
	raw, err := pb.Marshal(b.told[b.next])
	into.(*proto.RawFrame).Bytes = raw
	b.next++
	if b.next == len(b.told) {
		b.thrown()
	}
	return err
}

// A provider that exceeds the limit is accepted again with exponential backoff, even if it closes the
// connection itself and reconnects at once.
func TestOverflowIsHeardLessOnNewLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := NewHub(HubConfig{Logger: hclog.NewNullLogger(), Reconnect: 10 * time.Second})
		defer hub.server.Stop()
		hq, berlin := newNode("hq"), newNode("berlin")
		m := mirrorOf(hq, berlin, "/m")
		m.cfg.MostRows = 1
		l := newLink(hub, LinkConfig{Name: "down", Mounts: []Mount{{Name: "down", Mirror: m}}})
		provider := &bomber{told: []*linkv1.ProviderFrame{welcomeOf(berlin), schemaFrame(probeSchema), deltaIn(deltaOf("/a", "/b"))}}
		for end := time.Now().Add(time.Minute); time.Now().Before(end); {
			ctx, cancel := context.WithCancel(t.Context())
			ln := &sharedConn{link: l, conn: &peerConn{done: make(chan struct{})}, client: provider, ctx: ctx, cancel: cancel, bulkWanted: make(chan struct{}, 1)}
			provider.thrown = func() { close(ln.conn.done) }
			l.mu.Lock()
			l.feeds[0].start(ln)
			l.mu.Unlock()
			ln.work.Wait()
			cancel()
			time.Sleep(20 * time.Millisecond) // by the fake clock: what a new connection takes
		}
		if got := len(provider.began); got < 8 || got > 20 {
			t.Errorf("within a minute %d sessions told too much", got)
		}
		if l.blockedFor() > 0 || l.feeds[0].overLimit.left(hub.now()) > 10*time.Second {
			t.Error("it is an offence, or rests for too long")
		}
	})
}

// The backoff resets, so rare failures are not penalized for old ones.
func TestBrakeForgives(t *testing.T) {
	var b penalty
	why := model.Errorf(model.KindExhausted, "too much")
	now := model.Time(time.Hour)
	for range 10 {
		b.record(now, why, time.Minute)
	}
	if left := b.left(now); left < 30*time.Second {
		t.Errorf("after ten failures it rests for %s", left)
	}
	now += model.Time(penaltyReset) + 1
	b.record(now, why, time.Minute)
	if b.left(now) > firstPause {
		t.Errorf("after a long time without one it rests for %s", b.left(now))
	}
}
