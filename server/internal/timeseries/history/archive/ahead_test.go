package archive

import (
	"math/rand/v2"
	"testing"
	"time"

	"banyan/model"
)

func TestReadingsAheadOfTheClockKeepTheirTimes(t *testing.T) {
	s := newSender(t)
	s.clock.Store(s.minute(1))
	s.send(1, 1.5, 1.9, 1.7, 1.9, 1.5)
	s.expect("[1 1.5 1.7 1.9]")
	s.clock.Add(1000)
	s.live(s.minute(1.9), 1.9, model.QualityStale) // a failure ends the newest reading, and no earlier one
	s.recorder.drain()
	s.expect("[1 1.5 1.7 1.9 stale]")
	s.clock.Store(s.minute(3))
	s.send(3, 1.7, 1.5)
	s.expect("[1 1.5 1.7 1.9 stale 3]")
	for _, p := range s.all(model.TypeFloat64, 1000) {
		if p.Good() && p.Time != s.minute(p.Number(model.TypeFloat64)) {
			t.Errorf("%v is stored %d ms after the start", p.Number(model.TypeFloat64), p.Time-s.began)
		}
	}
}

// A burst takes a millisecond for each reading, so a quick restart begins among times that are in use.
func TestARestartAfterABurstLosesNoReading(t *testing.T) {
	for _, stage := range []string{"journal", "blocks", "not yet opened"} {
		s, sent := newSender(t), 0
		burst := func(count int) {
			var commit *Commit
			for range count {
				sent++
				r := Reading{Key: keyOf(model.TypeFloat64), Point: number(s.now(), float64(sent)), Source: model.Time(s.now() * 1e6), Published: true, Current: true}
				var err error
				commit, err = s.Take([]Reading{r}, func() uint64 { return s.live(s.now(), float64(sent), model.QualityGood) })
				s.must(err)
			}
			s.must(commit.Wait(t.Context()))
			s.recorder.drain()
		}
		s.clock.Add(10_000)
		burst(200)
		if stage == "blocks" {
			s.must(s.withDisk(t.Context(), true, func() error { return s.storeBuffers(t.Context(), keyOf(model.TypeFloat64)) }))
		}
		s.crash()
		s.clock.Add(50)
		s.start()
		if stage != "not yet opened" {
			s.must(s.withDisk(t.Context(), true, func() error { return nil }))
		}
		burst(20)
		stored := map[float64]bool{}
		for _, p := range s.all(model.TypeFloat64, 1000) {
			if p.Good() {
				stored[p.Number(model.TypeFloat64)] = true
			}
		}
		if len(stored) != sent {
			t.Errorf("%s: %d of %d readings are stored", stage, len(stored), sent)
		}
	}
}

func TestAnImportDoesNotCutARetention(t *testing.T) {
	r, rng, key := newRig(t), rand.New(rand.NewPCG(1, 1)), keyOf(model.TypeFloat64)
	part := Part{Hold: 60_000}
	for i := range int64(1000) {
		part.Samples = append(part.Samples, number(r.now()-Day+i*1000, rng.Float64()))
	}
	r.rule.Retention = 30 * 24 * time.Hour
	for _, c := range []struct {
		following int64
		dryRun    bool
		added     int // 0 for a refusal
		stored    bool
	}{{5_000_000, true, 0, false}, {5_000_000, false, 0, false}, {1000, true, 1000, false}, {1000, false, 1000, true}} {
		part.Following, part.DryRun = c.following, c.dryRun
		done, err := r.ImportPart(t.Context(), key, part)
		if done.Added != c.added || (c.added == 0) != (model.KindOf(err) == model.KindExhausted) || (len(r.all(model.TypeFloat64, 5000)) > 0) != c.stored {
			t.Fatalf("%+v: got %+v, %v", c, done, err)
		}
	}
	part.Following = 5_000_000
	if done, err := r.ImportPart(t.Context(), key, part); err != nil || done.Added != 0 {
		t.Errorf("a repetition needs no room: %+v, %v", done, err)
	}
	part.Samples, r.rule.Retention = []Point{number(r.now()-Hour, 1)}, 0
	if done, err := r.ImportPart(t.Context(), key, part); err != nil || done.Added != 1 {
		t.Errorf("without a retention the oldest samples give way: %+v, %v", done, err)
	}
}

func TestReadingWithoutATimeCoversNoOutage(t *testing.T) {
	s := newSender(t)
	send := func(value float64) {
		r := Reading{Key: keyOf(model.TypeFloat64), Point: number(s.now(), value), Source: model.Time(s.now() * 1e6), Published: true, Current: true}
		commit, err := s.Take([]Reading{r}, func() uint64 { return s.live(s.now(), value, model.QualityGood) })
		s.must(err)
		s.must(commit.Wait(t.Context()))
		s.recorder.drain()
	}
	s.clock.Add(10_000)
	send(1)
	s.crash()
	s.clock.Add(300_000)
	s.start()
	send(2) // before the file is open

	all, afterFirst := s.all(model.TypeFloat64, 1000), false
	for _, p := range all {
		if afterFirst && p.IsGap() {
			return
		}
		afterFirst = p.Good() && p.Number(model.TypeFloat64) == 1
	}
	t.Errorf("no gap follows the first reading: %v", all)
}
