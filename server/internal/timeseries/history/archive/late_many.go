package archive

import (
	"context"

	"banyan/server/internal/timeseries/history/archive/fill"
)

// Backfilled is what became of the samples of Backfill. The others were there already.
type Backfilled struct {
	Imported
	Expired int   // beyond retention
	Why     error // of the first of those
}

// Backfill is ImportSamples for many series in few transactions. Samples beyond retention are
// skipped, and the others stored. The keys are distinct, and Through is not used.
func (a *Archive) Backfill(ctx context.Context, late []Addition, hold int64) (done Backfilled, err error) {
	now, plans := a.now(), make([]planned, 0, len(late))
	a.intake.turn.Lock()
	defer a.intake.turn.Unlock()
	for _, one := range late {
		rule := a.settings.Load().RuleOf(*one.Key)
		readings := make([]fill.Reading, 0, len(one.Points))
		for _, p := range one.Points {
			if err := rule.checkAge(one.Key.Type, p.Time, now); err == nil {
				readings = append(readings, fill.Reading{Point: p, Hold: hold, Until: fill.ValidUntil(p.Time, hold, now)})
			} else {
				done.Expired++
				if done.Why == nil {
					done.Why = err
				}
			}
		}
		if len(readings) == 0 {
			continue
		}
		p, err := a.plan(ctx, *one.Key, readings, true)
		if err != nil {
			return done, err
		}
		plans = append(plans, p)
	}
	done.Imported, err = a.carryOut(ctx, plans)
	return done, err
}
