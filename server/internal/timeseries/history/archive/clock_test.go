package archive

import (
	"fmt"
	"testing"
	"time"

	"banyan/model"
)

// jump sets the clock, and makes the archive see that.
func (r *rig) jump(by int64) {
	from := time.UnixMilli(r.clock.Add(1000))
	to := time.UnixMilli(r.clock.Add(by))
	r.cfg.LastJump = func() (time.Time, time.Time) { return from, to }
	r.recorder.drain()
}

func TestNoValueHoldsThroughAJump(t *testing.T) {
	r := newRig(t)
	r.number(1000, 1)
	r.store()
	r.jump(Day)
	r.number(1000, 2)
	r.expect("[1 clock clock 1 2]")

	r.jump(-Day)
	r.number(1000, 3)
	const want = "[1 clock 2 3 clock 1 2 clock]" // the last four are dated tomorrow
	r.expect(want)
	r.store()
	r.expect(want)
}

func TestNoValueHoldsThroughAStall(t *testing.T) {
	r := newRig(t)
	r.number(1000, 1)
	r.recorder.stalled.Store(&stall{r.clock.Add(1000), r.clock.Add(Hour)})
	r.recorder.drain()
	r.number(1000, 2)
	r.expect("[1 node-stopped 1 2]")
}

func TestValueHoldsAgainOnceTheClockHasPassedItsGap(t *testing.T) {
	r := newRig(t)
	r.number(1000, 1)
	r.jump(Day)
	r.jump(-Day)
	r.clock.Add(2 * Day)
	r.recorder.drain()
	r.expect("[1 clock 1 clock 1 clock 1]")
}

// fallBehind is jump for a clock that was right.
func (r *rig) fallBehind(by int64) {
	from := time.UnixMilli(r.clock.Load() + 1000)
	r.cfg.SetBackFrom = func() time.Time { return from }
	r.jump(-by)
}

// expectRevised compares the float points that the revisions cover.
func (r *rig) expectRevised(want string) {
	r.t.Helper()
	r.must(r.flush(r.t.Context(), false))
	revisions, err := r.Revisions(r.t.Context(), 0, 1000)
	r.must(err)
	var got []any
	for _, p := range r.all(model.TypeFloat64, 1000) {
		for _, revision := range revisions {
			if _, reason := p.Quality(); p.Time >= revision.From && p.Time < revision.Until && p.Good() {
				got = append(got, p.Number(model.TypeFloat64))
			} else if p.Time >= revision.From && p.Time < revision.Until {
				got = append(got, reason)
			}
		}
	}
	if fmt.Sprint(got) != want {
		r.t.Errorf("revised are %v, want %s", got, want)
	}
}

func TestClockBehindHidesNothingFromReaders(t *testing.T) {
	for name, c := range map[string]struct {
		by                   int64
		behind, revised, all string
	}{
		"within a value":    {Day / 2, "[2 3]", "[2 3 clock 1]", "[1 2 3 clock 1 2 clock clock 3]"},
		"across a change":   {3000, "[2 2 3]", "[2 2 3]", "[1 2 2 3 clock clock clock 3]"},
		"before the series": {2 * Day, "[2 3]", "[2 3 clock clock]", "[2 3 clock clock 1 2 clock clock 3]"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.number(1000, 1)
			r.number(Day, 2)
			r.store()
			r.fallBehind(c.by)
			r.number(2500, 3)
			r.expectRevised(c.behind)

			r.jump(c.by)
			r.must(r.restoreCoveredValues(t.Context(), 0))
			r.expect(c.all)
			r.expectRevised(c.revised)
		})
	}
}

func TestStopEndsWhatAClockBehindHasCovered(t *testing.T) {
	r := newRig(t)
	r.number(1000, 1)
	r.clock.Add(Day)
	r.fallBehind(Hour * 5)
	r.number(1000, 2)
	r.must(r.finish(t.Context()))

	r.clock.Add(Day)
	r.restart()
	r.number(1000, 3)
	r.expect("[1 2 clock 1 clock 3]")
}

func TestSmallStepsBackAreRevisedToo(t *testing.T) {
	r := newRig(t)
	r.number(Hour, 1)
	r.number(-30_000, 2)
	r.number(Hour, 3)
	r.expectRevised("[2]")

	r.crash()
	r.clock.Add(-Hour / 2)
	r.start()
	r.must(r.withDisk(t.Context(), false, func() error { return nil }))
	r.number(1000, 4)
	r.expectRevised("[2 4]")
}

func TestCorrectionOfAClockAheadRevisesNothing(t *testing.T) {
	r := newRig(t)
	r.number(1000, 1)
	r.jump(Day)
	r.jump(-Day)
	r.number(1000, 2)
	r.expectRevised("[]")
}

func TestStopShowsBeforeSamplesFromTheFuture(t *testing.T) {
	r := newRig(t)
	r.number(Day, 1)
	r.store()
	r.clock.Add(-Day)
	r.restart()
	r.number(1000, 2)
	r.store()

	r.clock.Add(Hour)
	r.restart()
	r.number(1000, 3)
	r.expect("[node-stopped 2 node-stopped 3 1 node-stopped]")
}

func TestRetentionGoesByTheCutoff(t *testing.T) {
	r := newRig(t)
	r.rule.Retention, r.rule.RollupRetention = time.Hour, time.Hour
	r.number(1000, 1)
	r.number(1000, 2)
	r.store()
	trusting, began := r.cfg.Cutoff, r.cfg.Now()
	r.cfg.Cutoff = func(age time.Duration) time.Time { return began.Add(-age) }
	r.number(365*Day, 3)
	r.store()
	r.must(r.expire(t.Context(), r.settings.Load()))
	r.expect("[1 2 3]")

	r.cfg.Cutoff = trusting
	r.must(r.expire(t.Context(), r.settings.Load()))
	if got := r.all(model.TypeFloat64, 10); len(got) > 2 {
		t.Errorf("nothing expires: %v", got)
	}
}
