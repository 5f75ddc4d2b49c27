package archive

import (
	"context"

	"banyan/server/internal/timeseries/history/archive/fill"
)

// Backfilled counts the outcomes of the samples of Backfill. Samples in no count were already stored.
type Backfilled struct {
	Imported
	Expired int   // beyond retention
	Why     error // the error for the first expired sample
}

// Backfill is ImportSamples for many series in few transactions. Samples beyond retention are
// skipped, and the others stored. The keys are distinct, and Through is not used.
func (a *Archive) Backfill(ctx context.Context, late []Addition, hold int64) (done Backfilled, err error) {
	now, plans := a.now(), make([]latePlan, 0, len(late))
	a.intake.lateMu.Lock()
	defer a.intake.lateMu.Unlock()
	for _, add := range late {
		rule := a.settings.Load().RuleOf(*add.Key)
		readings := make([]fill.Reading, 0, len(add.Points))
		for _, p := range add.Points {
			if err := rule.checkAge(add.Key.Type, p.Time, now); err == nil {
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
		p, err := a.planAndReserve(ctx, *add.Key, readings, true)
		if err != nil {
			return done, err
		}
		plans = append(plans, p)
	}
	done.Imported, err = a.executePlans(ctx, plans)
	return done, err
}
