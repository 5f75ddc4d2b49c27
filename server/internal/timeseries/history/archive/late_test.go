package archive

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/fill"
	"banyan/tree"
)

const lateHold = 5 * 60_000

// sender hands timed readings to a rig as a device with stale_after=5m does.
type sender struct {
	*rig
	began, newest int64
	claim         fill.Claim
}

func newSender(t *testing.T) *sender {
	r := newRig(t)
	return &sender{rig: r, began: r.now()}
}

func (s *sender) minute(m float64) int64 { return s.began + int64(m*60_000) }

func (s *sender) live(at int64, v float64, quality model.Quality) uint64 {
	var batch tree.Batch
	batch.Add(s.at.Slots.First+tree.Slot(model.TypeFloat64-1), model.Sample{Value: model.Float64(v), Quality: quality, Source: model.Time(at * 1e6)})
	return s.cfg.Tree.Publish(&batch)
}

func (s *sender) take(at int64, v float64) error {
	r := Reading{Key: keyOf(model.TypeFloat64), Point: number(at, v), Source: model.Time(at * 1e6), Timed: true, Hold: lateHold, Published: at >= s.newest}
	r.Claim = s.claim
	r.Current, s.newest = r.Published && s.now()-at <= lateHold, max(s.newest, at)
	commit, err := s.Take([]Reading{r}, func() uint64 {
		switch {
		case r.Current:
			return s.live(at, v, model.QualityGood)
		case r.Published:
			return s.live(at, v, model.QualityStale)
		}
		return s.cfg.Tree.Head()
	})
	if err == nil {
		err = commit.Wait(s.t.Context())
	}
	return err
}

// send hands in readings whose values are their minutes.
func (s *sender) send(minutes ...float64) {
	s.t.Helper()
	for _, m := range minutes {
		s.must(s.take(s.minute(m), m))
	}
	s.recorder.drain()
}

// shows compares the series with a text of MINUTE=VALUE and MINUTE=REASON.
func (s *sender) shows(want string) {
	s.t.Helper()
	var got []string
	for _, p := range s.all(model.TypeFloat64, 1000) {
		var what any = p.Number(model.TypeFloat64)
		if !p.Good() {
			_, what = p.Quality()
		}
		got = append(got, fmt.Sprintf("%.0f=%v", float64(p.Time-s.began)/60_000, what))
	}
	if text := strings.Join(got, " "); text != want {
		s.t.Fatalf("got  %s\nwant %s", text, want)
	}
}

func TestLateReadingsFillASilence(t *testing.T) {
	s := newSender(t)
	s.clock.Store(s.minute(1))
	s.send(1)
	s.clock.Store(s.minute(6))
	s.live(s.minute(1), 1, model.QualityStale)
	s.recorder.drain()
	s.clock.Store(s.minute(30))
	s.send(30)
	s.shows("1=1 6=stale 30=30")
	s.send(20)
	s.shows("1=1 6=stale 20=20 25=no-data 30=30")
	s.send(4, 8)
	s.shows("1=1 4=4 8=8 13=no-data 20=20 25=no-data 30=30")
	s.send(16, 12, 26, 23)
	const whole = "1=1 4=4 8=8 12=12 16=16 20=20 23=23 26=26 30=30"
	s.shows(whole)
	before, err := s.LastRevision(t.Context())
	s.must(err)
	s.send(30, 1, 26, 12)
	s.shows(whole)
	if more, err := s.Revisions(t.Context(), before, 10); err != nil || before == 0 || len(more) > 0 {
		t.Errorf("repeats after revision %d caused %v: %v", before, more, err)
	}
}

func TestReadingOfBeforeTheLastMarkIsLive(t *testing.T) {
	s := newSender(t)
	s.clock.Store(s.minute(1))
	s.send(1)
	s.clock.Store(s.minute(6))
	s.live(s.minute(1), 1, model.QualityStale)
	s.recorder.drain()
	s.clock.Store(s.minute(7))
	s.send(4, 5)
	s.shows("1=1 4=4 5=5")
	s.clock.Store(s.minute(10))
	s.live(s.minute(5), 5, model.QualityStale)
	s.recorder.drain()
	s.shows("1=1 4=4 5=5 10=stale")
}

func TestAcknowledgedReadingsSurviveACrash(t *testing.T) {
	s := newSender(t)
	s.clock.Store(s.minute(2))
	s.send(-200, 1, 2)
	s.crash()
	s.clock.Store(s.minute(20))
	s.start()
	s.shows("-200=-200 -195=no-data 1=1 2=2 2=node-stopped")
	s.send(6, 10, 14, 18)
	s.shows("-200=-200 -195=no-data 1=1 2=2 6=6 10=10 14=14 18=18")
}

