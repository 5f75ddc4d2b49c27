package router

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/store"
	"banyan/tree"
)

// Config holds a Router's dependencies.
type Config struct {
	controller.Env
	Auth    *auth.Auth
	Authors *runas.Remote
	Audit   *audit.Log
	Sealer  *pki.Sealer
	// Part returns the kind of a context that is part of a device.
	Part func(*tree.Context) (controller.Kind, bool)
	// Gate may refuse a create or a set before its controller sees it. Optional.
	Gate func(*controller.Proposal) error
	// Reached is called at each step of a durable request, where a test may stop the node.
	Reached func(step string)
}

// Explainer asks the nodes on the way to a mounted context what they would decide.
type Explainer interface {
	Explain(ctx context.Context, who access.Principal, at model.Address, need model.Right, route tree.Route) []ExplainedHop
}

// New makes a router with its durable request queue. Connect must be called before it is used.
func New(cfg Config) *Router {
	r := &Router{
		senders:   cfg.Auth.Senders,
		siteMoves: new(siteMoves),

		node: cfg.Name, tree: cfg.Tree, subjects: cfg.Subjects, policies: cfg.Auth.Policies, rules: cfg.Auth.Policies, Kinds: cfg.Kinds, part: cfg.Part,
		Commits: cfg.Commits, pulse: cfg.Commits.Pulse, Now: cfg.Now, audit: cfg.Audit, log: cfg.Log.Named("router"), sealer: cfg.Sealer,
		gate: cfg.Gate, authors: cfg.Authors, locks: &requestLocks{}, followUps: newFollowUps(),
	}
	r.Ledger = &requestQueue{
		router: r, store: cfg.Store, tree: cfg.Tree, tokens: cfg.Auth.Tokens, now: cfg.Now, log: cfg.Log.Named("requests"), Reached: cfg.Reached,
		rows: map[store.RequestID]*Kept{}, changed: make(chan struct{}), running: map[store.RequestID]bool{},
	}
	return r
}

// Connect sets how the router reaches other nodes. It is separate from New because links need the
// router, and so are created after it.
func (r *Router) Connect(forward Forwarder, explainer Explainer) {
	r.Forward, r.explainer = forward, explainer
}

// Module registers the durable request queue with a node.
func (r *Router) Module() controller.Module {
	return controller.Module{Name: "router", Tasks: []controller.Task{{Name: "requests", Run: r.Ledger.Run}, {Name: "command outcomes", Run: r.runFollowUps}}}
}

// Decider returns the current authorizer.
func (r *Router) Decider() *access.Decider { return r.policies.Decider() }

// Sees reports whether a principal may see a context.
func (r *Router) Sees(who access.Principal, c *tree.Context) bool {
	return controller.Sees(r.Decider(), who, c)
}
