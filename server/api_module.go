package server

import (
	"maps"

	"banyan/doorstep"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/tree"
)

// apiConfig is what the API is made of.
type apiConfig struct {
	Env
	Options   *Config
	Doors     doors
	Frames    *doorstep.Frames
	Authority *pki.Authority
	Health    Health
	Audit     *auditor
	Auth      *Auth
	Router    *Router
	Logs      *Logs
	Searcher  *Searcher
	Peers     Mounted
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

// newAPI makes the module. It answers once its task runs.
func newAPI(cfg apiConfig) *api {
	a := &api{node: cfg, log: cfg.Log.Named("api"), router: cfg.Router, counts: newCounts(), methods: maps.Clone(Methods)}
	a.follows.tree = cfg.Tree
	return a
}

// Serve adds the routes and services of modules, before the API runs.
func (a *api) Serve(modules []Module) {
	a.modules = modules
	for _, m := range modules {
		for _, service := range m.Services {
			maps.Copy(a.methods, service.Methods)
		}
	}
}

// Module registers the API listener with a node.
func (a *api) Module() Module {
	return Module{
		Name:    "api",
		Tasks:   []Task{{Name: "api", Run: a.serveAPI}},
		Metrics: append(a.counts.collectors(), &doorMetrics{a}),
	}
}
