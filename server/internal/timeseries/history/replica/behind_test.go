package replica

import (
	"errors"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/runs"
)

func TestHowFarAMemberIsBehind(t *testing.T) {
	run := func(have int64) runs.Run {
		return runs.Run{ID: 2, Start: 1000, End: 1000 + 2000*have, Have: have, Known: have}
	}
	earlier := runs.Run{ID: 1, End: 900, Have: 1, Known: 1, Closed: true, Earlier: true}
	for want, c := range map[string]struct {
		seen  status
		lacks time.Duration
	}{
		stateCopying:     {status{runs: runs.List{earlier, run(3)}}, 4 * time.Second},
		stateCatchingUp:  {status{runs: runs.List{run(5)}}, 0},
		stateUnsupported: {status{err: model.Errorf(model.KindUnsupported, "too old")}, 0},
		stateUnknown:     {status{err: errors.New("no answer")}, 0},
	} {
		if lacks, state := c.seen.behind(runs.List{earlier, run(5)}); lacks != c.lacks || state != want {
			t.Errorf("got %s and %s, want %s and %s", lacks, state, c.lacks, want)
		}
	}
}
