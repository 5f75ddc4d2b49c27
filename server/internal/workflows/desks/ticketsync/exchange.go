package ticketsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"banyan/proto/apiv1"
	"banyan/server/internal/core/jsonapi"
	"banyan/server/internal/workflows/desks/preset"
	"banyan/server/internal/workflows/incidents/ticket"
)

var errGone = errors.New("the ticket was deleted, or the desk's account may not see it; hand the incident over again for a new one, or release it")

// exchange is one synchronization of an incident with its ticket, in both directions.
type exchange struct {
	*Syncer
	t      *tracked
	in     *apiv1.Incident
	detail *apiv1.GetIncidentResponse
	remote *preset.Ticket // nil until it is fetched
	began  time.Time
}

// exchange brings one ticket up to date, and schedules the next time.
func (s *Syncer) exchange(ctx context.Context, t *tracked, in *apiv1.Incident) {
	t.due = time.Now().Add(max(s.PollInterval, min(s.resolvedFor(in)/20, time.Hour)))
	detail, err := s.Incidents.Detail(s.Author, in.GetId())
	in = detail.GetIncident()
	if err != nil || referenceOf(in) != t.reference || in.GetTicket().GetHolder() != s.Holder {
		return // it has changed since the round began
	}

	x := &exchange{Syncer: s, t: t, in: in, detail: detail, began: time.Now()}
	err = x.run(ctx)
	general := s.pauseAfter(err)
	err = cmp.Or(err, s.save(ctx, t))

	shown := x.summary()
	harmless := errors.Is(err, errGone) && in.GetState() == stateResolved
	switch {
	case err == nil && t.Cancelled && in.GetState() != stateResolved:
		shown.Problem = problemCancelled
	case err == nil:
		shown.Problem = ""
	case harmless, !general && t.failures >= quietFailures:
		shown.Problem = oneLine(err.Error(), ticket.MaxField)
		if s.customerOf(in) != nil && !errors.Is(err, errGone) { // it can quote the desk's answer
			shown.Problem = problemOfProvider
		}
	}
	if harmless {
		err = nil
	}

	if err = cmp.Or(err, s.show(ctx, t, in, shown)); err == nil {
		t.failures, t.problem = 0, ""
		return
	}
	t.failures++
	t.problem = err.Error()
	t.due = time.Now().Add(retries.Delay(t.failures))
}

func (x *exchange) summary() *apiv1.IncidentTicket {
	if x.remote == nil {
		return x.t.lastShown(x.in)
	}
	return &apiv1.IncidentTicket{
		Holder: x.Holder, Desk: x.Name, Node: x.Node, Url: x.remote.URL, Problem: x.t.lastShown(x.in).GetProblem(),
		Number: oneLine(x.remote.Number, maxName), Status: oneLine(x.remote.Status, maxName), Assignee: oneLine(x.remote.Assignee, maxName),
	}
}

// run performs all steps, and returns the first error. It continues after a step that is refused, so
// that a wrong priority does not delay comments.
func (x *exchange) run(ctx context.Context) (first error) {
	if x.t.ID == "" {
		if err := x.findOrCreate(ctx); err != nil || x.t.ID == "" {
			return err
		}
	}
	if err := x.fetch(ctx); err != nil {
		return err
	}
	x.adoptOwnStatus()

	// A closed ticket may refuse changes, so it is reopened first and closed last.
	steps := []func(context.Context) error{x.sendState, x.sendTitle, x.sendPriority, x.sendEntries}
	if x.in.GetState() == stateResolved {
		steps = []func(context.Context) error{x.sendTitle, x.sendPriority, x.sendEntries, x.sendState}
	}
	if !x.in.GetUnknown() {
		x.detectRestore()
		steps = append([]func(context.Context) error{x.receiveComments, x.receiveAssignee, x.receiveState}, steps...)
	}

	for _, step := range steps {
		err := step(ctx)
		if jsonapi.Failure(err).General {
			return err
		}
		first = cmp.Or(first, err)
		if x.t.ID == "" { // it was replaced
			break
		}
	}
	return first
}

