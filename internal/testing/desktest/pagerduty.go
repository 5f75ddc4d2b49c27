package desktest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// PagerDuty mocks the Events API at /v2/enqueue, and the REST API. A trigger pages only if its key has
// no open incident. It has no clock, so it can serve a test that runs in virtual time.
type PagerDuty struct {
	mu        sync.Mutex // guards incidents
	incidents []*pagerIncident
}

type pagerIncident struct {
	key, severity, status string
	changed               time.Time // by Move
}

// Statuses returns the status of each incident, oldest first. Each incident has paged someone.
func (p *PagerDuty) Statuses() (statuses []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range p.incidents {
		statuses = append(statuses, in.status)
	}
	return statuses
}

// Move gives the open incidents a status: acknowledged or resolved by a user, or triggered by a timeout.
func (p *PagerDuty) Move(status string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range p.incidents {
		if in.status != "resolved" {
			in.status, in.changed = status, now
		}
	}
}

func (p *PagerDuty) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch r.URL.Path {
	case "/v2/enqueue":
		respond(w, p.enqueue(r))
	case "/incidents":
		found := []object{}
		for i, in := range p.incidents {
			shown := object{"id": strconv.Itoa(i), "last_status_change_at": in.changed}
			if in.status == "acknowledged" && !in.changed.IsZero() {
				shown["acknowledgements"] = []object{{"at": in.changed, "acknowledger": object{"type": "user_reference", "summary": "the responder"}}}
			}
			if in.status == r.FormValue("statuses[]") {
				found = append(found, shown)
			}
		}
		respond(w, object{"incidents": found})
	default:
		in := p.incidents[number(strings.TrimPrefix(r.URL.Path, "/incidents/"))]
		respond(w, object{"alerts": []object{{"alert_key": in.key, "severity": in.severity}}})
	}
}

func (p *PagerDuty) enqueue(r *http.Request) any {
	var c call
	if err := json.NewDecoder(r.Body).Decode(&c.body); err != nil {
		return refusal{http.StatusBadRequest, "invalid event"}
	}

	key := c.text("dedup_key")
	action := c.text("event_action")
	open := slices.IndexFunc(p.incidents, func(in *pagerIncident) bool { return in.key == key && in.status != "resolved" })
	switch status := action + "d"; {
	case open < 0 && action == "trigger":
		p.incidents = append(p.incidents, &pagerIncident{key: key, severity: c.text("payload", "severity"), status: "triggered"})
	case open >= 0 && action != "trigger" && p.incidents[open].status != status:
		p.incidents[open].status = status
		p.incidents[open].changed = time.Time{}
	}
	return object{"status": "success"}
}
