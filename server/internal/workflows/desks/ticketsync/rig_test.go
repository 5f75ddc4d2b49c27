package ticketsync

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/internal/testing/desktest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/jsonapi"
	"banyan/server/internal/workflows/desks/preset"
	"banyan/server/internal/workflows/incidents/ticket"

	"google.golang.org/protobuf/proto"
)

// incident is an incident of the fake.
type incident struct {
	*apiv1.GetIncidentResponse
	keys   []string
	mirror *apiv1.GetIncidentResponse // what desks see instead, if it is set
}

func (in *incident) add(e *apiv1.IncidentEntry) {
	head := in.Incident
	head.Updated = max(model.TimeOf(time.Now()), timeOf(head.Updated)+1).String()
	e.Id = fmt.Sprint(len(in.Timeline))
	e.Incident = head.Id
	e.Arrived, e.Written = head.Updated, head.Updated
	in.Timeline = append(in.Timeline, e)

	if e.Kind == "state" && e.Overruled == "" {
		head.State, head.ResolvedAt = e.Value, head.Updated
		if e.Value == stateOpen {
			head.Reopened++
		}
	}
}

func (in *incident) note(text string)      { in.add(&apiv1.IncidentEntry{Kind: "note", Text: text}) }
func (in *incident) setState(state string) { in.add(&apiv1.IncidentEntry{Kind: "state", Value: state}) }

// received lists the entries that came from a desk.
func (in *incident) received() (texts []string) {
	for _, e := range in.Timeline {
		if e.Source != "" {
			texts = append(texts, e.Text+e.Value)
		}
	}
	return texts
}

func (in *incident) shown() *apiv1.GetIncidentResponse {
	if in.mirror != nil {
		return in.mirror
	}
	return in.GetIncidentResponse
}

// incidents is a fake of the contract.
type incidents map[string]*incident

func (incidents) Changed() <-chan struct{} { return nil }

func (f incidents) Visible(access.Principal, model.Path) (all []*apiv1.Incident) {
	for _, in := range f {
		all = append(all, proto.CloneOf(in.shown().Incident))
	}
	return all
}

func (f incidents) Detail(_ access.Principal, id string) (*apiv1.GetIncidentResponse, error) {
	return proto.CloneOf(f[id].shown()), nil
}

func (f incidents) Report(_ context.Context, _ access.Principal, id string, news ticket.News) error {
	in := f[id]
	e := &apiv1.IncidentEntry{Kind: "note", Source: news.Source, Text: news.Comment, Value: news.State + news.Owner}
	switch held := in.Incident.Ticket; {
	case in.Incident.Unknown:
		return model.Errorf(model.KindUnavailable, "unreachable")
	case len(news.Comment) > ticket.MaxComment:
		return model.Errorf(model.KindInvalid, "too long")
	case slices.Contains(in.keys, news.Key):
		return nil
	case news.Ticket != nil && held != nil && held.Holder != news.Ticket.Holder:
		return model.Errorf(model.KindConflict, "held")
	case news.Ticket != nil:
		e.Kind, in.Incident.Ticket = "ticket", news.Ticket
	case news.Owner != "":
		e.Kind, in.Incident.Owner = "owner", news.Owner
	case news.State != "":
		e.Kind = "state"
		if news.Reopened < in.Incident.Reopened {
			e.Overruled = "it was reopened meanwhile"
		}
	}
	in.keys = append(in.keys, news.Key)
	in.add(e)
	return nil
}

type memory struct {
	records map[string][]byte
	broken  bool
}

func (m *memory) List(_ context.Context, prefix string) (map[string][]byte, error) {
	found := map[string][]byte{}
	for key, value := range m.records {
		if rest, has := strings.CutPrefix(key, prefix); has {
			found[rest] = value
		}
	}
	return found, nil
}

func (m *memory) Put(_ context.Context, key string, value []byte) error {
	if m.broken {
		return errors.New("no longer the leader")
	}
	m.records[key] = value
	return nil
}

func (m *memory) Delete(_ context.Context, key string) error {
	delete(m.records, key)
	return nil
}

