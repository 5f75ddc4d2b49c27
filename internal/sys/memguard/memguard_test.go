package memguard

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
)

const mib = 1 << 20

// heap has 100 MiB to spare, in which garbage stays until it is collected.
type heap struct{ live, garbage, peak atomic.Int64 }

func (h *heap) guard() *Guard {
	return New(Memory{
		Headroom: func() int64 { return (100 - h.live.Load() - h.garbage.Load()) * mib },
		Collect:  func() { h.garbage.Store(0) },
	}, "the query", "ask for less")
}

// work takes a MiB each millisecond.
func (h *heap) work(size int64) func(context.Context) error {
	return func(ctx context.Context) error {
		var taken int64
		for ; taken < size && ctx.Err() == nil; taken++ {
			h.peak.Store(max(h.peak.Load(), h.live.Add(1)+h.garbage.Load()))
			time.Sleep(time.Millisecond)
		}
		h.live.Add(-taken)
		h.garbage.Add(taken)
		return ctx.Err()
	}
}

func TestOnlyWorkThatCannotFitIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		garbage int64
		sizes   []int64
		refused int32
	}{
		"it fits":                   {0, []int64{99}, 0},
		"it fits without garbage":   {80, []int64{99}, 0},
		"it is too large":           {0, []int64{500}, 1},
		"each fits alone":           {0, []int64{70, 70, 70}, 0},
		"one is beside a large one": {0, []int64{70, 500}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var h heap
			h.garbage.Store(c.garbage)
			g := h.guard()

			var refused atomic.Int32
			var running sync.WaitGroup
			for _, size := range c.sizes {
				running.Go(func() {
					err := g.Run(t.Context(), h.work(size))
					if err == nil {
						return
					}
					refused.Add(1)
					if model.KindOf(err) != model.KindExhausted || !strings.Contains(err.Error(), "ask for less, or give the node more memory") {
						t.Errorf("%s: %v", name, err)
					}
				})
			}
			running.Wait()

			if refused.Load() != c.refused || h.peak.Load() > 115 {
				t.Errorf("%s: %d were refused, with a peak of %d MiB", name, refused.Load(), h.peak.Load())
			}
		})
	}
}

func TestSecondAttemptThatRunsOutOfTimeNamesTheMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Millisecond)
		defer cancel()
		var h heap
		if err := h.guard().Run(ctx, h.work(500)); !errors.Is(err, ErrNoMemory) {
			t.Error(err)
		}
	})
}

func TestOtherErrorsAreNotRetried(t *testing.T) {
	calls, failed := 0, errors.New("failed")
	err := new(heap).guard().Run(t.Context(), func(context.Context) error {
		calls++
		return failed
	})
	if calls != 1 || !errors.Is(err, failed) {
		t.Errorf("%d calls ended with %v", calls, err)
	}
}

func TestCheckDoesNotCountGarbage(t *testing.T) {
	var h heap
	h.live.Store(50)
	h.garbage.Store(40)
	if err := h.guard().Check(50 * mib); err != nil {
		t.Error(err)
	}
	if err := h.guard().Check(51 * mib); !errors.Is(err, ErrNoMemory) {
		t.Errorf("too much gives %v", err)
	}

	h.live.Store(120)
	if err := h.guard().Check(mib); err != nil {
		t.Errorf("little, beyond the limit: %v", err)
	}
}

func TestRoomIsHeldUntilTheAnswerIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for sending, wait := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: maxSending} {
			r := &Room{Spare: func() int64 { return mib }}
			request, cancel := context.WithTimeout(t.Context(), sending)
			r.Grow(mib)
			r.ReleaseWhenSent(request, mib)

			began := time.Now()
			if err := r.Reserve(t.Context(), mib); err != nil || time.Since(began) != wait {
				t.Errorf("behind a client that takes %s: %v after %s", sending, err, time.Since(began))
			}
			cancel()
		}
	})
}