func (x *exchange) fetch(ctx context.Context) error {
	remote, err := x.Desk.Ticket(ctx, x.t.ID)
	if jsonapi.Failure(err).Status == http.StatusNotFound {
		err = x.whyMissing(ctx)
	}
	x.t.Gone = errors.Is(err, errGone)
	switch {
	case x.t.Gone:
		return errGone
	case err != nil:
		return fmt.Errorf("reading the ticket: %w", err)
	}

	x.remote = remote
	x.advanceToMarks()
	return nil
}

// whyMissing returns why a ticket was not found. It tests the credentials first, because Jira hides
// all tickets from a caller whose token has expired.
func (x *exchange) whyMissing(ctx context.Context) error { return cmp.Or(x.Desk.Test(ctx), errGone) }

// findOrCreate finds or creates the ticket, and stores its ID. It leaves the ID empty while an
// earlier attempt to create it may still show up in the search.
func (x *exchange) findOrCreate(ctx context.Context) error {
	t := x.t
	if t.writeDeadline.IsZero() && wasReleased(x.detail) { // the last holder may just have created it
		x.assumeUnknownWrite(t)
	}

	id, err := x.findLatest(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("searching for the ticket: %w", err)
	case id != "":
	case x.writeMayAppear():
		return t.writeErr
	case !t.Wanted:
		return x.whyMissing(ctx)
	default:
		if id, err = x.create(ctx); err != nil {
			return err
		}
	}

	t.ID = id
	t.Write = writeSettled
	t.DeskState = stateOpen
	return x.save(ctx, t)
}

func (x *exchange) create(ctx context.Context) (id string, err error) {
	t := x.t
	t.Title = oneLine(x.in.GetTitle(), maxLine)
	t.Priority = x.priorityOf(x.in)
	t.Reopened = x.in.GetReopened()
	t.Seen = timeOf(x.in.GetUpdated())
	t.Moving = true

	draft := preset.Draft{Reference: t.referenceAt(t.Generation), Title: t.Title, Priority: t.Priority}
	if draft.Fields, err = x.customerOf(x.in).fill(x.TenantFields); err != nil {
		return "", fmt.Errorf("tenant_fields: %w", err)
	}
	if x.Console != nil && x.Console() != "" {
		draft.Link = x.Console() + "/#/incident?id=" + url.QueryEscape(x.in.GetId())
	}
	draft.Text = description(x.in, draft.Link)
	err = x.sendOnce(ctx, "creating the ticket", func() (err error) {
		id, err = x.Desk.Create(ctx, draft)
		return err
	})
	return id, err
}

// sendOnce commits the intent to send, and then sends a request that must not take effect twice.
func (x *exchange) sendOnce(ctx context.Context, what string, send func() error) error {
	t := x.t
	t.Write = writeUnknown
	t.writeErr = nil
	err := x.save(ctx, t)
	if err == nil {
		err = send()
	}

	switch {
	case err == nil:
		t.Write = writeAccepted
		return nil
	case jsonapi.Failure(err).Unknown:
		t.writeDeadline = time.Now().Add(x.SearchLag)
		t.writeErr = errors.New(what + " is repeated unless the desk shows it within search_lag: " + err.Error()) // not wrapped, or it would pause the desk again
	default:
		t.Write = writeSettled
	}
	return fmt.Errorf("%s: %w", what, err)
}

// writeMayAppear reports whether a write with an unknown outcome could still appear after this
// exchange has read the desk. If so, it schedules another exchange.
func (x *exchange) writeMayAppear() bool {
	if x.t.Write != writeUnknown || !x.began.Before(x.t.writeDeadline) {
		return false
	}
	x.t.dueBy(x.t.writeDeadline)
	return true
}
