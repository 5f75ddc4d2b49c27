package statuspages

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

func TestUptimeIsNotCachedForAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int64
		var hangs atomic.Bool
		s := New(Config{
			Env: controller.Env{Now: time.Now, Log: hclog.NewNullLogger()},
			Timeline: func(ctx context.Context, _ access.Principal, _ *tree.Context, period tally.Period) (tally.Timeline, error) {
				reads.Add(1)
				if hangs.Load() {
					<-t.Context().Done() // it even ignores its timeout
				}
				return tally.Timeline{{At: period.From, State: tally.Up}}, ctx.Err()
			},
		})
		go s.runReads(t.Context()) //nolint:errcheck // it always returns nil

		c, seen := &cache{}, visibleServices{services: []visibleService{{name: "Shop", devices: make([]tree.Context, 1)}}}
		isShown := func() bool {
			defer synctest.Wait()
			return s.uptimeOf(c, seen, time.Now())[seen.services[0].key()] != nil
		}
		for range 20 {
			if !isShown() {
				t.Fatal("the uptime is missing while history answers")
			}
			time.Sleep(pageTTL)
		}
		if reads.Load() != 4 {
			t.Errorf("history was read %d times in 100 s, want 4", reads.Load())
		}

		hangs.Store(true)
		lastRead := c.uptime.at
		for isShown() {
			if servedUntil := time.Since(lastRead) + pageTTL; servedUntil >= time.Minute {
				t.Fatalf("uptime is served for %s", servedUntil)
			}
			time.Sleep(time.Second)
		}
		began := time.Now()
		if isShown() || time.Since(began) > 0 {
			t.Errorf("a later visitor waited %s for the read that hangs, or got old uptime", time.Since(began))
		}
	})
}
