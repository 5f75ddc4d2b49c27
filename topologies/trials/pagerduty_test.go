package trials

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// pagerDuty mocks the Events API and the REST API, with one incident on a page.
type pagerDuty struct {
	mu           sync.Mutex // guards all
	severities   map[string]string
	acknowledged []string // incidents as JSON; their ID is their deduplication key
	polls        int
}

func (p *pagerDuty) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()

	offset, _ := strconv.Atoi(r.FormValue("offset"))
	switch {
	case r.URL.Path == "/v2/enqueue":
		var event struct {
			Key     string `json:"dedup_key"`
			Payload struct{ Severity string }
		}
		if json.NewDecoder(r.Body).Decode(&event) == nil && p.severities[event.Key] == "" {
			p.severities[event.Key] = event.Payload.Severity
		}
	case r.Header.Get("Authorization") != "Token token=rest-key":
		w.WriteHeader(http.StatusUnauthorized)
	case p.polls == 0:
		p.polls++
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusTooManyRequests)
	case r.URL.Path == "/incidents":
		if offset == 0 {
			p.polls++
		}
		end := min(offset+1, len(p.acknowledged))
		_, _ = fmt.Fprintf(w, `{"incidents": %s, "more": %t}`, p.acknowledged[offset:end], end < len(p.acknowledged))
	default:
		key := strings.Split(r.URL.Path, "/")[2]
		_, _ = fmt.Fprintf(w, `{"alerts": [{"alert_key": %q, "severity": %q}]}`, key, p.severities[key])
	}
}

func (p *pagerDuty) await(n deskTrial, what string, holds func() bool) {
	n.Helper()
	n.until(what, alertDeadline, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return holds()
	})
}

// acknowledge returns when a poll has been handled that saw it.
func (p *pagerDuty) acknowledge(n deskTrial, key, acknowledger string) {
	n.Helper()
	p.await(n, "the page for "+key, func() bool { return p.severities[key] != "" })

	p.mu.Lock()
	const incident = `{"id": %q, "acknowledgements": [{"at": %q, "acknowledger": {"type": %q, "summary": "the responder"}}]}`
	p.acknowledged = append(p.acknowledged, fmt.Sprintf(incident, key, time.Now().Format(time.RFC3339Nano), acknowledger))
	handled := p.polls + 2
	p.mu.Unlock()
	p.await(n, "two polls", func() bool { return p.polls >= handled })
}

func TestAlertIsAcknowledgedInPagerDuty(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	service := &pagerDuty{severities: map[string]string{}}
	server := httptest.NewServer(service)
	t.Cleanup(server.Close)

	const users = `users: {hq: {bob: [{pattern: "/channels/**", right: administer}, {pattern: "/**", right: view}]}}`
	n := deskTrial{start(t, alertTiers+users, nil)}
	hot := hotAlert(n)
	n.create("berlin", "/alerts/hot", "alert", "watch=/devices/*:setpoint", "warning_at=80", "critical_at=90", "message=hot")
	n.create("berlin", "/incident-policies/all", "incident-policy")
	n.create("hq", "/channels/pd", "webhook", "preset=pagerduty", "url="+server.URL+"/v2/enqueue", "token=routing-key",
		"api_url="+server.URL, "api_token=wrong", "api_interval=1s")
	n.create("hq", "/routes/all", "route", "channel=/channels/pd", "group_interval=0s")
	n.awaitText("hq", "/channels/pd:api_problem", "HTTP 401")
	n.setText("hq", "/channels/pd:api_token", "rest-key")

	n.setText("berlin", "/devices/sim:setpoint", "85")
	hot.everywhere("raised", (*apiv1.Alert).GetActive)
	id := hot.open("hq").GetId()
	unacknowledged := func(despite string) {
		t.Helper()
		if a := hot.open("berlin"); a.GetAcknowledgedBy() != "" {
			t.Fatalf("acknowledged despite %s: %v", despite, a)
		}
	}
	service.acknowledge(n, id, "service_reference")
	unacknowledged("no user")
	n.awaitText("hq", "/channels/pd:state", "ok")

	service.acknowledge(n, id, "user_reference")
	hot.everywhere("acknowledged", func(a *apiv1.Alert) bool { return a.GetAcknowledgedBy() == "admin@hq" })
	hot.write("setpoint", "95")
	hot.everywhere("worse", func(a *apiv1.Alert) bool { return a.GetSeverity() == "critical" })
	service.acknowledge(n, id, "user_reference")
	unacknowledged("getting worse")

	bob, err := n.network.Client(t.Context(), "hq", "bob")
	if err != nil {
		t.Fatal(err)
	}
	defer bob.Close()
	if _, err := bob.Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/channels/pd:api_url", Text: server.URL}); err != nil {
		t.Fatal(err)
	}
	service.acknowledge(n, id+"-critical", "user_reference")
	n.awaitText("hq", "/channels/pd:api_problem", "bob could not acknowledge")
	unacknowledged("missing rights")

	n.setText("berlin", "/links/north:enabled", "false")
	n.until("the cut", alertDeadline, func() bool { return hot.open("hq").GetUnknown() })
	n.setText("hq", "/channels/pd:api_url", server.URL)
	n.until("it is pending", alertDeadline, func() bool { return len(hot.open("hq").GetPending()) == 1 })
	n.setText("berlin", "/links/north:enabled", "true")
	hot.everywhere("acknowledged", func(a *apiv1.Alert) bool { return a.GetAcknowledgedBy() == "admin@hq" })

	incident := n.list("berlin")[0].GetId()
	n.await("hq", incident, "acknowledged", inState("acknowledged"))
	n.until("the user is named", alertDeadline, func() bool { return strings.Contains(n.timeline("hq", incident), "by the responder in PagerDuty") })
}
