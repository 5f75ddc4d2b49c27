package server

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"
)

// firstID is the ID with which a tail begins, before any event.
func (s *eventStream) firstID() string {
	s.t.Helper()
	for s.lines.Scan() {
		if id, is := strings.CutPrefix(s.lines.Text(), "id: "); is {
			return id
		}
	}
	s.t.Fatalf("%d: it does not begin: %v", s.status, s.lines.Err())
	return ""
}

// happens appends an event.
func (r *running) happens(path, message, severity string) {
	r.t.Helper()
	_, err := r.eventsAPI(r.token).Append(r.t.Context(), &apiv1.AppendRequest{Path: path, Events: []*apiv1.Event{{Message: message, Severity: severity}}})
	if err != nil {
		r.t.Error(err)
	}
}

// TestRESTTailGoesOn checks that a client that keeps reconnecting with its last event ID gets each
// visible, matching event once and in order.
func TestRESTTailGoesOn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/shown")
	n.simulator("/devices/hidden")
	n.user("alice", rule("/devices/shown", model.RightView))
	alice := n.login("alice", "correct horse")
	n.happens("/devices/shown", "before", "error")
	const path = "/tail?severity=warning&name=message"
	begun := n.eventsOf(n.client, alice, path, "")
	last := begun.firstID()
	_ = begun.body.Close() // before anything came
	const all = 200
	written := make(chan int, all)
	go func() {
		defer close(written)
		for i := range all {
			n.happens("/devices/hidden", "hidden", "error")
			n.happens("/devices/shown", "small", "info")
			n.happens("/devices/shown", fmt.Sprintf("number %d.", i), "error")
			written <- i
		}
	}()
	defer func() {
		for range written { //nolint:revive // until it ends
		}
	}()
	seed := seedtest.Seed(t)
	random, cuts := rand.New(rand.NewPCG(seed, 0)), 0
	for next, there := 0, -1; next < all; cuts++ {
		for away := min(next+random.IntN(10), all-1); there < away; { // some come meanwhile
			there = <-written
		}
		s := n.eventsOf(n.client, alice, path+"&last=5", last)
		for range min(1+random.IntN(20), all-next) {
			e := s.next()
			if e.name != "event" || !strings.Contains(e.data, fmt.Sprintf(`"message":"number %d."`, next)) {
				t.Fatalf("seed %d: after %d cuts, in place of number %d: %+v", seed, cuts, next, e)
			}
			last = e.id
			next++
		}
		_ = s.body.Close()
	}
	t.Logf("cut %d times", cuts)
}

// TestRESTTail checks that the newest events are sent first, that an ID beyond the end of the log
// suppresses nothing, and that the timing of hidden events is not revealed.
func TestRESTTail(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for _, message := range []string{"one", "two", "three"} {
		n.happens("/system", message, "info")
	}
	began, err := strconv.ParseInt(n.eventsOf(n.client, n.token, "/tail?name=nothing", "").firstID(), 10, 64)
	if at := model.EventKey(began).Time(); err != nil || at%model.Time(time.Millisecond) != 0 {
		t.Errorf("who is told nothing hears that something came at %s, %v", at, err)
	}
	s := n.eventsOf(n.client, n.token, "/tail?name=message&last=2", "")
	ahead := n.eventsOf(n.client, n.token, "/tail?name=message", "9000000000000000000")
	ahead.firstID()
	n.happens("/system", "four", "info")
	for _, want := range []string{"two", "three", "four"} {
		if e := s.next(); !strings.Contains(e.data, `"`+want+`"`) || !strings.Contains(e.data, `"key":"`+e.id+`"`) {
			t.Errorf("in place of %s: %+v", want, e)
		}
	}
	if e := ahead.next(); !strings.Contains(e.data, `"four"`) {
		t.Errorf("%+v", e)
	}
	if left := n.rest(n.token, http.MethodDelete, "/session", ""); left.status != http.StatusOK {
		t.Errorf("%d %s", left.status, left.raw)
	}
	if e := s.next(); e.name != "problem" || e.id != "" || !strings.Contains(e.data, "unauthenticated") {
		t.Errorf("%+v", e)
	}
}

// TestRESTTailRefuses checks that a malformed event ID is refused.
func TestRESTTailRefuses(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for _, last := range []string{"x", "-1", "1.5"} {
		if wrong := n.eventsOf(n.client, n.token, "/tail", last); wrong.status != http.StatusBadRequest {
			t.Errorf("%q is answered with %d", last, wrong.status)
		}
	}
}
