package server

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/store"
	"banyan/tree"
)

// routerConfig is what a Router is made of.
type routerConfig struct {
	Env
	Auth   *Auth
	Audit  *auditor
	Sealer *pki.Sealer
	// Part returns the kind of a context that is part of a device.
	Part func(*tree.Context) (Kind, bool)
	// Reached is called at each step of a durable request, where a test may stop the node.
	Reached func(step string)
}

// Explainer asks the nodes on the way to a mounted context what they would decide.
type Explainer interface {
	Explain(ctx context.Context, who access.Principal, at model.Address, need model.Right, route tree.Route) []explainedHop
}

// newRouter makes a router with its durable request queue. Connect must be called before it is used.
func newRouter(cfg routerConfig) *Router {
	r := &Router{
		node: cfg.Name, tree: cfg.Tree, policies: cfg.Auth.policies, rules: cfg.Auth.policies, kinds: cfg.Kinds, part: cfg.Part,
		commits: cfg.Commits, pulse: cfg.Commits.pulse, now: cfg.Now, audit: cfg.Audit, log: cfg.Log.Named("router"), sealer: cfg.Sealer,
	}
	r.ledger = &ledger{
		router: r, store: cfg.Store, tree: cfg.Tree, tokens: cfg.Auth.tokens, now: cfg.Now, log: cfg.Log.Named("requests"), reached: cfg.Reached,
		rows: map[store.RequestID]*kept{}, changed: make(chan struct{}), doing: map[store.RequestID]bool{},
	}
	return r
}

// Connect gives the router its way to other nodes. Links need the router, so they are made after it.
func (r *Router) Connect(forward Forwarder, explainer Explainer) {
	r.forward, r.explainer = forward, explainer
}

// Module registers the durable request queue with a node.
func (r *Router) Module() Module {
	return Module{Name: "router", Tasks: []Task{{Name: "requests", Run: r.ledger.Run}}}
}

// Decider returns the authorizer that holds now.
func (r *Router) Decider() *access.Decider { return r.policies.Decider() }

// Sees reports whether a principal may know of a context.
func (r *Router) Sees(who access.Principal, c *tree.Context) bool { return sees(r.Decider(), who, c) }
