package command

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOutcomes(t *testing.T) {
	for name, c := range map[string]struct {
		seen, later           State
		from, within, timeout time.Duration
		settle                time.Duration
		want                  Outcome
		took                  time.Duration
	}{
		"at once":                      {seen: Shown, want: Confirmed},
		"on its hand switch":           {seen: Blocked, later: Shown, want: NotFollowed},
		"in the last moment":           {seen: Differs, later: Shown, from: DefaultWait, want: Confirmed, took: DefaultWait},
		"never":                        {seen: Differs, later: Differs, want: NotFollowed, took: DefaultWait},
		"slow by its profile":          {seen: Differs, later: Shown, from: 20 * time.Second, within: 20 * time.Second, want: Confirmed, took: 20 * time.Second},
		"unreadable afterwards":        {seen: Differs, later: Unseen, want: Unknown, took: DefaultWait},
		"the caller has too little":    {seen: Differs, later: Differs, timeout: 4 * time.Second, want: Unknown, took: 3 * time.Second},
		"overwritten in the next scan": {seen: Shown, later: Differs, settle: ScanTime, want: NotFollowed, took: DefaultWait},
		"still there after a scan":     {seen: Shown, later: Shown, settle: ScanTime, want: Confirmed, took: ScanTime},
	} {
		synctest.Test(t, func(t *testing.T) {
			tracker, began := &Tracker{Confirm: true}, time.Now()
			ctx := With(t.Context(), tracker)
			if c.timeout > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, c.timeout)
				defer cancel()
			}
			Expect(ctx, Check{Seen: Observation{State: c.seen}, Within: c.within, Settle: c.settle, Look: func(context.Context) Observation {
				if time.Since(began) < c.from {
					return Observation{State: c.seen}
				}
				return Observation{State: c.later}
			}})
			if got := tracker.Await(ctx); got.Outcome != c.want || got.Provisional || time.Since(began) != c.took {
				t.Errorf("%s: %q after %s, want %s after %s", name, got, time.Since(began), c.want, c.took)
			}
		})
	}
}

func TestDeviceThatStillMovesIsNeitherConfirmedNorNotFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := &Tracker{Confirm: true}
		ctx, cancel := context.WithTimeout(With(t.Context(), tracker), 30*time.Second)
		defer cancel()
		Expect(ctx, Check{Travel: time.Minute, Look: func(context.Context) Observation { return Observation{State: Moving, Found: "40"} }})

		const want = "unknown: the device shows 40; it is still moving; the request's timeout ended before the device's time was up"
		if got := tracker.Await(ctx).String(); got != want {
			t.Errorf("the outcome is %q", got)
		}
	})
}

func TestCommandsGoFirstWithoutStarvingPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var turn Turn
		var order strings.Builder
		_ = turn.Take(t.Context())
		impatient, cancel := context.WithCancel(t.Context())
		for _, who := range "xpp" + strings.Repeat("c", 10) {
			ctx := map[rune]context.Context{'x': impatient, 'p': t.Context(), 'c': With(t.Context(), &Tracker{})}[who]
			go func() {
				if turn.Take(ctx) == nil {
					order.WriteRune(who)
					turn.Free()
				}
			}()
			synctest.Wait()
		}
		cancel()
		synctest.Wait()
		turn.Free()
		synctest.Wait()
		if got := order.String(); got != "ccccccccpccp" || turn.taken {
			t.Errorf("the order is %s, and taken is %v", got, turn.taken)
		}
	})
}

func TestOverwrittenValueIsFoundWhenNobodyWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := &Tracker{Later: func(Report) {}}
		overwritten := func(context.Context) Observation { return Observation{State: Differs} }
		Expect(With(t.Context(), tracker), Check{Seen: Observation{State: Shown}, Settle: ScanTime, Look: overwritten})
		first := tracker.Report().String()
		if final := tracker.Await(t.Context()).String(); first != "confirmed so far" || final != "not followed" {
			t.Errorf("the outcome is %q, and then %q", first, final)
		}
	})
}
