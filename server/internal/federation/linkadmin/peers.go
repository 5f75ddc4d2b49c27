package linkadmin

import (
	"context"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/search"
	"banyan/store/mirror"
	"banyan/tree"
)

// Peers is what the node needs from its links. Federation is the only implementation.
type Peers interface {
	router.Forwarder
	// AddKinds adds the kinds of links, exports and mounts with their controllers.
	AddKinds(kinds controller.Kinds) error
	// Mounts returns the mirrors to load, found among the local contexts before the tree exists. It
	// is called once, before anything else.
	Mounts(own []tree.Put) []mirror.Mount
	// Grants returns the rights that this node currently grants, by link. Code that changes the
	// result must call policies.Changed.
	Grants() map[string]*access.Grant
	// Observe receives changes to local contexts. It is called once with all of them before Run.
	Observe(changed []tree.Context, removed []tree.Tombstone)
	// Run works until ctx ends.
	Run(ctx context.Context) error
	// Explain asks the nodes on the route to a mounted context for their access decisions.
	Explain(ctx context.Context, who access.Principal, at model.Address, need model.Right, route tree.Route) []router.ExplainedHop
	// Search returns the mounts that may have matching events.
	Search(s *search.Query) []*search.Mount
	// Freshness returns the freshness of a mounted path, hop by hop, and when all hops were last
	// confirmed; 0 if unknown.
	Freshness(path model.Path, route tree.Route) ([]peering.HopFreshness, model.Time)
	// Renewed presents certificates under the current root CA to peers. LeafUntil returns when the
	// one in use expires.
	Renewed() error
	LeafUntil() time.Time
	// ClocksAgree reports whether there are links, and whether any peer's clock agrees with this
	// node's.
	ClocksAgree() (linked, agree bool)
	// Look requests live samples for the contexts in at and the subtrees in below, until end is
	// called.
	Look(at, below []model.Path) (end func())
	// Tells returns a filter for the events that a link's peer may see.
	Tells(link string) func(*model.KeptEvent) bool
	// Absent names the links over which copied events may be missing.
	Absent() []string
	// LinkStates counts links by state, and the mounts and exports that they carry, for metrics.
	LinkStates() (links, feeds map[string]int)
	// Rehearsals counts the running fault injections, for metrics.
	Rehearsals() int
	// Traffic returns the totals of all links, for metrics.
	Traffic() peering.Traffic
}
