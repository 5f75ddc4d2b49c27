package endpoint

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	alertindex "banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"

	"golang.org/x/sync/errgroup"
)

const (
	// commentOfCascade names no incident, since the alert's site may not know of it.
	commentOfCascade = "together with its incident"
	// maxQueuedAlerts leaves half of a user's share of the request queue for notes.
	maxQueuedAlerts = 50
	cascadeWorkers  = 16
	attemptTimeout  = 5 * time.Second
)

// sendAll sends an entry, and passes a change of state on to the included incidents and the alerts.
// Only the state is passed on, because the entry's text may be about another site.
func (s sender) sendAll(ctx context.Context, head *index.Stored, e timeline.Entry) (result outcome, warnings []string, err error) {
	advances := e.Kind == timeline.KindState && e.Value != timeline.Open
	var known []*alerts.Alert
	if advances && head.Entry(e.ID) == nil { // a repeat must not acknowledge alerts that were raised since
		known = s.unacknowledged(head, &e)
	}
	included := s.family(head)[1:]

	if result, err = s.send(ctx, head, e); err != nil {
		return result, nil, err
	}
	if result.overruled != "" {
		return result, []string{"it had no effect: " + result.overruled}, nil
	}

	for _, in := range included {
		part := s.Outbox.Projected(in)
		isBehind := part.Raised || timeline.Before(part.State, e.Value)
		if !advances || !isBehind {
			continue
		}
		passed := s.stamped(in, timeline.Entry{ID: e.ID, Kind: e.Kind, Value: e.Value})
		if result, err := s.send(ctx, in, passed); err != nil {
			warnings = append(warnings, fmt.Sprintf("incident %s is not %s: %v", in.ID, e.Value, err))
		} else if result.overruled != "" {
			warnings = append(warnings, fmt.Sprintf("incident %s is not %s: %s", in.ID, e.Value, result.overruled))
		}
	}
	return result, append(warnings, s.acknowledge(ctx, known)...), nil
}

// unacknowledged returns the alerts that still page, as far as the writer of an entry knew them.
func (s sender) unacknowledged(head *index.Stored, e *timeline.Entry) (found []*alerts.Alert) {
	acknowledges := func(p alertindex.Pending) bool { return p.Action == lifecycle.Acknowledge }
	for _, m := range s.members(head) {
		a := s.live(m)
		isUnseen := m.incident == head && m.Latest.Arrived > e.Seen
		if a == nil || isUnseen {
			continue
		}
		if a.AcknowledgedBy == "" && !slices.ContainsFunc(a.Pending, acknowledges) {
			found = append(found, a)
		}
	}
	slices.SortFunc(found, alertindex.Compare)
	return found
}

// acknowledge stops the reminders and escalations of alerts, with the user's rights.
func (s sender) acknowledge(ctx context.Context, list []*alerts.Alert) (warnings []string) {
	var workers errgroup.Group
	workers.SetLimit(cascadeWorkers)
	var queued atomic.Int32
	failures := make([]error, len(list))
	for i, a := range list {
		workers.Go(func() error {
			failures[i] = s.acknowledgeOne(ctx, a, &queued)
			return nil
		})
	}
	_ = workers.Wait() // each has its own result

	failures = slices.DeleteFunc(failures, func(err error) bool { return err == nil })
	if len(failures) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%d of its alerts could not be acknowledged: %v", len(failures), cmp.Or(failures...))}
}

// acknowledgeOne acknowledges one alert. It uses the durable queue only if a direct request fails,
// since the queue costs several commits at each node.
func (s sender) acknowledgeOne(ctx context.Context, a *alerts.Alert, queued *atomic.Int32) error {
	q := s.Alerts.RequestOf(a, &lifecycle.Action{Name: lifecycle.Acknowledge, Alert: a.IDAtOwner(), Token: rand.Text(), Comment: commentOfCascade})
	var err error = model.Errorf(model.KindUnavailable, "%s is unreachable", a.Node)
	if index.Unreachable(s.Tree, a.Context) == 0 {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
		_, err = s.Router.Execute(attempt, s.who, q)
	}

	temporary := model.KindOf(err) == model.KindUnavailable || controller.Unknown(err)
	switch {
	case err == nil, model.KindOf(err) == model.KindNotFound: // it has closed meanwhile
		return nil
	case !temporary || !s.queue(&q):
		return err
	case queued.Add(1) > maxQueuedAlerts:
		return errors.New("too many wait for a node that is unreachable; repeat this when it is back")
	}

	q.Async = true
	_, err = s.Router.Execute(ctx, s.who, q)
	return err
}
