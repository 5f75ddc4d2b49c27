package peering

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"

	pb "google.golang.org/protobuf/proto"
)

// An idle link is confirmed in both directions by three messages per interval: the provider's
// heartbeat, the consumer's heartbeat that echoes it, and the provider's echo. The consumer sends its
// heartbeats even if the provider's are missing.
func TestThreeBeatsProveBothWays(t *testing.T) {
	hq, berlin := newNode("hq"), newNode("berlin")
	berlin.put("/a")
	var beats, own int
	w := joinHeard(t, mirrorOf(hq, berlin, "/m"), berlin, 100*second, func(frame pb.Message) {
		var beat *linkv1.Beat
		switch frame := frame.(type) {
		case *linkv1.ConsumerFrame:
			if beat = frame.GetBeat(); beat.GetNumber() > 0 {
				own++
			}
		case *linkv1.ProviderFrame:
			beat = frame.GetBeat()
		}
		if beat != nil {
			beats++
		}
	})
	t.Cleanup(w.provider.Close)
	const step = 50 * time.Millisecond
	run := func(intervals int) {
		for range intervals * int(testBeat/step) {
			w.now += model.Time(step)
			w.settle()
			if !w.paused && (!w.provider.Up(w.now) || !w.consumer.Up(w.now)) {
				t.Fatalf("at %s one end does not take the link for up", time.Duration(w.now))
			}
		}
	}
	run(2) // let the initial exchange finish
	beats = 0
	run(10)
	if beats != 30 {
		t.Errorf("%d beats crossed in ten intervals, want 30", beats)
	}
	w.paused, own = true, 0
	run(10)
	if own < 7 {
		t.Errorf("without the provider's beats the consumer told %d of its own in ten intervals", own)
	}
}

func TestSamplesStallOnlyOnceTheirDefinitionsHaveArrived(t *testing.T) {
	const changes, samples = linkv1.LaneKind_LANE_KIND_CHANGES, linkv1.LaneKind_LANE_KIND_SAMPLES
	b, now := newHeartbeats(testBeat), 100*second
	b.announce(changes, 10, now)
	b.announce(samples, 1, now)
	for change := range uint64(10) {
		now += second
		b.recordProgress(changes, change+1, now)
	}
	if _, stalled := b.stalled(now + second); stalled {
		t.Error("the samples are stalled a second after a long listing")
	}

	// Changes that arrive promptly excuse nothing.
	for change := range uint64(4) {
		b.announce(changes, 11+change, now)
		now += second
		b.recordProgress(changes, 11+change, now)
	}
	if kind, stalled := b.stalled(now); !stalled || kind != samples {
		t.Error("the samples are not stalled after two intervals")
	}
}
