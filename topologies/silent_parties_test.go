package topologies

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/testing/desktest"
	"banyan/model"
)

// serveBriefly keeps no connection open, since virtual time stands still while one is.
func serveBriefly(t *testing.T, handle http.HandlerFunc) string {
	s := httptest.NewServer(handle)
	s.Config.SetKeepAlivesEnabled(false)
	t.Cleanup(s.Close)
	return s.URL
}

// outsiders are the people's phones, a service desk and PagerDuty.
type outsiders struct {
	phonesURL, deskURL string
	desk               *desktest.Desk
	pager              *pagerService

	unreadMu sync.Mutex
	unread   phoneLog
}

func startOutsiders(t *testing.T) *outsiders {
	o := &outsiders{desk: desktest.New("servicenow"), pager: startPagerService(t)}
	o.phonesURL, o.deskURL = serveBriefly(t, o.ring), serveBriefly(t, o.desk.ServeHTTP)
	return o
}

func (o *outsiders) ring(w http.ResponseWriter, r *http.Request) {
	var body struct{ Topic, Title, Message string }
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil || body.Topic == "refused" {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	if body.Topic == "busy" {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}

	o.unreadMu.Lock()
	defer o.unreadMu.Unlock()
	team, role, _ := strings.Cut(body.Topic, "-")
	for line := range strings.Lines(body.Message) {
		event, text, _ := strings.Cut(line, "|")
		o.unread = append(o.unread, phoneLine{team: team, role: role, event: cmp.Or(event, body.Title), text: text})
	}
}

func (o *outsiders) arrived(now time.Time) (lines phoneLog) {
	o.unreadMu.Lock()
	defer o.unreadMu.Unlock()
	lines, o.unread = o.unread, nil
	for i := range lines {
		lines[i].at = now
	}
	return lines
}

func (o *outsiders) answerAtDesk(c *helpCall) (err error) {
	for _, report := range c.from("desk") {
		o.desk.Do(func() {
			at := slices.IndexFunc(o.desk.Tickets, func(t *desktest.Ticket) bool { return strings.Contains(t.Title, c.name) })
			if at < 0 {
				err = fmt.Errorf("%+v has no ticket", c)
				return
			}
			switch t := o.desk.Tickets[at]; report {
			case "desk: comment":
				t.Comments = append(t.Comments, desktest.Comment{Author: "agent", Text: "Which room?"})
			case "desk: assigned":
				t.Assignee = "agent"
			case "desk: deleted":
				t.Deleted = true
			default:
				t.Status = map[string]string{"desk: in progress": "2", "desk: resolved": "6", "desk: cancelled": "8"}[report]
			}
		})
	}
	return err
}

// pagerService is a mock of PagerDuty's two APIs.
type pagerService struct {
	url       string
	mu        sync.Mutex
	incidents []*pagerIncident
}

type pagerIncident struct {
	key, summary, listed string
	status, by           string
	changed              time.Time
	lapses               bool
}

func startPagerService(t *testing.T) *pagerService {
	type object = map[string]any
	p, mux := &pagerService{}, http.NewServeMux()
	handle := func(pattern string, answer func(*http.Request) object) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			p.mu.Lock()
			defer p.mu.Unlock()
			_ = json.NewEncoder(w).Encode(answer(r))
		})
	}
	handle("POST /enqueue", func(r *http.Request) object {
		p.enqueue(r)
		return object{"status": "success"}
	})
	handle("GET /incidents", func(r *http.Request) object {
		found := []object{}
		for id, in := range p.incidents {
			if in.status == r.FormValue("statuses[]") {
				acknowledgement := object{"at": in.changed, "acknowledger": object{"type": in.by, "summary": "responder"}}
				found = append(found, object{"id": strconv.Itoa(id), "last_status_change_at": in.changed, "acknowledgements": []object{acknowledgement}})
			}
		}
		return object{"incidents": found}
	})
	handle("GET /incidents/{id}/alerts", func(r *http.Request) object {
		id, _ := strconv.Atoi(r.PathValue("id"))
		return object{"alerts": []object{{"alert_key": p.incidents[id].key, "severity": "critical"}}}
	})
	p.url = serveBriefly(t, mux.ServeHTTP)
	return p
}

