package server

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestStopDuringARemoteWriteRepeatsNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, store, at := makeNode(t, "site"), startRemoteStore(t, time.Time{}), time.Now().Add(-30*time.Minute)
	target, err := url.Parse(store.url)
	if err != nil {
		t.Fatal(err)
	}
	// The store takes the first request, and confirms it only when the node is stopping.
	var first sync.Once
	taken, proxy := make(chan struct{}), httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(*http.Response) error {
		first.Do(func() {
			close(taken)
			for !strings.Contains(n.log.String(), "stopping") && t.Context().Err() == nil {
				<-time.After(20 * time.Millisecond)
			}
		})
		return nil
	}
	slow := httptest.NewServer(proxy)
	t.Cleanup(slow.Close)
	createFromText(t, n.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	importMinutes(t, n.Node, "/devices/sim:setpoint", 1, at)
	createFromText(t, n.Node, "/history/out", "remote-write", "url="+slow.URL, "variables=setpoint", "every=100ms")
	<-taken
	n.stop()
	n.start("site")
	waitForJobs(t, n.Node, "/history/out")
	if sent, _ := store.count(at); sent != 1 {
		t.Errorf("a sample was sent %d times", sent)
	}
}
