package topologies

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// serveWithoutKeepAlive starts a server outside virtual time, which an open connection would stop.
func serveWithoutKeepAlive(t *testing.T, handle http.HandlerFunc) string {
	server := httptest.NewUnstartedServer(handle)
	server.Config.SetKeepAlivesEnabled(false)
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

// activeAt lets time pass, and returns the start of each active alert's message.
func (n *alertNetwork) activeAt(place string, after time.Duration) string {
	time.Sleep(after)
	var active []string
	for _, a := range n.alerts(place) {
		if a.GetActive() && a.GetSuppressed() == "" {
			active = append(active, strings.Join(strings.Fields(a.GetMessage())[:3], " "))
		}
	}
	return strings.Join(active, "; ")
}

func (n *alertNetwork) countTransitions(kind string) (count int) {
	for _, e := range n.transitions("/alerts") {
		if strings.HasSuffix(e.GetName(), kind) {
			count++
		}
	}
	return count
}

func TestSiteThatFailsSomePollsIsOneAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var requests atomic.Int64
	var fails atomic.Pointer[func(request int64) bool]
	fail := func(f func(int64) bool) { fails.Store(&f) }
	never := func(int64) bool { return false }
	fail(never)
	url := serveWithoutKeepAlive(t, func(w http.ResponseWriter, _ *http.Request) {
		if (*fails.Load())(requests.Add(1)) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})

	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		n.create("berlin", "/devices/shop", "http", "url="+url)
		n.same("a healthy site", n.activeAt("berlin", time.Minute), "")
		n.same("its checks", n.checkCells("berlin", "failed-polls", "state"), "")

		fail(func(request int64) bool { return request%2 == 0 })
		n.same("every second request fails", n.activeAt("berlin", 8*time.Minute), "shop works only")
		n.restart("berlin")
		n.same("after a restart", n.activeAt("berlin", time.Minute), "shop works only")
		fail(func(int64) bool { return true })
		n.same("every request fails", n.activeAt("berlin", 22*time.Second), "shop is down")
		fail(never)
		n.same("it has answered for a while", n.activeAt("berlin", 5*time.Minute) != "", true)
		n.same("it is steady", n.activeAt("berlin", 6*time.Minute), "")

		raised, cleared := n.countTransitions("raised"), n.countTransitions("cleared")
		random, first := rand.New(rand.NewPCG(1, 2)), requests.Load()
		fail(func(request int64) bool { return request == first+1 || request > first+2 && random.IntN(2) == 0 })
		n.same("random failures", n.activeAt("berlin", 30*time.Minute), "shop is down")
		n.same("alerts", n.countTransitions("raised")-raised, 1)
		n.same("recoveries", n.countTransitions("cleared")-cleared, 0)
		fail(never)
		n.same("it is steady again", n.activeAt("berlin", 11*time.Minute), "")
	})
}

func TestRedirectToAnotherHostCanBeAccepted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	empty := func(http.ResponseWriter, *http.Request) {}
	login, apology := serveWithoutKeepAlive(t, empty), serveWithoutKeepAlive(t, empty)
	var to atomic.Value
	to.Store(login)
	url := serveWithoutKeepAlive(t, func(w http.ResponseWriter, r *http.Request) {
		if to.Load() != "" {
			http.Redirect(w, r, to.Load().(string), http.StatusFound)
		}
	})

	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		leadsTo := func(target, want string) {
			n.Helper()
			to.Store(target)
			n.same("the alerts of a redirect to "+target, n.activeAt("berlin", time.Minute), want)
		}
		n.create("berlin", "/devices/shop", "http", "url="+url)
		leadsTo(login, "")
		n.restart("berlin")
		leadsTo(apology, "shop now redirects")
		leadsTo(login, "")
		leadsTo(apology, "shop now redirects")
		n.mustCallChecks("berlin", "accept", "path=/devices/shop")
		leadsTo(apology, "")
		leadsTo("", "")
		leadsTo(apology, "shop now redirects")
		leadsTo("", "")

		n.set("berlin", "/devices/shop:url", url+"/other")
		leadsTo(login, "")
	})
}

func TestCoverageOfDeadAndDisabledDevices(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	url := serveWithoutKeepAlive(t, func(http.ResponseWriter, *http.Request) {})
	dead := serveWithoutKeepAlive(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		n.create("berlin", "/devices/shop", "http", "url="+dead)
		time.Sleep(time.Minute)
		n.expectHoles("berlin", "/", "watched", "unknown awaited 1")
		n.set("berlin", "/devices/shop:url", url)
		time.Sleep(time.Minute)
		n.expectHoles("berlin", "/", "watched", "hole only-reachability 1")

		n.set("berlin", "/devices/shop:enabled", "false")
		n.expectHoles("berlin", "/", "watched", "")
		n.restartAfter("berlin", 23*time.Hour)
		n.expectHoles("berlin", "/", "watched", "")
		n.set("berlin", "/devices/shop:timeout", "4s")
		n.restartAfter("berlin", 2*time.Hour)
		n.expectHoles("berlin", "/", "watched", "hole long-disabled 1")
		n.set("berlin", "/devices/shop:enabled", "true")
		n.set("berlin", "/devices/shop:enabled", "false")
		n.expectHoles("berlin", "/", "watched", "")
	})
}

