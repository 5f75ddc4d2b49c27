package devicetest

import (
	"context"
	"maps"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"banyan/devices"
	"banyan/internal/testing/cuttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// Peer is a test's server, for RunWithBrokenPeer.
type Peer = cuttest.Server

// RunWithBrokenPeer polls and streams with a peer that stalls, hangs up or sends a wrong value, at each
// byte of its answers in turn. In every case the device must not panic, must return when its context
// ends, and must leave no goroutine behind. Because of that last check, a test whose server runs in
// its own process must stop the server with defer.
//
// instead overrides sample.yaml, as for Run. The peer's address in it is replaced with a proxy's.
func RunWithBrokenPeer(t *testing.T, driver devices.Driver, peer Peer, instead devices.Settings) {
	t.Helper()
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() {
		waittest.Eventually(t, func() error { return goleak.Find(before) }) // a closed device may still cancel its subscriptions
	})
	s := &suite{driver: driver, own: driver.Schema(), schema: devices.Complete(driver.Schema()), overrides: []devices.Settings{instead}}
	given := s.withOverrides(s.read(t, "sample.yaml"))

	cuttest.AtEachByte(t, peer, func(ctx context.Context, address string) error {
		settings := maps.Clone(given)
		for name, value := range instead {
			if value.Type() == model.TypeString {
				settings[name] = model.String(strings.ReplaceAll(value.Text(), peer.Address, address))
			}
		}
		return s.pollAndStream(ctx, settings)
	})
}

// pollAndStream returns the error of the first poll. A stream runs until ctx ends.
func (s *suite) pollAndStream(ctx context.Context, settings devices.Settings) error {
	resolved, err := devices.Resolve(s.schema, settings)
	if err != nil {
		return err
	}
	d, err := s.driver.Open(resolved)
	if err != nil {
		return err
	}
	defer d.Close()

	record := NewRecorder(s.shapeOf(d))
	if err := d.Poll(ctx, record); err != nil {
		return err
	}
	if stream, streams := d.(devices.Streamer); streams {
		var polling sync.WaitGroup
		defer polling.Wait()
		polling.Go(func() { _ = d.Poll(ctx, record) }) // some devices subscribe in a poll
		_ = stream.Stream(ctx, record)                 // it ends with an error in any case
	}
	return nil
}
