package devicehub

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// hanging is a driver whose probes ignore their cancellation, and so delay the answer the most.
type hanging struct {
	devices.Driver
	released <-chan struct{}
}

func (hanging) Schema() *model.Schema { return &model.Schema{Kind: "hanging"} }

func (d hanging) Discover(context.Context, netip.Addr, devices.Settings) (devices.Found, bool, error) {
	<-d.released
	return devices.Found{}, false, nil
}

func TestDiscoveryAnswersWellBeforeTheDeadline(t *testing.T) {
	const ms = time.Millisecond
	for timeout, spare := range map[time.Duration]time.Duration{
		time.Second: 250 * ms, 2 * time.Second: 750 * ms, 5 * time.Second: 750 * ms, 15 * time.Second: 1250 * ms, 10 * time.Minute: 1750 * ms,
	} {
		synctest.Test(t, func(t *testing.T) {
			hub := &Hub{tree: tree.New(tree.Config{}), log: hclog.NewNullLogger(), drivers: []devices.Driver{hanging{released: t.Context().Done()}}}
			k := &folderController{hub: hub, discovery: &hub.discovery}
			arguments := []model.Argument{{Name: "subnet", Value: model.String("192.0.0.0/20")}, {Name: "timeout", Value: model.Duration(30 * time.Second)}}

			deadline := time.Now().Add(timeout)
			ctx, cancel := context.WithDeadline(t.Context(), deadline)
			defer cancel()
			results, err := k.discover(ctx, arguments, access.Principal{})

			ended := controller.ArgumentsOf(results)["ended"].Text()
			if left := time.Until(deadline); err != nil || ended != discoveryDeadline || left != spare {
				t.Errorf("with %s, it ended as %q with %s to spare, want %s: %v", timeout, ended, left, spare, err)
			}
		})
	}
}
