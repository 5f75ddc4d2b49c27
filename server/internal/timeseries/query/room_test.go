package query

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// admitted starts a query of 1,000 steps with some selectors, and gives up waiting after a second.
func admitted(t *testing.T, e *Engine, c class, series ...int) (*source, bool) {
	ctx, cancel := context.WithTimeout(context.WithValue(t.Context(), classKey{}, c), time.Second)
	defer cancel()
	s := &source{reader: &reader{engine: e}, cost: &cost{steps: 1000}}
	for _, n := range series {
		if s.admitSeries(ctx, n) != nil {
			return s, false
		}
	}
	return s, true
}

func TestLargeQueriesTakeTurnsOnlyIfTheyDoNotFit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const each = 400_000 * pointBytes
		for spare, most := range map[int64]int{0: 1, each: 1, 2 * each: 2, 4 * each: 4} {
			e := New(Config{SpareMemory: func() int64 { return spare }})
			var last *source
			for i := range most {
				var runs bool
				if last, runs = admitted(t, e, forUser, 200, 200); !runs {
					t.Fatalf("with %d bytes, large query %d waits", spare, i)
				}
			}

			_, large := admitted(t, e, forUser, 100, 100)
			_, small := admitted(t, e, forUser, 199)
			_, rule := admitted(t, e, forRule, 200)
			time.AfterFunc(time.Second/2, last.releaseRoom)
			if _, next := admitted(t, e, forUser, 400); large || !small || !rule || !next {
				t.Errorf("with %d bytes, admitted: one more %t, a small one %t, a rule %t, the next %t", spare, large, small, rule, next)
			}
		}
	})
}