func TestReadingsWithOneTimeAreAllStored(t *testing.T) {
	for _, age := range []int64{1000, Hour} {
		s := newSender(t)
		s.clock.Add(2000)
		for _, v := range []float64{1, 2, 2, 3} {
			s.must(s.take(s.now()-age, v))
		}
		s.recorder.drain()
		s.expect(map[int64]string{1000: "[1 2 3]", Hour: "[1 2 3 no-data]"}[age])
	}
}

func TestOrderOfArrivalDoesNotMatter(t *testing.T) {
	rng := seedtest.Rand(t)
	for range 3 {
		s := newSender(t)
		s.clock.Store(s.minute(1000))
		var minutes []float64
		var want []string
		for m := 0.0; len(minutes) < 20; {
			step := float64(1 + rng.IntN(8))
			minutes, want = append(minutes, m), append(want, fmt.Sprintf("%v=%v", m, m))
			if step > 5 || len(minutes) == 20 {
				want = append(want, fmt.Sprintf("%v=no-data", m+5))
			}
			m += step
		}
		minutes = append(minutes, minutes[:5]...)
		rng.Shuffle(len(minutes), func(i, j int) { minutes[i], minutes[j] = minutes[j], minutes[i] })
		s.send(minutes...)
		s.shows(strings.Join(want, " "))
	}
}

func TestReadingBeyondRetentionIsRefused(t *testing.T) {
	s := newSender(t)
	s.rule.Retention, s.rule.RollupRetention = time.Hour, 2*time.Hour
	s.send(-100)
	_, imported := s.Import(t.Context(), keyOf(model.TypeFloat64), []Point{number(s.minute(-50), 1), number(s.minute(-130), 1)}, 1)
	for _, err := range []error{s.take(s.minute(-130), 1), imported} {
		if model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), "beyond retention") {
			t.Errorf("got %v", err)
		}
	}
	s.shows("-100=-100 -95=no-data")
}

func TestFullDiskIsNotAcknowledged(t *testing.T) {
	s := newSender(t)
	s.clock.Add(1000)
	s.full = model.Errorf(model.KindExhausted, "the disk is full")
	if err := s.take(s.now(), 1); err == nil || !strings.Contains(err.Error(), "the disk is full") {
		t.Errorf("got %v", err)
	}
}

func TestReadingIsStoredWhenItIsSentAgain(t *testing.T) {
	s := newSender(t)
	s.full = model.Errorf(model.KindExhausted, "the disk is full")
	if s.take(s.minute(-1), -1) == nil {
		t.Fatal("it was acknowledged")
	}
	s.full = nil
	s.send(-1)
	s.crash()
	s.start()
	s.expect("[-1 node-stopped]")
}

func TestBacklogClosesABrokenConnection(t *testing.T) {
	s := newSender(t)
	s.clock.Store(s.minute(1))
	s.send(1)
	s.clock.Store(s.minute(2))
	s.live(s.minute(1), 1, model.QualityNoReply)
	s.recorder.drain()
	s.clock.Store(s.minute(5))
	s.send(3, 4, 5)
	s.shows("1=1 3=3 4=4 5=5")
}

func TestImportIntoRecordedTime(t *testing.T) {
	s := newSender(t)
	s.number(60_000, 1)
	s.publish(60_000, model.TypeFloat64, model.Float64(1), model.QualityNoReply)
	s.number(28*60_000, 30)
	s.clock.Store(s.minute(60))
	var samples []Point
	for _, m := range []float64{1, 10, 28, 30, 40} {
		samples = append(samples, number(s.minute(m), m))
	}
	samples[3] = number(s.minute(30), 99)
	for _, want := range []Imported{{3, 1, 0}, {0, 1, 0}} {
		if got, err := s.ImportSamples(t.Context(), keyOf(model.TypeFloat64), slices.Clone(samples), lateHold); err != nil || got != want {
			t.Fatalf("got %+v, want %+v: %v", got, want, err)
		}
		s.shows("1=1 2=no-response 10=10 15=no-data 28=28 30=30 40=40 45=no-data")
	}
	s.number(0, 30)
	s.shows("1=1 2=no-response 10=10 15=no-data 28=28 30=30 40=40 45=no-data 60=30")
}

func TestImportAmongManySamples(t *testing.T) {
	s, key := newSender(t), keyOf(model.TypeFloat64)
	var dense []Point
	for i := range int64(3000) {
		dense = append(dense, number(s.began-4_000_000+i*1000, 1))
	}
	s.must(s.Insert(t.Context(), []Addition{{Key: &key, Points: dense}}))
	sparse := []Point{number(dense[5].Time+500, 2), dense[1500], number(dense[2900].Time, 2), number(dense[2950].Time+500, 2)}
	if got, err := s.ImportSamples(t.Context(), key, sparse, lateHold); err != nil || got != (Imported{2, 1, 0}) {
		t.Fatalf("got %+v: %v", got, err)
	}
	if all := s.all(model.TypeFloat64, 5000); len(all) != 3002 || slices.ContainsFunc(all, Point.IsGap) {
		t.Errorf("there are %d points, want 3002 samples", len(all))
	}
}
