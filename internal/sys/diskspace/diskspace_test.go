package diskspace

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
)

const (
	mib = 1 << 20
	// size has a reserve of 1,024 MiB.
	size = 100 << 30
)

func TestLargeFilesLeaveTheReserve(t *testing.T) {
	for name, c := range map[string]struct {
		floor      Floor
		free, most int64 // MiB
	}{
		"above the reserve":             {ForEvents, 1500, 476},
		"events are refused already":    {ForEvents, 900, 450},
		"the last space is for alerts":  {ForEvents, 40, 8},
		"a compaction uses the reserve": {ForAlerts, 1500, 1468},
		"a disk without a node":         {Nothing, 40, 40},
	} {
		d := Disk{Free: c.free * mib, Size: size}
		if err := d.check("/data", c.most*mib, c.floor); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		err := d.check("/data", c.most*mib+1, c.floor)
		if model.KindOf(err) != model.KindExhausted || !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "/data") {
			t.Errorf("%s: one byte more gives %v", name, err)
		}
	}

	if err := Check("/there/is/none", size, ForEvents); err != nil {
		t.Errorf("a disk that cannot be measured: %v", err)
	}
}

func TestWriteStopsBeforeTheReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			atLeast, real int64 // MiB
			begins, ends  bool
		}{{0, 460, true, true}, {0, 500, true, false}, {480, 500, false, false}} {
			var written atomic.Int64
			of := func(string) Disk { return Disk{Free: (1500 - written.Load()) * mib, Size: size} }
			err := watchedWrite(t.Context(), of, "/data", c.atLeast*mib, ForEvents, func(ctx context.Context) error {
				for ctx.Err() == nil && written.Add(1) < c.real {
					time.Sleep(2 * time.Millisecond)
				}
				return ctx.Err()
			})

			if d := of(""); d.Free < d.Reserve() || written.Load() > 0 != c.begins {
				t.Errorf("%+v: %d MiB were written", c, written.Load())
			}
			if c.ends && err != nil || !c.ends && !errors.Is(err, syscall.ENOSPC) {
				t.Errorf("%+v: %v", c, err)
			}
		}
	})
}
