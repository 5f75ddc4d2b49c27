package usage

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/moduletest"
)

func TestDailyCountsSurviveRestartsAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		var r *Recorder
		var present atomic.Pointer[Counts]
		measure := func() []Measurement {
			if counts := present.Load(); counts != nil {
				return []Measurement{{ID: "1", Name: "acme", Counts: *counts}}
			}
			return nil
		}
		n := moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
			r = &Recorder{Env: n.Env, Measure: measure}
			return []controller.Module{{Name: "usage", Tasks: []controller.Task{{Name: "usage", Run: r.Run}}}}
		})
		start := time.Now().UTC() // a bubble begins at midnight on the first of a month
		hold := func(counts *Counts) {
			present.Store(counts)
			time.Sleep(90 * time.Second)
		}
		stopUntil := func(at time.Time) {
			n.Stop()
			present.Store(nil)
			time.Sleep(time.Until(at))
			n.Restart()
			synctest.Wait()
		}

		hold(&Counts{5, 1, 2, 3})
		hold(&Counts{3, 1, 4, 3})
		stopUntil(start.Add(day - 2*time.Minute))
		hold(&Counts{1, 1, 1, 1})
		hold(&Counts{Unknown, Unknown, 1, Unknown}) // over midnight
		stopUntil(start.Add(3 * day))
		hold(&Counts{7, 0, 1, 0})

		days, err := r.Month(t.Context(), "1", start)
		want := []Counts{{5, 1, 4, 3}, {Unknown, Unknown, 1, Unknown}, Unmeasured, {7, 0, 1, 0}, Unmeasured}
		if err != nil || !slices.Equal(days[:5], want) {
			t.Fatalf("got %v, %v, want %v", days[:5], err, want)
		}

		for _, c := range []struct {
			at   time.Time
			kept bool
		}{{start.AddDate(0, KeptMonths+1, -1), true}, {start.AddDate(0, KeptMonths+1, 0), false}} {
			stopUntil(c.at) // this store does not watch the clock, so downtime counts as age
			all, _ := r.Tenants(t.Context())
			days, _ = r.Month(t.Context(), "1", start)
			if (len(all) == 1) != c.kept || (days[0] == want[0]) != c.kept {
				t.Errorf("at %v: got %v and %v", c.at, all, days[0])
			}
		}
	})
}

func TestTwentyFiveWholeMonthsAreKept(t *testing.T) {
	for _, day := range []int{1, 31} {
		r := &Recorder{Env: controller.Env{Now: func() time.Time { return time.Date(2027, 1, day, 0, 0, 0, 0, time.UTC) }}}
		if got := r.KeptFrom(); got != "2024-12-01" {
			t.Errorf("on day %d: got %s", day, got)
		}
	}
}
