package sdnotify

import (
	"context"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAStartThatProgressesGetsMoreTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hangsAfter = 10 * time.Minute
		began := time.Now()
		work := func() uint64 {
			busy, all := min(time.Since(began), hangsAfter), time.Since(began)
			bursts := all / (20 * time.Second) // as measured, a process that hangs does 50 KB a second
			return uint64(busy.Seconds()*300e3) + uint64(bursts)*1e6
		}
		var extended, fed time.Duration
		notify := func(state ...string) error {
			if slices.Contains(state, "EXTEND_TIMEOUT_USEC=120000000") {
				extended = time.Since(began)
			}
			if slices.Contains(state, "WATCHDOG=1") {
				fed = time.Since(began)
			}
			return nil
		}

		ctx, stop := context.WithTimeout(t.Context(), time.Hour)
		defer stop()
		reportProgress(ctx, progressEvery, work, notify)
		if (extended-hangsAfter).Abs() > maxStall || fed != extended+maxStall-progressEvery {
			t.Errorf("the timeout was last extended after %s, and the watchdog last fed after %s", extended, fed)
		}
	})
}

func TestReadingAndAllocatingAreWork(t *testing.T) {
	before := workDone()
	program, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	if done := workDone() - before; done < uint64(len(program)) {
		t.Errorf("reading %d bytes counts as %d", len(program), done)
	}
}

func TestASlowAnswerStillFeedsTheWatchdog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 30 * time.Second
		slow := func(ctx context.Context) bool {
			time.Sleep(20 * time.Second)
			return ctx.Err() == nil
		}
		last, longest := time.Now(), time.Duration(0)
		notify := func(...string) error {
			longest, last = max(longest, time.Since(last)), time.Now()
			return nil
		}

		ctx, stop := context.WithTimeout(t.Context(), 10*time.Minute)
		defer stop()
		feedWatchdog(ctx, timeout, slow, notify)
		if longest == 0 || longest >= timeout {
			t.Errorf("the longest time between two keep-alives is %s", longest)
		}
	})
}