// rig is a Syncer between a mock and the fake, in virtual time.
type rig struct {
	*testing.T
	desk      *desktest.Desk
	incidents incidents
	store     *memory
	syncer    *Syncer
	status    Status
}

func withEachDesk(t *testing.T, test func(r *rig)) {
	for _, name := range []string{"redmine", "jira", "jira-datacenter", "zammad", "servicenow"} {
		t.Run(name, func(t *testing.T) { withDesk(t, name, test) })
	}
}

func withDesk(t *testing.T, name string, test func(r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, desk: desktest.New(name), incidents: incidents{}, store: &memory{records: map[string][]byte{}}}
		p := preset.All[strings.TrimSuffix(name, "-datacenter")]
		api := &jsonapi.Client{URL: "http://desk.invalid", HTTP: &http.Client{Transport: r.desk}}
		if err := api.UseToken(p.TokenHeader, p.TokenPrefix, desktest.Token); err != nil {
			t.Fatal(err)
		}

		cfg := Config{
			Incidents: r.incidents, Store: r.store, Now: time.Now, Product: p.Product, Address: api.URL, Holder: "ours",
			Desk:      p.New(preset.Config{API: api, Project: desktest.Project, Type: p.Defaults["type"], Fields: preset.Fields{"category": "pumps"}}),
			Selection: Selection{Automatic: true, Mounted: true}, Statuses: map[string][]string{}, ResolveFields: preset.Fields{"close_code": "Solution provided"},
			Priorities:   map[model.Severity]string{model.SeverityWarning: "Normal", model.SeverityCritical: "Urgent"},
			PollInterval: 30 * time.Second, CommentInterval: 30 * time.Second, SearchLag: 5 * time.Minute, Timeout: 30 * time.Second,
		}
		for _, state := range States {
			cfg.Statuses[state] = controller.SplitList(p.Defaults["status_"+state])
		}
		cfg.Cancelled = controller.SplitList(p.Defaults["status_cancelled"])
		r.syncer = New(cfg)
		test(r)
	})
}

func (r *rig) open(id string) *incident {
	in := &incident{GetIncidentResponse: &apiv1.GetIncidentResponse{
		Incident: &apiv1.Incident{Id: id, Title: "title " + id, State: stateOpen, Severity: "error", NodeId: "site", Path: "/incidents/" + id},
	}}
	in.add(&apiv1.IncidentEntry{Kind: "opened"})
	r.incidents[id] = in
	return in
}

// opened returns an incident that has its ticket.
func (r *rig) opened() (*incident, *desktest.Ticket) {
	r.Helper()
	in := r.open("a")
	r.run(time.Minute)
	r.expect("tickets", len(r.desk.Tickets), 1)
	return in, r.desk.Tickets[0]
}

func (r *rig) run(length time.Duration) {
	for range length / time.Second {
		r.status = r.syncer.Round(r.Context())
		time.Sleep(time.Second)
	}
}

func (r *rig) restart() { r.syncer = New(r.syncer.Config) }

func (r *rig) take(in *incident) {
	r.Helper()
	r.expect("take", r.syncer.Take(r.Context(), in.Incident), nil)
}

func (r *rig) failOnce(operation string, fault desktest.Fault) {
	r.desk.Fail = func(asked string, _ map[string]any) *desktest.Fault {
		if asked != operation {
			return nil
		}
		r.desk.Fail = nil
		return &fault
	}
}

func (r *rig) expect(what string, got, want any) {
	r.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		r.Fatalf("%s: got %v, want %v; the desk's problem is %q", what, got, want, r.status.Problem)
	}
}

// expectProblem looks at both the desk and the incident. Empty words mean no problem.
func (r *rig) expectProblem(in *incident, words string) {
	r.Helper()
	for _, problem := range []string{r.status.Problem, in.Incident.GetTicket().GetProblem()} {
		if !strings.Contains(problem, words) || words == "" && problem != "" {
			r.Fatalf("got the problem %q, want %q", problem, words)
		}
	}
}

func mentions(t *desktest.Ticket, text string) int {
	return strings.Count(fmt.Sprint(t.Comments), text)
}

func reply(t *desktest.Ticket, text string) {
	t.Comments = append(t.Comments, desktest.Comment{Author: "agent", Text: text})
}
