package setup

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"banyan/pki"

	"github.com/hashicorp/go-hclog"
)

func TestFirstStartWaitsForTheClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &FirstStart{Log: hclog.NewNullLogger()}
		b.File.Data = t.TempDir()
		time.Sleep(time.Until(time.Date(2025, 12, 31, 23, 0, 0, 0, time.UTC)))
		if err := b.awaitClock(t.Context()); err != nil || !pki.ClockIsSet(time.Now()) {
			t.Errorf("it went on at %s: %v", time.Now(), err)
		}

		refusals := []pki.Refusal{pki.NotYetValid, pki.ExpiredLeaf, pki.InvitationUsed}
		err := b.retry(t.Context(), "", time.Minute, func(context.Context) error {
			next := refusals[0]
			refusals = refusals[1:]
			return pki.Refuse(next, next.String())
		})
		if len(refusals) > 0 {
			t.Errorf("it gave up at: %v", err)
		}
	})
}