func (p *pagerService) enqueue(r *http.Request) {
	var event struct {
		Key     string `json:"dedup_key"`
		Action  string `json:"event_action"`
		Payload struct {
			Summary string
			Details struct{ Description string } `json:"custom_details"`
		}
	}
	_ = json.NewDecoder(r.Body).Decode(&event)
	at := slices.IndexFunc(p.incidents, func(in *pagerIncident) bool { return in.key == event.Key && in.status != "resolved" })
	switch {
	case at < 0 && event.Action == "trigger":
		p.incidents = append(p.incidents, &pagerIncident{key: event.Key, summary: event.Payload.Summary, listed: event.Payload.Details.Description, status: "triggered"})
	case at >= 0 && event.Action != "trigger":
		p.incidents[at].status = event.Action + "d"
	}
}

func (p *pagerService) answer(c *helpCall, now time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, report := range c.from("PagerDuty") {
		at := slices.IndexFunc(p.incidents, func(in *pagerIncident) bool { return in.status == "triggered" && strings.Contains(in.summary, c.name) })
		if at < 0 {
			return fmt.Errorf("%+v has no incident in PagerDuty", c)
		}
		in := p.incidents[at]
		in.status, in.by, in.changed = "acknowledged", "user_reference", now
		switch report {
		case "PagerDuty: resolved":
			in.status = "resolved"
		case "PagerDuty: acknowledged by a service":
			in.by = "service_reference"
		case "PagerDuty: lapsed":
			in.lapses = true
		}
	}
	return nil
}

func (p *pagerService) lapse(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range p.incidents {
		if in.lapses && in.status == "acknowledged" {
			in.status, in.by, in.changed = "triggered", "", now
		}
	}
}

// panels is a driver whose devices keep their state when a node restarts, or another node polls them.
type panels struct {
	mu     sync.Mutex
	states map[string]*panelState
}

type panelState struct {
	smoke, heat, damp bool // for a check, a critical definition and a warning
	alarm             devices.Alarm
}

func (p *panels) change(name string, f func(*panelState)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.states[name] == nil {
		p.states[name] = &panelState{}
	}
	f(p.states[name])
}

func (p *panels) setFault(c *helpCall, present bool) {
	p.change(c.name, func(s *panelState) {
		s.smoke, s.heat = present && c.kind == "check", present && c.kind == "definition"
		s.alarm = devices.Alarm{
			Key: "belt", Occurrence: s.alarm.Occurrence + "i", Active: present && c.kind == "device alarm", Awaiting: devices.AwaitingAlarm,
			Severity: model.SeverityCritical, Message: c.name + " has stopped", Announced: c.has("controller: acknowledged bits never cleared"),
		}
	})
}

func (p *panels) answer(c *helpCall) {
	p.change(c.name, func(s *panelState) {
		switch {
		case c.has("controller: raised again"):
			s.alarm.Occurrence += "i"
		case len(c.from("controller")) > 0:
			s.alarm.Awaiting, s.alarm.Announced = devices.AwaitingNone, false
		}
	})
}

func (*panels) Schema() *model.Schema {
	return &model.Schema{
		Kind: "panel", Traits: model.Traits{Tenants: model.Refused}, Settings: []model.Setting{{Name: "name", Means: model.Plain, Type: model.TypeString, Right: model.RightConfigure}},
		Variables: []model.Variable{{Name: "smoke", Type: model.TypeInt64}, {Name: "heat", Type: model.TypeInt64}, {Name: "damp", Type: model.TypeInt64}},
	}
}

func (p *panels) Open(s devices.Settings) (devices.Device, error) {
	smoke := devices.FixedChecks{{Name: "smoke", Variable: "smoke", Critical: profiles.At(1), Message: "{device} smokes"}}
	return &panel{FixedChecks: smoke, all: p, name: s["name"].Text()}, nil
}

type panel struct {
	devices.Device // it takes no commands
	devices.FixedChecks
	all  *panels
	name string
}

func (*panel) Close() error { return nil }

func (p *panel) Poll(ctx context.Context, to devices.Publisher) error {
	var now panelState
	p.all.change(p.name, func(s *panelState) { now = *s })
	bit := map[bool]uint64{true: 1}
	to.PublishScalars(0, model.TimeOf(time.Now()), []uint64{bit[now.smoke], bit[now.heat], bit[now.damp]})

	var alarms []devices.Alarm
	if now.alarm.Active {
		alarms = append(alarms, now.alarm)
	}
	return devices.ReportAlarms(ctx, to, alarms, true)
}
