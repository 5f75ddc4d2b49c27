// Package incidents groups alerts under one owner, with one timeline. An incident and its entries are
// contexts, so mirrors carry them up and the request queue carries changes down; DESIGN.md has the
// reasons. It does not deliver notifications, and does not talk to service desks.
package incidents

import (
	"context"
	"errors"
	"net/http"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/notify"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/incidents/endpoint"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/internal/workflows/incidents/policy"

	"connectrpc.com/connect"
)

// Config holds the dependencies of the module. See endpoint.Server and keeper.Keeper.
type Config struct {
	controller.Env
	Router   *router.Router
	Alerts   *alerts.Service
	Notifier *notify.Service
	Search   func(context.Context, *apiv1.SearchRequest) (*apiv1.SearchResponse, error)
	Grants   func() map[string]*access.Grant
}

// Service is the incidents module.
type Service struct {
	*endpoint.Server
	keeper   *keeper.Keeper
	notifier *notify.Service

	// These belong to the goroutine of run.
	overlooked map[string]time.Time  // since when each incident has been overlooked
	assigned   map[string]model.Time // as in spaceAssigned
}

// New makes the module.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("incidents")
	x := index.New(cfg.Env)
	return &Service{
		Server: &endpoint.Server{
			Env: cfg.Env, Router: cfg.Router, Alerts: cfg.Alerts, Index: x, Outbox: endpoint.NewOutbox(cfg.Env, cfg.Router), Search: cfg.Search, Grants: cfg.Grants,
			Reaches: cfg.Notifier.Reaches,
		},
		keeper:   &keeper.Keeper{Env: cfg.Env, Router: cfg.Router, Alerts: cfg.Alerts, Index: x},
		notifier: cfg.Notifier, assigned: map[string]model.Time{},
	}
}

// Module registers incidents with a node.
func (s *Service) Module() controller.Module {
	filtered := access.Requirement{Who: access.Filtered, Right: model.RightView}
	return controller.Module{
		Name:  "incidents",
		Kinds: s.keeper.Declarations(),
		Roots: []controller.Root{{Path: policy.Root, Label: "Incident policies"}, {Path: policy.Procedures, Label: "Procedures"}},
		Start: func(ctx context.Context) error {
			return errors.Join(s.keeper.CreateFolder(ctx), s.Outbox.Load(ctx), s.loadAssigned(ctx))
		},
		Tasks: []controller.Task{{Name: "incidents", Run: s.run}},
		Services: []controller.Service{{
			Name: apiv1connect.IncidentServiceName,
			Methods: access.Methods{
				apiv1connect.IncidentServiceListIncidentsProcedure: filtered,
				apiv1connect.IncidentServiceGetIncidentProcedure:   filtered,
				apiv1connect.IncidentServiceOpenIncidentProcedure:  {Who: access.Declared, Right: model.RightView, Field: "at"},
				apiv1connect.IncidentServiceActOnIncidentProcedure: {Who: access.Declared, Right: model.RightView, Field: "id"},
			},
			Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
				return apiv1connect.NewIncidentServiceHandler(s, options...)
			},
		}},
	}
}

const (
	// passPause is the pause after each pass. It lets alerts that are raised together be grouped
	// together, and bounds the cost in an alert storm.
	passPause = 250 * time.Millisecond
	// The time between passes when nothing changes: with policies or pending entries, and without.
	busyWait = time.Second
	idleWait = 10 * time.Minute
)

// run keeps incidents up to date with alerts, policies and the request queue, until ctx ends.
func (s *Service) run(ctx context.Context) error {
	feed := s.Alerts.Subscribe()
	defer feed.Close()

	open, failing := keeper.Alerts{}, false
	for ctx.Err() == nil {
		changed := s.Commits.Pulse.Next()
		queued := s.Router.QueueChanged()
		busy, err := s.pass(ctx, open, feed.Next())
		if err != nil && !failing && ctx.Err() == nil {
			s.Log.Error("incidents cannot be updated now", "error", err)
		}
		failing = err != nil

		wait := idleWait
		if busy || failing {
			wait = busyWait
		}
		select {
		case <-changed:
		case <-queued:
		case <-feed.Wake():
		case <-time.After(wait):
		case <-ctx.Done():
		}
		backoff.Sleep(ctx, passPause)
	}
	return nil
}

// pass applies the changes of alerts to open, and then updates incidents, the outbox, calls and
// assignments. busy means that time alone may create more work.
func (s *Service) pass(ctx context.Context, open keeper.Alerts, changes []alerts.Change) (busy bool, err error) {
	closed := keeper.Alerts{}
	for _, c := range changes {
		if c.Closed {
			closed[c.After.ID] = c.After
			delete(open, c.After.ID)
		} else {
			open[c.After.ID] = c.After
		}
	}

	hasPolicies, reconcileErr := s.keeper.Reconcile(ctx, open, closed)
	all := s.Index.Snapshot()
	hasPending, sweepErr := s.Outbox.Sweep(ctx, all, s.keeper.Retention(model.Root))
	callErr := s.updateCalls(ctx, all, open)
	notifyErr := s.notifyAssignees(ctx, all)
	return hasPolicies || hasPending || len(s.overlooked) > 0, errors.Join(reconcileErr, sweepErr, callErr, notifyErr)
}
