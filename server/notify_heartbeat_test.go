package server

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// TestHeartbeatStopsWhileTheAlarmPathIsBroken breaks each stage in turn, and repairs it.
func TestHeartbeatStopsWhileTheAlarmPathIsBroken(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var beats, status atomic.Int64
	status.Store(http.StatusOK)
	watchdog := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { beats.Add(1) }))
	t.Cleanup(watchdog.Close)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	t.Cleanup(receiver.Close)

	n := &linkedNode{t: t, dir: t.TempDir()}
	if _, err := Init(t.Context(), n.dir, "berlin", nil); err != nil {
		t.Fatal(err)
	}
	n.Node = n.openedAt("berlin", "127.0.0.1:0")
	disk := &moody{Committer: n.commits.To}
	n.commits.To = disk
	n.run("berlin")
	n.must(creation("/channels/ops", "webhook", "url="+receiver.URL))
	n.must(creation("/routes/all", "route", "channel=/channels/ops"))
	n.must(creation("/devices/oven", "simulator"))
	n.must(creation("/channels/watchdog", "heartbeat", "url="+watchdog.URL, "route=/routes/all"))
	n.set("/channels/watchdog", "timeout", model.Duration(15*time.Second))
	n.set("/channels/watchdog", "interval", model.Duration(time.Second))
	if _, err := n.execute(creation("/channels/other", "heartbeat", "url="+watchdog.URL, "channel=/channels/absent")); err == nil {
		t.Error("a heartbeat names a channel that does not exist")
	}
	n.waits("/channels/ops:used_by", func(got string) bool { return strings.Contains(got, "/routes/all") })

	says := func(word string) func(string) bool {
		return func(got string) bool { return strings.Contains(got, word) }
	}
	beating := func() {
		t.Helper()
		before := beats.Load()
		n.until("the heartbeat is sent", func() bool { return beats.Load() > before })
		n.waits("/channels/watchdog:state", says("ok"))
	}
	stopped := func(why string) int64 {
		t.Helper()
		n.waits("/channels/watchdog:detail", says(why))
		return beats.Load()
	}
	beating()

	status.Store(http.StatusServiceUnavailable) // a temporary refusal is not a delivery
	n.must(creation("/alerts/always", "alert", "watch=/devices/oven:setpoint", "when=value > -1000"))
	count := stopped("/channels/ops cannot deliver: HTTP 503")
	disk.refuses.Store(true)
	stopped("the node cannot")
	if beats.Load() != count {
		t.Error("the heartbeat was sent while it was stopped")
	}
	disk.refuses.Store(false)
	status.Store(http.StatusOK)
	n.call("/channels/ops", "resend")
	beating()

	n.set("/routes/all", "enabled", model.Bool(false))
	stopped("the route /routes/all is disabled")
	n.set("/routes/all", "enabled", model.Bool(true))
	beating()

	receiver.Close()
	stopped("/channels/ops cannot")
}