// TestSlowSiteIsAWarning lowers the threshold, because a request takes no virtual time.
func TestSlowSiteIsAWarning(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	url := serveWithoutKeepAlive(t, func(http.ResponseWriter, *http.Request) {})
	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		n.create("berlin", "/devices/shop", "http", "url="+url)
		n.same("a fast site", n.activeAt("berlin", 6*time.Minute), "")
		n.mustCallChecks("berlin", "set", "path=/devices/shop", "check=site-slow", "warning=0")
		n.same("slow for a while", n.activeAt("berlin", 4*time.Minute), "")
		n.same("slow for long", n.activeAt("berlin", 2*time.Minute), "shop takes 0s")
	})
}

// flakyServer is a website and an exporter with a full disk, whose status a test chooses for each request.
type flakyServer struct {
	requests atomic.Int64
	status   atomic.Pointer[func(request int64) int]
}

func (s *flakyServer) answer(status func(request int64) int) { s.status.Store(&status) }

func (s *flakyServer) always(status int) { s.answer(func(int64) int { return status }) }

func (s *flakyServer) serve(w http.ResponseWriter, _ *http.Request) {
	status := (*s.status.Load())(s.requests.Add(1))
	w.WriteHeader(status)
	for name, value := range map[string]int{"size_bytes": 1e9, "avail_bytes": 1e7, "free_bytes": 1e7, "readonly": 0, "device_error": 0} {
		fmt.Fprintf(w, "node_filesystem_%s{device=\"/dev/sda1\",fstype=\"ext4\",mountpoint=\"/var\"} %d\n", name, value)
	}
}

func TestMessagesAboutFailingPollsTellTheTruth(t *testing.T) {
	needs.Time(t)
	shop := &flakyServer{}
	shop.always(http.StatusOK)
	url := serveWithoutKeepAlive(t, shop.serve)
	withInbox(t, func(n *alertNetwork, in *inbox) {
		n.create("berlin", "/routes/ops", "route", "channel=/channels/push", "paths=/devices/shop")
		n.create("berlin", "/devices/shop", "http", "url="+url)
		time.Sleep(time.Minute)
		message := func() string { return n.alerts("berlin")[0].GetMessage() }

		first := shop.requests.Load()
		shop.answer(func(request int64) int { return map[bool]int{true: 500, false: 200}[request == first+1] })
		time.Sleep(time.Minute)
		shop.always(http.StatusBadGateway)
		in.expect(n, time.Minute, "team", "shop is down", "502")
		shop.always(http.StatusOK)
		in.expect(n, 30*time.Minute, "team", "RESOLVED", "!Lasted: 2 min", "!Lasted: 3 min", "!Lasted: 4 min")

		shop.answer(func(request int64) int { return map[bool]int{true: 503, false: 200}[request%2 == 0] })
		in.expect(n, 8*time.Minute, "team", "some of the time", "The last error: ", "503", "!Value:", time.Now().UTC().Format("Since: 2006-01-02 15:04"))
		shop.always(http.StatusOK)
		in.expect(n, 30*time.Minute, "team", "RESOLVED", "Lasted: 7 min")

		shop.answer(func(request int64) int { return map[bool]int{true: 503, false: 200}[request%4 < 2] })
		time.Sleep(15 * time.Minute)
		n.contains("a device that is down half of the time", message(), "(failed in about 50 % of its polls)")
		shop.always(http.StatusServiceUnavailable)
		time.Sleep(30 * time.Minute)
		n.contains("a device that is down for good", message(), "shop is down (failed): ")
	})
}

func TestFailedPollsDelayNoOtherCheck(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	host := &flakyServer{}
	host.answer(func(request int64) int { return map[bool]int{true: 503, false: 200}[request%2 == 0] })
	url := serveWithoutKeepAlive(t, host.serve)
	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		n.create("berlin", "/devices/app", "prometheus", "url="+url, "profile=node-exporter")
		n.omits("before its delay", n.activeAt("berlin", 4*time.Minute), "app: the file")
		n.contains("soon after its delay", n.activeAt("berlin", 2*time.Minute), "app: the file")
	})
}
