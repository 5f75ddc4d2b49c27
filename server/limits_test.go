package server

import (
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"

	"connectrpc.com/connect"
)

// stoppedClock is a clock that a test moves.
type stoppedClock struct{ at atomic.Int64 }

func (c *stoppedClock) now() time.Time                 { return time.Unix(0, c.at.Load()) }
func (c *stoppedClock) pass(d time.Duration) time.Time { return time.Unix(0, c.at.Add(int64(d))) }

// limited is a node whose limits go by a clock that stands still.
func limited(t *testing.T) (*running, *stoppedClock) {
	n := startNode(t)
	clock := &stoppedClock{}
	clock.at.Store(time.Now().UnixNano())
	n.auth.Limits.Now = clock.now
	return n, clock
}

func (r *running) setLimits(rate, burst, streams int64) {
	r.must(setRequest("/system", auth.SettingAPIRate, model.Int64(rate)))
	r.must(setRequest("/system", auth.SettingAPIBurst, model.Int64(burst)))
	r.must(setRequest("/system", auth.SettingAPIStreams, model.Int64(streams)))
}

// TestTooManyRequests checks that each token has one rate limit shared by REST, JSON and gRPC, that
// the allowance refills over time, and that a change of the settings applies at once.
func TestTooManyRequests(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, clock := limited(t)
	other := n.login(AdminName, n.password)
	n.setLimits(10, 6, 0)
	ways := []func(token string) int{
		func(token string) int { return n.rest(token, http.MethodGet, "/session", "").status },
		func(token string) int {
			status, _ := n.post(apiv1connect.SessionServiceWhoProcedure, token, "{}")
			return status
		},
		func(token string) int {
			_, err := n.api(token, connect.WithGRPC()).Get(t.Context(), &apiv1.GetRequest{Address: "/system:api_rate"})
			if err == nil {
				return http.StatusOK
			}
			if connect.CodeOf(err) == connect.CodeResourceExhausted {
				return http.StatusTooManyRequests
			}
			return 0
		},
	}
	for round := range 2 {
		for i := range 9 {
			want := http.StatusOK
			if i >= 6 {
				want = http.StatusTooManyRequests
			}
			if got := ways[i%3](n.token); got != want {
				t.Errorf("round %d, request %d: %d", round, i, got)
			}
		}
		if got := ways[round](other); got != http.StatusOK {
			t.Errorf("another token: %d", got)
		}
		clock.pass(600 * time.Millisecond)
	}
	clock.pass(-600 * time.Millisecond)
	answer := n.rest(n.token, http.MethodGet, "/session", "")
	if p := answer.problem(t); p.Kind != "exhausted" || answer.header.Get("Retry-After") != "1" || p.Remedy == "" {
		t.Errorf("%v %s", answer.header, answer.raw)
	}
	_, err := n.api(n.token).Get(t.Context(), &apiv1.GetRequest{Address: "/system:api_rate"})
	var refused *connect.Error
	if !asConnect(err, &refused) || refused.Meta().Get("Retry-After") != "1" {
		t.Errorf("%v", err)
	}
	n.setLimits(0, 1, 0)
	for range 20 {
		if got := ways[0](n.token); got != http.StatusOK {
			t.Errorf("without a limit: %d", got)
		}
	}
	for _, wrong := range []int64{-1, auth.MaxAPIRate + 1} {
		if _, err := n.execute(n.admin(), setRequest("/system", auth.SettingAPIRate, model.Int64(wrong))); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%d: %v", wrong, err)
		}
	}
}

func asConnect(err error, to **connect.Error) bool {
	e, is := err.(*connect.Error) //nolint:errorlint // clients return it as it is
	*to = e
	return is
}

// TestRateOfAUser checks that a user's own rate limit overrides the node's.
func TestRateOfAUser(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, _ := limited(t)
	n.user("robot", rule("/devices/**", model.RightView))
	token := n.login("robot", "correct horse")
	n.must(setRequest("/users/robot", auth.SettingAPIRate, model.Int64(2)))
	var statuses []int
	for range 6 {
		statuses = append(statuses, n.rest(token, http.MethodGet, "/session", "").status)
	}
	for i, status := range statuses {
		if (status == http.StatusOK) != (i < 4) {
			t.Errorf("%v", statuses)
			break
		}
	}
}

