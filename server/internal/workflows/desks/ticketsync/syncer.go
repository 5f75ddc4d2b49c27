package ticketsync

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/jsonapi"
	"banyan/server/internal/workflows/incidents/ticket"

	"google.golang.org/protobuf/proto"
)

const (
	roundLength   = time.Second      // how long exchanges may delay the claiming of new incidents
	maxIdle       = 10 * time.Second // between rounds, since nothing signals a change of rights
	probeEvery    = 5 * time.Minute
	watchResolved = 30 * 24 * time.Hour
	reportMissing = 24 * time.Hour // not forever, since the incident's site may have been retired
	// quietFailures is how many failures in a row are kept out of the timeline.
	quietFailures = 2
)

var retries = backoff.Policy{First: 2 * time.Second, Max: time.Minute}

// Syncer runs one desk, one request at a time. It is not safe for concurrent use.
type Syncer struct {
	Config
	loaded     bool
	start      start
	tickets    map[string]*tracked // by reference
	candidates map[string]*candidate
	next       time.Time // when the earliest work that this round has deferred is due

	// After a failure that affects all tickets, the desk gets no request until pausedUntil.
	pausedUntil time.Time
	outages     int
	outage      error

	probeDue time.Time
	probeErr error
}

// New returns a Syncer that has done nothing yet.
func New(cfg Config) *Syncer { return &Syncer{Config: cfg, tickets: map[string]*tracked{}} }

// Status is the outcome of a round.
type Status struct {
	Problem string    // empty if everything works
	Tickets int       // of unresolved incidents
	Failing int       // incidents with a problem of their own
	Next    time.Time // when the next round is due if no incident changes
}

// view holds the incidents that the desk's author may see.
type view struct{ byReference, byID map[string]*apiv1.Incident }

func (s *Syncer) view() *view {
	v := &view{byReference: map[string]*apiv1.Incident{}, byID: map[string]*apiv1.Incident{}}
	for _, in := range s.Incidents.Visible(s.Author, s.Below) {
		v.byReference[referenceOf(in)] = in
		v.byID[in.GetId()] = in
	}
	return v
}

// versionOf changes whenever an incident or one that it includes does.
func (v *view) versionOf(in *apiv1.Incident) string {
	version := fmt.Sprint(in.GetUpdated(), in.GetUnknown(), in.GetPartOf(), len(in.GetAlerts()))
	for _, id := range in.GetIncludes() {
		version += v.byID[id].GetUpdated()
	}
	return version
}

// isDue reports whether a time has come, and otherwise schedules a round for it.
func (s *Syncer) isDue(t time.Time) bool {
	if !t.After(time.Now()) {
		return true
	}
	s.schedule(t)
	return false
}

func (s *Syncer) schedule(t time.Time) {
	if t.Before(s.next) {
		s.next = t
	}
}

// Round does what is due.
func (s *Syncer) Round(ctx context.Context) Status {
	s.next = time.Now().Add(maxIdle)
	v := s.view() // before reading the requests of Take, which are stored before their claims
	if err := s.prepare(ctx, v); err != nil {
		return Status{Problem: err.Error(), Next: s.next}
	}
	s.claimSelected(ctx, v)

	if s.isDue(s.pausedUntil) && s.isDue(s.probeDue) {
		s.probe(ctx)
	}

	held := s.held(v)
	end := time.Now().Add(roundLength)
	for _, t := range held {
		if !s.isDue(s.pausedUntil) || !s.isDue(t.due) {
			break
		}
		if time.Now().After(end) || ctx.Err() != nil {
			s.schedule(end)
			break
		}
		s.exchange(ctx, t, v.byReference[t.reference])
		s.schedule(t.due)
	}

	if s.outages > quietFailures { // omit the cause, which not every site may know
		s.Announce(ctx, "the desk cannot be reached, or refuses all requests")
	}
	return s.status(v, held)
}

func (s *Syncer) prepare(ctx context.Context, v *view) error {
	if !s.loaded {
		if err := s.load(ctx); err != nil {
			return fmt.Errorf("reading the desk's state: %w", err)
		}
		s.loaded = true
	}

	if err := s.acceptTaken(ctx); err != nil {
		return err
	}
	return s.forgetMissing(ctx, v.byReference)
}

