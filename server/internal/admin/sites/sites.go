// Package sites retires a site, moves one below a region, and hands a device over to another node.
// These touch links, settings and history at once, so it sits above those modules. It holds no state
// but unfinished moves and handovers.
package sites

import (
	"context"
	"net/http"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/store"
	"banyan/tree"

	"connectrpc.com/connect"
)

// finishTimeout bounds the steps of a change that has begun. They go on if the caller disconnects.
const finishTimeout = 5 * time.Minute

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Incidents *index.Index
	Router    *router.Router
	Audit     *audit.Log
	Links     *links.Links
	Backups   *offsite.KeptShelf
	History   *history.History
	Checks    *checks.Service
	Alerts    func() []*alerts.Alert // the open ones
	// Assignment returns the fleet assignment that contains a mounted context.
	Assignment func(*tree.Context) (tree.Context, bool)
}

// Service is the module.
type Service struct {
	cfg         Config
	handingOver sync.Map // the IDs of the devices that are being handed over
	abandoned   sync.Map // the batches of the handovers that were taken back
	moves       siteMoves
}

var _ apiv1connect.SiteServiceHandler = (*Service)(nil)

// New makes the module.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, moves: siteMoves{wake: make(chan struct{}, 1), byPath: map[model.Path]siteMove{}}}
}

// Module registers the service with a node.
func (s *Service) Module() controller.Module {
	tasks := []controller.Task{{Name: "site moves", Run: s.runMoves}}
	return controller.Module{Name: "sites", Start: s.loadMoves, Tasks: tasks, Checks: s.checkInterrupted, Services: []controller.Service{{
		Name: apiv1connect.SiteServiceName,
		Methods: access.Methods{
			apiv1connect.SiteServiceRetireProcedure:   {Who: access.Entitled, Right: model.RightAdminister, Field: "path"},
			apiv1connect.SiteServiceHandOverProcedure: {Who: access.Entitled, Right: model.RightConfigure, Field: "path"},
		},
		Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
			return apiv1connect.NewSiteServiceHandler(s, options...)
		},
	}}}
}

func (s *Service) sees(who access.Principal, c *tree.Context) bool {
	return controller.Sees(s.cfg.Router.Decider(), who, c)
}

// seesSetting reports whether a principal may read a setting of a context.
func (s *Service) seesSetting(who access.Principal, c *tree.Context, name string) bool {
	entry, _ := router.Settable(c.Schema, name)
	return s.sees(who, c) && s.cfg.Router.Decide(who, entry.Entity(c, name), model.RightView, false).Allowed
}

func auditRow(ctx context.Context, operation string, path model.Path, what, outcome string) store.Audit {
	caller := auth.CallerOf(ctx)
	return store.Audit{
		Who: audit.Text(auth.Actor(ctx, caller.Principal)), From: audit.Text(caller.From),
		Operation: operation, Path: path.String(), What: audit.Text(what), Outcome: audit.Text(outcome),
	}
}

// auditIfDenied audits a request that was denied, and returns its error.
func (s *Service) auditIfDenied(ctx context.Context, operation string, path model.Path, err error) error {
	if kind := model.KindOf(err); kind == model.KindDenied || kind == model.KindNotFound {
		s.cfg.Audit.Refused(ctx, auditRow(ctx, operation, path, "", audit.FailedText(err)))
	}
	return controller.About(err, operation, model.Address{Path: path})
}
