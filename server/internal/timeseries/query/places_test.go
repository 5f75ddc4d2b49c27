package query

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
)

func TestLargeQueriesTakeTurnsOnASmallNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for memory, most := range map[int64]int{256 << 20: 1, 1 << 30: 2, 0: 4} {
			e := New(Config{Memory: memory})
			admitted := func(c class, series ...int) (*source, bool) {
				ctx, cancel := context.WithTimeout(context.WithValue(t.Context(), classKey{}, c), time.Second)
				defer cancel()
				s := &source{reader: &reader{engine: e}, cost: &cost{steps: 1000}}
				for _, n := range series {
					if err := s.admitSeries(ctx, n); model.KindOf(err) == model.KindTimeout {
						return s, false
					}
				}
				return s, true
			}

			var last *source
			for i := range most {
				var runs bool
				if last, runs = admitted(forUser, 200, 200); !runs {
					t.Fatalf("with %d bytes, large query %d waits", memory, i)
				}
			}
			_, large := admitted(forUser, 100, 100)
			_, small := admitted(forUser, 199)
			_, rule := admitted(forRule, 200)
			last.releaseLarge()
			if _, next := admitted(forUser, 200); large || !small || !rule || !next {
				t.Errorf("with %d bytes, admitted: one more %t, a small one %t, a rule %t, the next %t", memory, large, small, rule, next)
			}
		}
	})
}
