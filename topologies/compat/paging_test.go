package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"banyan/internal/testing/needs"
)

// pager is a webhook that counts what it is sent, as "EVENT MESSAGE".
type pager struct {
	mu     sync.Mutex // guards the rest
	counts map[string]int
	seen   map[string]bool // the IDs of notifications; a change of leader may repeat the one on its way
}

func (p *pager) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var n struct {
		ID, Event string
		Alerts    []struct{ Message string }
	}
	if err := json.NewDecoder(request.Body).Decode(&n); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	for i := 0; i < len(n.Alerts) && !p.seen[n.ID]; i++ {
		p.counts[n.Event+" "+n.Alerts[i].Message]++
	}
	p.seen[n.ID] = true
}

func (p *pager) await(t *testing.T, want map[string]int) {
	t.Helper()
	eventually(t, func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		wrong := maps.Clone(want)
		for text, count := range p.counts {
			wrong[text] -= count
		}
		maps.DeleteFunc(wrong, func(_ string, lacking int) bool { return lacking == 0 })
		if len(wrong) > 0 {
			return fmt.Errorf("these messages are lacking so many times: %v", wrong)
		}
		return nil
	})
}

// TestRollingUpgradeRepeatsNoPage upgrades a cluster with 300 open alerts. Leaders of both versions take
// turns, and under each some alerts are raised and some end. Each is sent once, and so is each end.
func TestRollingUpgradeRepeatsNoPage(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		t.Log("only members of the release before work with this one")
		return
	}
	p := &pager{counts: map[string]int{}, seen: map[string]bool{}}
	receiver := httptest.NewServer(p)
	defer receiver.Close()

	c := newCluster(t, release)
	c.cli("create", "/channels/ops", "webhook", "url="+receiver.URL)
	c.cli("create", "/routes/ops", "route", "channel=/channels/ops", "definitions=/alerts/door", "group_interval=1s", "unknown_after=0s")
	c.cli("create", "/alerts/door", "alert", "log=event", `when=message == "open"`, `clear=message == "shut"`, "message={source}")
	client := c.newLoad()

	want, batch := map[string]int{}, 0
	send := func(message, event string, from, to int) {
		var events []string
		for i := from; i < to; i++ {
			events = append(events, fmt.Sprintf(`{"source":"door %d","message":%q}`, i, message))
			want[fmt.Sprintf("%s door %d", event, i)] = 1
		}
		batch++
		eventually(t, func() error {
			for _, m := range c.members {
				if client.post(m, "/v1/events", fmt.Sprintf("%032x", batch), "["+strings.Join(events, ",")+"]")/100 == 2 {
					return nil
				}
			}
			return fmt.Errorf("no member takes batch %d", batch)
		})
	}

	opened, shut := 300, 0
	send("open", "raised", 0, opened)
	p.await(t, want)
	term := func(leader *member) { // the next leader takes over while these are still on their way
		c.lead(leader)
		send("open", "raised", opened, opened+20)
		send("shut", "resolved", shut, shut+20)
		opened, shut = opened+20, shut+20
	}
	for i, m := range c.members {
		c.stopMember(m)
		c.startMember(m, current)
		term(m)
		if i+1 < len(c.members) {
			term(c.members[i+1]) // still of the release
		}
	}

	c.version = current
	term(c.members[0])
	p.await(t, want)
	send("shut", "resolved", shut, opened)
	p.await(t, want)
}
