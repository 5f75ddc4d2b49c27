package topologies

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"banyan/model"
)

// The receiver hangs up until another member leads.
func TestHeavyClusterLetsAnotherMemberDeliver(t *testing.T) {
	t.Parallel()
	var reachable, paged atomic.Bool
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		if !reachable.Load() {
			panic(http.ErrAbortHandler)
		}
		paged.Store(true)
	}))
	defer receiver.Close()

	c := upClusters(t, "network: delivery\nnodes: {hq: {members: 3}}")
	c.create("hq", "/channels/ops", "webhook", map[string]model.Value{"url": model.String(receiver.URL)})
	c.create("hq", "/routes/all", "route", map[string]model.Value{"channel": model.String("/channels/ops")})
	c.create("hq", "/devices/pump", "simulator", nil)
	first := c.whole("hq")
	c.create("hq", "/alerts/wet", "alert", map[string]model.Value{"watch": model.String("/devices/*:setpoint"), "when": model.String("true")})

	c.until("a page from another member", func() error {
		reachable.Store(c.whole("hq") != first)
		if !paged.Load() {
			return errors.New("none has arrived")
		}
		return nil
	})
}