// TestStrangersAreCountedByAddress checks that unauthenticated clients get a lower limit per address,
// that wrong tokens and login attempts count towards it, and that a valid token is unaffected.
func TestStrangersAreCountedByAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, clock := limited(t)
	refused := 0
	for i := range auth.StrangerBurst + 20 {
		status := 0
		switch i % 3 {
		case 0:
			status = n.rest("", http.MethodGet, "/node", "").status
		case 1:
			status = n.rest(auth.SessionPrefix+strconv.Itoa(i), http.MethodGet, "/session", "").status
		case 2:
			status, _ = n.post(apiv1connect.NodeServiceInfoProcedure, "", "{}")
		}
		if status == http.StatusTooManyRequests {
			refused++
		}
	}
	if refused < 15 || refused > 22 { // the login of the test itself came before
		t.Errorf("%d of %d were refused", refused, auth.StrangerBurst+20)
	}
	if answer := n.rest("", http.MethodPost, "/session", `{"name":"admin","password":"x"}`); answer.status != http.StatusTooManyRequests {
		t.Errorf("%d %s", answer.status, answer.raw)
	}
	if response, err := n.client.Get(n.url() + "/healthz"); err != nil || response.StatusCode != http.StatusTooManyRequests || response.Header.Get("Retry-After") != "1" {
		t.Errorf("%v, %v", response, err)
	} else {
		_ = response.Body.Close()
	}
	if answer := n.rest(n.token, http.MethodGet, "/node", ""); answer.status != http.StatusOK {
		t.Errorf("%d %s", answer.status, answer.raw)
	}
	clock.pass(time.Second)
	if answer := n.rest("", http.MethodGet, "/node", ""); answer.status != http.StatusOK {
		t.Errorf("%d %s", answer.status, answer.raw)
	}
}

// TestStrangersHaveBoundedRoom checks that addresses beyond the tracking limit share one counter, and
// that idle addresses free their slots.
func TestStrangersHaveBoundedRoom(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, clock := limited(t)
	address := func(i int) string {
		return "10." + strconv.Itoa(i>>16) + "." + strconv.Itoa(i>>8&255) + "." + strconv.Itoa(i&255) + ":1"
	}
	for i := range auth.MostStrangers + 50 {
		if err := n.auth.Limits.Admit(&auth.Caller{}, address(i)); err != nil {
			t.Fatalf("%d: %v", i, err)
		}
	}
	var err error
	for i := range auth.StrangerBurst {
		err = n.auth.Limits.Admit(&auth.Caller{}, address(auth.MostStrangers+i))
	}
	if model.KindOf(err) != model.KindExhausted || len(n.auth.Limits.Strangers) != auth.MostStrangers {
		t.Errorf("%v, %d addresses", err, len(n.auth.Limits.Strangers))
	}
	clock.pass(auth.ForgetAfter)
	if err := n.auth.Limits.Admit(&auth.Caller{}, address(auth.MostStrangers+1000)); err != nil || len(n.auth.Limits.Strangers) != 1 {
		t.Errorf("%v, %d addresses", err, len(n.auth.Limits.Strangers))
	}
	// All IPv6 addresses of one host count as one.
	for i := range auth.StrangerBurst {
		err = n.auth.Limits.Admit(&auth.Caller{}, "[2001:db8::"+strconv.FormatInt(int64(i+1), 16)+"]:1")
	}
	if err != nil || model.KindOf(n.auth.Limits.Admit(&auth.Caller{}, "[2001:db8::ffff:1]:1")) != model.KindExhausted {
		t.Errorf("%v, and one more is let in", err)
	}
}

// TestTooManyStreams checks that streams of all kinds count towards a token's limit, and that ending
// one frees its slot.
func TestTooManyStreams(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.setLimits(0, 1, 3)
	first := n.watch(n.token, "/system:name")
	first.next()
	n.watch(n.token, "/system:name").next()
	n.follow(n.token, "/system").next()
	if answer := n.rest(n.token, http.MethodGet, "/watch?address=/system:name", ""); answer.status != http.StatusTooManyRequests {
		t.Errorf("%d %s", answer.status, answer.raw)
	}
	if err := n.watch(n.token, "/system:name").end(); connect.CodeOf(err) != connect.CodeResourceExhausted {
		t.Error(err)
	}
	other := n.login(AdminName, n.password)
	n.watch(other, "/system:name").next()
	n.setLimits(0, 1, 4)
	if s := n.events(n.client, n.token, "/system:name"); s.status != http.StatusOK || s.next().name != "snapshot" {
		t.Errorf("%d", s.status)
	}
}

// TestRequestsRaceForWhatIsLeft checks that exactly the allowed number of concurrent requests is
// admitted.
func TestRequestsRaceForWhatIsLeft(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, _ := limited(t)
	n.setLimits(1, 100, 0)
	caller := &auth.Caller{Principal: access.Principal{}, Allowance: &auth.Allowance{}}
	var in atomic.Int64
	var all sync.WaitGroup
	for range 16 {
		all.Go(func() {
			for range 50 {
				if n.auth.Limits.Admit(caller, "") == nil {
					in.Add(1)
				}
			}
		})
	}
	all.Wait()
	if in.Load() != 100 {
		t.Errorf("%d got in", in.Load())
	}
}
