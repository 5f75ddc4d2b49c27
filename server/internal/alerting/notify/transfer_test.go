package notify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

func TestMembersTakeTurnsAtADeadReceiver(t *testing.T) {
	var state turns
	var got []string
	began, leader := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), "a"
	for minute := range 48 * 60 {
		others := slices.DeleteFunc([]string{"a", "b", "c"}, func(member string) bool { return member == leader })
		if member, after := state.next(leader, others, time.Time{}, began.Add(time.Duration(minute)*time.Minute)); member != "" {
			leader, state = member, after
			got = append(got, fmt.Sprint(member, minute))
		}
	}
	if want := "b0 c1 a16 b17 a77 c78 a318 b319 a1279 c1280 a2720 b2721"; strings.Join(got, " ") != want {
		t.Errorf("the leaders and their minutes are %v, want %s", got, want)
	}

	member, after := state.next(leader, []string{"a"}, state.At.Add(time.Minute), state.At.Add(firstRoundPause))
	if member != "a" || after.Pause != firstRoundPause {
		t.Errorf("after a delivery, the next outage goes to %q with a pause of %s", member, after.Pause)
	}
}

func TestOnlyAnUnansweredPageMovesTheLeadership(t *testing.T) {
	for name, c := range map[string]struct {
		event, tenant   string
		unreached, want bool
	}{
		"no answer": {message.EventRaised, "", true, true},
		"a refusal": {message.EventRaised, "", false, false},
		"an end":    {message.EventResolved, "", true, false},
		"a tenant":  {message.EventRaised, "acme", true, false},
	} {
		now, l := time.Now(), &lane{tenant: c.tenant}
		l.append(&delivery{Notification: *message.Sample("id", "hq", c.event, "critical", "hot", now)})
		l.noteReach(&failure{Unreached: c.unreached}, now)
		if early, late := l.isCutOff(now.Add(time.Second)), l.isCutOff(now.Add(transferAfter)); early || late != c.want {
			t.Errorf("%s: cut off at once: %t, and later: %t", name, early, late)
		}
	}
}

func TestLeaderStepsDownOnlyForAVoterThatDoesBetter(t *testing.T) {
	done := make(chan struct{})
	close(done)
	before, since := noon.Add(-time.Second), noon.Add(time.Second)
	nobody, found := &inquiry{began: noon, done: done}, &inquiry{began: noon, done: done, successor: "b"}
	for name, c := range map[string]struct {
		latest *inquiry
		silence
		age  time.Duration
		want step
	}{
		"the first failure":               {nil, silence{attempted: before}, 0, stepAsk},
		"the voters are still trying":     {&inquiry{began: noon}, silence{attempted: since, cutOff: true}, time.Hour, stepWait},
		"gone for all":                    {nobody, silence{attempted: since, cutOff: true}, askAgainAfter / 2, stepWait},
		"gone for all, in a backoff":      {nobody, silence{attempted: before, cutOff: true}, time.Hour, stepWait},
		"gone for all, and failed again":  {nobody, silence{attempted: since, cutOff: true}, askAgainAfter, stepAsk},
		"perhaps back for all":            {found, silence{attempted: before, cutOff: true}, time.Hour, stepRetry},
		"gone for the leader, for a time": {found, silence{attempted: since}, time.Second, stepWait},
		"gone for the leader":             {found, silence{attempted: since, cutOff: true}, time.Hour, stepTransfer},
	} {
		if got := c.latest.next(c.silence, noon.Add(c.age)); got != c.want {
			t.Errorf("%s: got step %d, want %d", name, got, c.want)
		}
	}
}

func TestVoterDoesBetterOnlyIfTheLeaderGetsNoAnswer(t *testing.T) {
	gets := func(answered bool) probe {
		return func(context.Context, []byte) ([]byte, error) { return marshal(probeReply{Answered: answered}), nil }
	}
	for _, c := range []struct{ voter, leader, want bool }{{true, false, true}, {true, true, false}, {false, false, false}, {false, true, false}} {
		if got, err := doesBetter(t.Context(), nil, gets(c.voter), gets(c.leader)); got != c.want || err != nil {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}

func TestVoterWithAnAnswerGoesBeforeOneThatCannotBeAsked(t *testing.T) {
	ask := func(ctx context.Context, member string) (bool, error) {
		if member == "old" {
			return false, errors.ErrUnsupported
		}
		if !backoff.Sleep(ctx, map[string]time.Duration{"answered": time.Second, "silent": time.Minute}[member]) {
			return false, ctx.Err()
		}
		return member == "answered", nil
	}
	for _, c := range []struct {
		voters, want string
		after        time.Duration
	}{
		{"", "", 0},
		{"silent silent", "", time.Minute},
		{"silent old", "old", time.Minute},
		{"silent old answered", "answered", time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			if got := findSuccessor(t.Context(), strings.Fields(c.voters), ask); got != c.want || time.Since(began) != c.after {
				t.Errorf("of %q, %q was chosen after %s", c.voters, got, time.Since(began))
			}
		})
	}
}

// serveRaw returns the address of a server that treats each connection in the same way.
func serveRaw(t *testing.T, serve func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			serve(conn)
			_ = conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestVoterTriesEveryKindOfChannelWithoutAMessage(t *testing.T) {
	answers := func(schema *model.Schema, pairs ...string) bool {
		t.Helper()
		raw, err := new(Prober).Serve(t.Context(), marshal(newProbeRequest(schema, settingsWith(t, schema.Kind, pairs...))))
		if err != nil {
			t.Fatal(err)
		}
		return string(raw) == `{"answered":true}`
	}
	mail := []string{"tls=none", "from=banyan@example.com", "to=ops@example.com"}

	for name, address := range map[string]string{
		"is closed": porttest.Reserve(t),
		"hangs up":  serveRaw(t, func(net.Conn) {}),
		"is silent": serveRaw(t, func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }),
	} {
		for schema, pairs := range map[*model.Schema][]string{
			&webhookSchema:      {"secret_url=http://" + address + "/hook"},
			&alertmanagerSchema: {"url=https://" + address},
			&emailSchema:        append(mail, "server="+address),
			&xmppSchema:         {"server=" + address, "username=banyan@example.com", "to=ops@example.com"},
		} {
			if answers(schema, append(pairs, "timeout=100ms")...) {
				t.Errorf("%s: a port that %s counts as an answer", schema.Kind, name)
			}
		}
	}

	receiver := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodOptions || r.RequestURI != "*" || r.Header.Get("Authorization") != "" {
			t.Errorf("the receiver got %s %s with %v", r.Method, r.RequestURI, r.Header)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	receiver.Config.DisableGeneralOptionsHandler = true
	receiver.Start()
	defer receiver.Close()
	for _, schema := range []*model.Schema{&webhookSchema, &alertmanagerSchema} {
		if !answers(schema, "url="+receiver.URL+"/hook", "token=hush-hush") {
			t.Errorf("%s: HTTP 503 does not count as an answer", schema.Kind)
		}
	}
	busy := serveRaw(t, func(conn net.Conn) { _, _ = io.WriteString(conn, "421 busy\r\n") })
	if !answers(&emailSchema, append(mail, "server="+busy)...) {
		t.Error("SMTP 421 does not count as an answer")
	}
}
