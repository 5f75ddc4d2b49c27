package archive

import (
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
	r.jump(Day)
	r.number(1000, 2)
	r.expect("[1 no-data 1 2]")

	r.jump(-Day)
	r.number(1000, 3)
	const want = "[1 no-data 2 3 1 2 no-data]" // the last three are dated tomorrow
	r.expect(want)
	r.store()
	r.expect(want)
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
