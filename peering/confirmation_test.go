package peering

import (
	"testing"
	"time"

	"banyan/model"
)

// A heartbeat confirms the data as of the time it was sent, and only once its heads are applied.
func TestLateHeartbeatConfirmsNothingNewer(t *testing.T) {
	for name, overtakes := range map[string]bool{"buffered": false, "ahead of its data": true} {
		t.Run(name, func(t *testing.T) {
			hq, berlin := newNode("hq"), newNode("berlin")
			berlin.put("/a")
			w := join(t, mirrorOf(hq, berlin, "/m"), berlin, 100*second)
			w.now += model.Time(testBeat)
			w.settle()
			if got := w.consumer.asOf(w.now); got != w.now {
				t.Fatalf("a link without delay is confirmed as of %s at %s", time.Duration(got), time.Duration(w.now))
			}
			want := w.now
			w.now += model.Time(testBeat)
			if overtakes {
				berlin.put("/b")
			}
			w.provider.Tick(w.now)
			var frames []Out
			for out, some := w.provider.Next(w.now); some; out, some = w.provider.Next(w.now) {
				frames = append(frames, out)
			}
			if frames[0].Frame.GetBeat().GetNumber() == 0 {
				t.Fatalf("the provider's first frame is no heartbeat: %v", frames[0].Frame)
			}
			early := 1
			if !overtakes {
				early, want = len(frames), w.now
			}
			w.now += model.Time(testBeat * 9 / 10)
			for _, out := range frames[:early] {
				w.cross(out)
			}
			if got := w.consumer.asOf(w.now); got != want {
				t.Errorf("confirmed as of %s, want %s", time.Duration(got), time.Duration(want))
			}
			for _, out := range frames[early:] {
				w.cross(out)
			}
			w.settle()
			if got, sent := w.consumer.asOf(w.now), 100*second+2*model.Time(testBeat); got != sent {
				t.Errorf("with all data, confirmed as of %s, want %s", time.Duration(got), time.Duration(sent))
			}
		})
	}
}

// A jump of the provider's clock cannot move a confirmation outside the time in which it was sent.
func TestConfirmationSurvivesClockJumps(t *testing.T) {
	for jump, want := range map[time.Duration]model.Time{0: 12 * second, time.Hour: 13 * second, -time.Hour: 10 * second} {
		var c confirmations
		c.echo(10*second, 5000*second)
		c.announce(heads{}, 5002*second+model.Time(jump), 13*second)
		c.advance(func(heads) bool { return true })
		if c.complete != want {
			t.Errorf("after a jump of %s: complete at %s, want %s", jump, time.Duration(c.complete), time.Duration(want))
		}
	}
}
