package query

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/internal/sys/memguard"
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
			time.AfterFunc(time.Second/2, last.releaseMemory)
			if _, next := admitted(t, e, forUser, 400); large || !small || !rule || !next {
				t.Errorf("with %d bytes, admitted: one more %t, a small one %t, a rule %t, the next %t", spare, large, small, rule, next)
			}
		}
	})
}

func TestOnlyUsersAreRefusedForLackOfMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := New(Config{Memory: &memguard.Memory{Headroom: func() int64 { return -1 }, Collect: func() {}}})
		for _, c := range []class{forUser, forRule, forTenantRule} {
			// Virtual time passes only while the query waits for a place.
			for range cap(e.slots[c]) {
				e.slots[c] <- struct{}{}
			}
			freeing := time.AfterFunc(time.Second, func() { <-e.slots[c] })

			_, err := e.Instant(context.WithValue(t.Context(), classKey{}, c), access.Principal{}, "vector(1)", time.Now())
			if c == forUser && !errors.Is(err, memguard.ErrNoMemory) || c != forUser && err != nil {
				t.Errorf("class %d: %v", c, err)
			}
			freeing.Stop()
		}
	})
}

func TestAnswerThatCannotBeEncodedIsRefused(t *testing.T) {
	const points = 200_000
	for _, c := range []struct {
		class
		headroom int64
		refused  bool
	}{{forUser, 2 * points * protobufPointBytes, false}, {forUser, points, true}, {forRule, points, false}} {
		e := New(Config{Memory: &memguard.Memory{Headroom: func() int64 { return c.headroom }, Collect: func() {}}})
		ctx := context.WithValue(t.Context(), classKey{}, c.class)
		answer, err := e.Instant(ctx, access.Principal{}, "vector(1)[200s:1ms]", time.Now())
		if errors.Is(err, memguard.ErrNoMemory) != c.refused || !c.refused && len(answer.GetSeries()[0].GetValues()) != points {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