// held returns the tickets of this desk, sorted by when they are due.
func (s *Syncer) held(v *view) (held []*tracked) {
	for reference, in := range v.byReference {
		if in.GetTicket().GetHolder() != s.Holder {
			continue
		}

		t := s.tickets[reference]
		if t == nil { // the desk was created again, or the node restored
			t = s.track(reference)
			t.Wanted = s.selects(in)
			s.assumeUnknownWrite(t)
		}
		if t.State == stateResolved && s.resolvedFor(in) > watchResolved {
			continue
		}

		if version := v.versionOf(in); version != t.version && t.failures == 0 {
			t.version = version
			t.dueBy(time.Now())
		}
		held = append(held, t)
	}

	slices.SortFunc(held, func(a, b *tracked) int { return a.due.Compare(b.due) })
	return held
}

func (t *tracked) dueBy(latest time.Time) {
	if latest.Before(t.due) {
		t.due = latest
	}
}

// resolvedFor is how long a resolved incident has been unchanged, and 0 for any other.
func (s *Syncer) resolvedFor(in *apiv1.Incident) time.Duration {
	if in.GetState() != stateResolved {
		return 0
	}
	return s.Now().Sub(timeOf(in.GetUpdated()).Std())
}

// probe tests the desk, to find a wrong address or an expired token before an incident needs it.
func (s *Syncer) probe(ctx context.Context) {
	s.probeErr = s.Desk.Test(ctx)
	switch {
	case s.pauseAfter(s.probeErr):
		s.probeErr = nil
	case s.probeErr != nil:
		s.probeDue = time.Now().Add(retries.Max)
	default:
		s.probeDue = time.Now().Add(probeEvery)
	}
}

// pauseAfter pauses all requests if err is a failure of the whole desk, and reports whether it is.
func (s *Syncer) pauseAfter(err error) bool {
	failure := jsonapi.Failure(err)
	if !failure.General {
		s.outages, s.outage = 0, nil
		return false
	}

	s.outages++
	s.outage = err
	s.pausedUntil = time.Now().Add(max(retries.Delay(s.outages), failure.RetryAfter))
	s.schedule(s.pausedUntil)
	return true
}

// Announce tells the desk's unresolved incidents why their tickets are not being updated.
func (s *Syncer) Announce(ctx context.Context, problem string) {
	for reference, in := range s.view().byReference {
		if in.GetTicket().GetHolder() == s.Holder && in.GetState() != stateResolved {
			t := s.track(reference)
			shown := t.lastShown(in)
			shown.Problem = problem
			_ = s.show(ctx, t, in, shown) // the next call tries again
		}
	}
}

// lastShown returns a copy of the ticket's details as the incident last had them.
func (t *tracked) lastShown(in *apiv1.Incident) *apiv1.IncidentTicket {
	if t.shown != nil {
		return proto.CloneOf(t.shown)
	}
	return proto.CloneOf(in.GetTicket())
}

// show reports the ticket's details to its incident, if they have changed.
func (s *Syncer) show(ctx context.Context, t *tracked, in *apiv1.Incident, shown *apiv1.IncidentTicket) error {
	if in.GetUnknown() || proto.Equal(shown, t.lastShown(in)) {
		return nil
	}

	// A report would claim a ticket that a user has released during the requests to the desk.
	latest, err := s.Incidents.Detail(s.Author, in.GetId())
	if err != nil || latest.GetIncident().GetTicket().GetHolder() != s.Holder {
		return err
	}

	t.shown = nil
	if err := s.report(ctx, in.GetId(), ticket.News{Key: rand.Text(), Ticket: shown}); err != nil {
		return fmt.Errorf("updating the incident: %w", err)
	}
	t.shown = shown
	return nil
}

func (s *Syncer) status(v *view, held []*tracked) Status {
	status := Status{Next: s.next}
	var problems []string
	for reference, c := range s.candidates {
		if c.selected && c.problem != "" {
			problems = append(problems, "incident "+v.byReference[reference].GetId()+": "+c.problem)
		}
	}
	for _, t := range held {
		in := v.byReference[t.reference]
		if in.GetState() != stateResolved {
			status.Tickets++
		}
		if t.problem != "" {
			problems = append(problems, "incident "+in.GetId()+": "+t.problem)
		}
	}

	for _, t := range s.tickets {
		if t.Unresolved && t.Missing != 0 && s.Now().Sub(t.Missing.Std()) < reportMissing {
			problems = append(problems, "the ticket with the reference "+t.reference+" is not updated: its incident is gone, or hidden from the desk's author")
		}
	}

	status.Failing = len(problems)
	switch {
	case s.outage != nil:
		status.Problem = s.outage.Error()
	case s.probeErr != nil:
		status.Problem = s.probeErr.Error()
	case len(problems) > 0:
		status.Problem = slices.Min(problems)
	}
	return status
}
