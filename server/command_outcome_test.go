package server

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/command"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
)

// stubborn is a plc that takes every command, and keeps showing "old".
type stubborn struct {
	*plc
	devices.Shaper
	writes atomic.Int64
}

func (s *stubborn) Open(settings devices.Settings) (devices.Device, error) {
	d, err := s.plc.Open(settings)
	s.Shaper, _ = d.(devices.Shaper)
	return s, err
}

func (s *stubborn) Write(ctx context.Context, _ int, _ model.Value, _ devices.Publisher) error {
	s.writes.Add(1)
	command.Expect(ctx, command.Check{Within: 500 * time.Millisecond, Look: func(context.Context) command.Observation {
		return command.Observation{State: command.Differs, Found: "old"}
	}})
	return nil
}

func TestCommandOutcomeReachesEveryTier(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	device := &stubborn{plc: newPLC()}
	site, region, hq := makeNodeWith(t, "site", []devices.Driver{device}), makeNode(t, "region"), makeNode(t, "hq")
	createPLC(site, "/devices/plc")
	linkUp(site, region, "site", "/site", "operate")
	linkUp(region, hq, "region", "/north", "operate")
	hq.waits("/north/site/devices/plc:a", is("polled a good"))

	const notFollowed = "not-followed: the device shows old"
	for i, c := range []struct {
		confirm, queued bool
		outcome         string
	}{
		{true, false, "not-followed"}, {true, true, "not-followed"}, {false, false, "sent"}, {false, true, "sent"},
	} {
		q := setRequest("/north/site/devices/plc", "a", model.String("new"))
		q.ID, q.Confirm = [16]byte{byte(i + 1)}, c.confirm
		if c.queued {
			q.Until = model.TimeOf(time.Now().Add(time.Minute))
			_, _ = hq.execute(q)
			hq.fate(q.ID, model.FateDone)
		}
		for range 2 { // as after a lost response
			if done, err := hq.execute(q); err != nil || done.Command.GetOutcome() != c.outcome || done.Command.GetProvisional() == c.confirm {
				t.Errorf("%+v: %v, %v", c, done.Command, err)
			}
		}

		for _, n := range []*linkedNode{site, hq} {
			n.until("the audit log has "+notFollowed, func() bool {
				rows, _, _ := n.store.Audit(t.Context(), store.AuditQuery{Operation: "confirm", Limit: 100})
				return slices.ContainsFunc(rows, func(r store.AuditRow) bool {
					return r.Request == q.ID && r.Outcome == notFollowed && strings.Contains(r.What, "new")
				})
			})
		}
		if got := device.writes.Load(); got != int64(i+1) {
			t.Errorf("%+v: %d commands have arrived as %d", c, i+1, got)
		}
	}
}
