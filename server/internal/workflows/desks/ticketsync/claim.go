package ticketsync

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/workflows/incidents/ticket"
)

const (
	hopDelay      = 5 * time.Second // lets the desk that is nearest to an incident claim it first
	reportTimeout = 10 * time.Second
)

// Selection says which incidents get a ticket without being handed over.
type Selection struct {
	Automatic bool
	Mounted   bool
	Severity  model.Severity
	Paths     []model.Pattern // none means all
}

// start records since when a desk has had its selection and its address. Incidents that were resolved
// earlier get no ticket, or widening the selection would create tickets for old incidents.
type start struct {
	Selection string     `json:"selection"`
	Time      model.Time `json:"time"`
}

func (s *Syncer) loadStart(ctx context.Context) error {
	stored, err := s.Store.List(ctx, startKey)
	if err != nil {
		return err
	}
	selection := digest(8, s.Address, fmt.Sprint(s.Selection))
	if json.Unmarshal(stored[""], &s.start) == nil && s.start.Selection == selection {
		return nil
	}

	s.start = start{Selection: selection, Time: model.TimeOf(s.Now())}
	encoded, err := json.Marshal(s.start)
	if err != nil {
		return err
	}
	return s.Store.Put(ctx, startKey, encoded)
}

// selects reports whether an incident gets a ticket automatically.
func (s *Syncer) selects(in *apiv1.Incident) bool {
	switch {
	case !s.Selection.Automatic, in.GetPartOf() != "", severityOf(in) < s.Selection.Severity:
		return false
	case len(in.GetVia()) > 0 && !s.Selection.Mounted:
		return false
	case in.GetState() == stateResolved && timeOf(in.GetResolvedAt()) < s.start.Time:
		return false
	}

	// A release would be undone at once if the incident were selected again.
	detail, err := s.Incidents.Detail(s.Author, in.GetId())
	if err != nil || wasReleased(detail) {
		return false
	}
	alertMatches := func(a *apiv1.IncidentAlert) bool { return s.Selection.matches(a.GetPath()) }
	return len(s.Selection.Paths) == 0 || s.Selection.matches(in.GetPath()) || slices.ContainsFunc(detail.GetAlerts(), alertMatches)
}

func (s Selection) matches(text string) bool {
	path, err := model.ParsePath(text)
	return err == nil && slices.ContainsFunc(s.Paths, func(p model.Pattern) bool { return p.Matches(path) })
}

func wasReleased(d *apiv1.GetIncidentResponse) bool {
	return slices.ContainsFunc(d.GetTimeline(), func(e *apiv1.IncidentEntry) bool {
		return e.GetKind() == "ticket-released" && e.GetIncident() == d.GetIncident().GetId()
	})
}

// candidate is an incident without a ticket.
type candidate struct {
	version  string // of the incident, when selected was computed
	selected bool
	due      time.Time
	failures int
	problem  string
}

// claimSelected claims the selected incidents that have been reachable and free for long enough.
func (s *Syncer) claimSelected(ctx context.Context, v *view) {
	before := s.candidates
	s.candidates = map[string]*candidate{}
	for reference, in := range v.byReference {
		if in.GetTicket().GetHolder() != "" || in.GetUnknown() {
			continue
		}

		c := before[reference]
		if c == nil {
			c = &candidate{}
		}
		s.candidates[reference] = c
		if !c.selected {
			c.due = time.Now().Add(s.claimDelay(in))
		}
		if version := v.versionOf(in); version != c.version {
			c.version = version
			c.selected = s.selects(in)
		}

		if c.selected && s.isDue(c.due) {
			s.tryClaim(ctx, c, in)
		}
	}
}

// claimDelay is how long an incident is left to nearer desks. A tenant's is nearer than its provider's.
func (s *Syncer) claimDelay(in *apiv1.Incident) time.Duration {
	hops := len(in.GetVia())
	if s.customerOf(in) != nil {
		hops++
	}
	return time.Duration(hops) * hopDelay
}

func (s *Syncer) tryClaim(ctx context.Context, c *candidate, in *apiv1.Incident) {
	t := s.track(referenceOf(in))
	t.Wanted = true
	err := s.save(ctx, t)
	if err == nil {
		err = s.claim(ctx, in.GetId())
	}

	// Back off even after a success: this node's mirror of the incident takes a moment to show the
	// holder.
	c.failures++
	c.due = time.Now().Add(reportTimeout + retries.Delay(c.failures))
	c.problem = ""
	if err != nil && model.KindOf(err) != model.KindConflict {
		c.problem = "claiming the ticket: " + err.Error()
	}
}

func (c *Config) claim(ctx context.Context, id string) error {
	return c.report(ctx, id, ticket.News{Key: rand.Text(), Ticket: &apiv1.IncidentTicket{Holder: c.Holder, Desk: c.Name, Node: c.Node}})
}

func (c *Config) report(ctx context.Context, id string, news ticket.News) error {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	return c.Incidents.Report(ctx, c.Author, id, news)
}

// Take claims an incident regardless of the selection. If the desk already holds it, a deleted or
// cancelled ticket is replaced, and a dropped comment is sent again. The Syncer does the rest in its
// next round.
func (c *Config) Take(ctx context.Context, in *apiv1.Incident) error {
	held := in.GetTicket()
	switch {
	case held.GetHolder() != "" && held.GetHolder() != c.Holder:
		return &model.Error{
			Kind: model.KindConflict, Detail: fmt.Sprintf("the desk %s at %s has this incident's ticket", held.GetDesk(), held.GetNode()),
			Remedy: "release it first with `banyan incidents ticket " + in.GetId() + " --release`",
		}
	case held.GetHolder() == "" && in.GetPartOf() != "":
		return &model.Error{Kind: model.KindConflict, Detail: "this incident is part of " + in.GetPartOf(), Remedy: "hand over that one"}
	}

	if err := c.Store.Put(ctx, takePrefix+referenceOf(in), []byte("{}")); err != nil || held.GetHolder() != "" {
		return err
	}
	return c.claim(ctx, in.GetId())
}

// acceptTaken applies the requests that Take has stored.
func (s *Syncer) acceptTaken(ctx context.Context) error {
	taken, err := s.Store.List(ctx, takePrefix)
	if err != nil {
		return err
	}

	for reference := range taken {
		t := s.track(reference)
		switch {
		case t.Cancelled:
			t.replace()
		case t.Gone:
			t.record = record{Address: s.Address, Generation: t.Generation, Replaced: t.ID}
		}
		if t.Write == writeAccepted {
			t.Write = writeSettled
		}
		t.Wanted = true
		t.due = time.Time{}
		t.shown = nil

		if err := s.save(ctx, t); err != nil {
			return err
		}
		if err := s.Store.Delete(ctx, takePrefix+reference); err != nil {
			return err
		}
	}
	return nil
}
