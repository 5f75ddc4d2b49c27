package endpoint

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/internal/workflows/incidents/timeline"
)

const (
	// retryFor is how long an entry is retried: a little less than the queue's maximum.
	retryFor = router.MostUntil - time.Minute
	// mirrorWait is how long an answer waits for this node to show what the incident's node did.
	mirrorWait = time.Second
)

// sender sends one user's entries.
type sender struct {
	*view
	// queues is set for a caller of the API. A desk's author has no session whose rights the queue could
	// look up later, and the desk retries by itself.
	queues bool
}

// stamped fills in when an entry is written, and which state of the incident its writer has seen.
func (s sender) stamped(in *index.Stored, e timeline.Entry) timeline.Entry {
	e.Round = s.Outbox.Projected(in).RoundOf(&e)
	e.Written = model.TimeOf(s.Now())
	e.Seen = in.Updated
	return e
}

// queue makes a request durable if its target is another node's, and reports whether it did.
func (s sender) queue(q *router.Request) bool {
	if !s.queues || !s.Router.Forward.Mounted(q.Path) {
		return false
	}
	q.Until = model.TimeOf(s.Now().Add(retryFor))
	q.Async = index.Unreachable(s.Tree, q.Path) != 0
	return true
}

// outcome is the result of sending an entry.
type outcome struct {
	pending   bool
	overruled string
}

// send sends an entry to the incident's node.
func (s sender) send(ctx context.Context, in *index.Stored, e timeline.Entry) (outcome, error) {
	if err := e.Validate(); err != nil {
		return outcome{}, err
	}
	if slices.ContainsFunc(s.Outbox.waitingFor(in), func(w outboxEntry) bool { return w.Entry.ID == e.ID && w.Problem == "" }) {
		return outcome{pending: true}, nil
	}

	encoded, _ := json.Marshal(e) // texts, times and paths always encode
	q := router.Request{Op: controller.OpCall, Path: in.Context.Path, Name: keeper.FunctionAdd, Arguments: lifecycle.TextFields("entry", string(encoded))}
	var done router.Response
	var err error
	if s.queue(&q) {
		done, err = s.sendQueued(ctx, in, e, q)
	} else {
		done, err = s.Router.Execute(ctx, s.who, q)
	}

	switch {
	case err != nil:
		return outcome{}, err
	case q.Until != 0 && done.Fate != model.FateDone:
		return outcome{pending: true}, nil
	}
	s.await(ctx, in.ID, func(now *index.Stored) bool { return shows(now, e.ID) })
	return outcome{overruled: controller.ArgumentsOf(done.Results)["overruled"].Text()}, nil
}

// shows reports whether a mirror has an entry, and the record that follows from it.
func shows(in *index.Stored, id string) bool {
	e := in.Entry(id)
	return e != nil && in.Updated >= e.Arrived
}

// sendQueued sends an entry through the durable queue. The entry stays in the outbox, unless the
// caller gets a definite refusal.
func (s sender) sendQueued(ctx context.Context, in *index.Stored, e timeline.Entry, q router.Request) (router.Response, error) {
	if !s.may(in.Function(q.Name), model.RightOperate) {
		return s.Router.Execute(ctx, s.who, q) // which refuses it, and audits that
	}

	_, _ = rand.Read(q.ID[:]) // it never fails
	e.By, e.Via = controller.Actor(s.who, s.Name)
	e.Via = append(e.Via, in.Context.Route.Names()...)
	w := outboxEntry{Incident: in.ID, Entry: e, Request: q.ID, sending: true}
	if err := s.Outbox.put(ctx, w); err != nil {
		return router.Response{}, err
	}

	done, err := s.Router.Execute(ctx, s.who, q)
	w.sending = false
	s.Outbox.remember(w)
	if err != nil && !controller.Unknown(err) {
		_ = s.Outbox.remove(context.WithoutCancel(ctx), &w) // or else it is shown as undelivered
	}
	return done, err
}

// await waits briefly until an incident satisfies wanted, and updates the view's snapshot.
func (v *view) await(ctx context.Context, id string, wanted func(*index.Stored) bool) {
	ctx, cancel := context.WithTimeout(ctx, mirrorWait)
	defer cancel()
	v.Commits.Pulse.Until(ctx, func() bool {
		v.all = v.Index.Snapshot()
		in := v.incident(id)
		return in != nil && wanted(in)
	})
}
