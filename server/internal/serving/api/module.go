package api

import (
	"crypto/tls"
	"maps"
	"net/http"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/alerting/status"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/serving/api/dedup"
	"banyan/server/internal/serving/api/profiling"
	"banyan/tree"
)

// Config holds the API's dependencies.
type Config struct {
	controller.Env
	Options   *config.Config
	Doors     config.OpenDoors
	Frames    *connlimit.Frames
	Authority *pki.Authority
	Health    Health
	// AdjustTLS may change the listener's TLS configuration before it is used.
	AdjustTLS func(*tls.Config)
	Audit     *audit.Log
	Auth      *auth.Auth
	Router    *router.Router
	Logs      *eventrecorder.Logs
	Searcher  *search.Searcher
	History   rest.Historian
	Peers     Mounted
	Links     Links
	Alerts    rest.Alerts
	Status    *status.Service
}

// Health says whether the node can commit; failover.Committer is one.
type Health interface {
	Failed() <-chan struct{}
}

// Mounted is what the API asks about mounted contexts.
type Mounted interface {
	// Freshness returns the state of each hop to a mounted path, and when all were last confirmed.
	Freshness(path model.Path, route tree.Route) ([]peering.HopFreshness, model.Time)
	// Look requests every sample of some contexts and subtrees until end is called.
	Look(at, below []model.Path) (end func())
}

// New makes the module. It serves requests once its task runs.
func New(cfg Config) *API {
	a := &API{node: cfg, log: cfg.Log.Named("api"), Router: cfg.Router, metrics: newRequestMetrics(), methods: maps.Clone(Methods)}
	a.appender = dedup.New(cfg.Env, cfg.Router)
	a.Follows.tree = cfg.Tree
	a.refusedLinks.Interval = 10 * time.Minute
	return a
}

// Serve adds the routes and services of modules, before the API runs.
func (a *API) Serve(modules []controller.Module) {
	a.modules = modules
	for _, m := range modules {
		for _, service := range m.Services {
			maps.Copy(a.methods, service.Methods)
		}
	}
}

// Module registers the API listener with a node.
func (a *API) Module() controller.Module {
	return controller.Module{
		Name:    "api",
		Tasks:   []controller.Task{{Name: "api", Run: a.serveAPI}},
		Routes:  profiling.Routes(),
		Metrics: append(a.metrics.collectors(), &listenerMetrics{a}),
	}
}

// withModuleMiddleware puts the middleware of modules around a handler.
func (a *API) withModuleMiddleware(handler http.Handler) http.Handler {
	for _, m := range a.modules {
		if m.Wrap != nil {
			handler = m.Wrap(handler)
		}
	}
	return handler
}
