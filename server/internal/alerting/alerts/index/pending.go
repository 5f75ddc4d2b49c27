package index

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// mirrorLag is how long an action that the owner has applied still counts as pending while the
// mirror does not show it. Without this, an alert would look unacknowledged for a moment.
const mirrorLag = 5 * time.Second

// queuedActions are this node's actions in the durable request queue, by request.
type queuedActions struct {
	requests map[store.RequestID]*queuedAction
	byAlert  map[string][]*queuedAction
}

type queuedAction struct {
	Pending
	alert, token string
	stage        int
	ended        model.Time
}

// update synchronizes q with the request queue, and adds the IDs of affected alerts to touched.
func (q *queuedActions) update(ctx context.Context, r *router.Router, now model.Time, touched map[string]bool) {
	waiting := map[store.RequestID]bool{}
	for _, row := range r.QueuedCalls(lifecycle.Actions) {
		waiting[row.ID] = true
		if q.requests[row.ID] != nil {
			continue
		}
		request, err := r.QueuedRequest(context.WithoutCancel(ctx), &row)
		if err != nil {
			continue // it has just ended, or the queue is about to fail it
		}
		given := controller.ArgumentsOf(request.Arguments)
		a := &queuedAction{
			Pending: Pending{row.Name, row.Person, row.Made, router.IDText(row.ID), given[lifecycle.ParameterComment].Text()},
			alert:   given[lifecycle.ParameterID].Text(), token: given[lifecycle.ParameterToken].Text(), stage: int(given[lifecycle.ParameterStage].Int64()),
		}
		q.requests[row.ID] = a
		q.byAlert[a.alert] = append(q.byAlert[a.alert], a)
		touched[a.alert] = true
	}

	for id, a := range q.requests {
		if waiting[id] {
			continue
		}
		if a.ended == 0 {
			if row, _, _ := r.Ledger.Row(ctx, id); row.Fate == model.FateDone {
				a.ended = now
			}
		}
		if a.ended == 0 || time.Duration(now-a.ended) > mirrorLag {
			delete(q.requests, id)
			drop(q.byAlert, a.alert, a)
			touched[a.alert] = true
		}
	}
}

// pendingFor returns the actions on an alert that its record does not show yet.
func (q *queuedActions) pendingFor(s *alertEntry) (pending []Pending) {
	for _, a := range q.byAlert[s.ID] {
		switch action := (lifecycle.Action{Name: a.Action, Stage: a.stage}); {
		// The alert has got worse since, so its owner will refuse it.
		case action.Outdated(&s.Record):

		// It is in the timeline.
		case s.shows(a.token):

		// Its owner has done it, and there was nothing to change.
		case a.ended != 0 && s.satisfies(a.Action):
		default:
			pending = append(pending, a.Pending)
		}
	}
	slices.SortFunc(pending, func(a, b Pending) int { return cmp.Compare(a.Time, b.Time) })
	return pending
}

// shows reports whether the timeline has the action with this token.
func (s *alertEntry) shows(token string) bool {
	return token != "" && slices.ContainsFunc(s.Timeline, func(e lifecycle.Entry) bool { return e.Token == token })
}

// satisfies reports whether the record is as the action leaves it. An action that changed nothing
// has no entry in the timeline.
func (s *alertEntry) satisfies(action string) bool {
	switch action {
	case lifecycle.Acknowledge:
		return s.AcknowledgedBy != ""
	case lifecycle.Unacknowledge:
		return s.AcknowledgedBy == ""
	case lifecycle.Unshelve:
		return s.ShelvedUntil == 0
	case lifecycle.ClearByHand:
		return !s.Active
	case lifecycle.Escalate:
		return s.Escalated
	}
	return false
}
