package server

import (
	"context"
	"maps"

	"banyan/model"
	"banyan/peering"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Federation is the links of a node with everything that builds on them.
type Federation struct {
	*links
	*Replication
	*Enrolment
	shelf *keptShelf // backups of providers
	sent  *sent      // backups for consumers
}

var _ Peers = (*Federation)(nil)

// federationConfig is what a Federation is made of.
type federationConfig struct {
	Links    linksConfig
	Logs     *Logs
	Searcher *Searcher
	Backups  *backups
	// RotateRoot replaces the node's root CA.
	RotateRoot func(ctx context.Context, who, why string) error
}

// newFederation makes the module, and connects the router and the searcher to it.
func newFederation(cfg federationConfig) (*Federation, error) {
	l, err := newLinks(cfg.Links)
	if err != nil {
		return nil, err
	}
	f := &Federation{links: l, Replication: newReplication(l, cfg.Logs, cfg.Searcher), shelf: newKeptShelf(l), sent: newSent(cfg.Backups, l)}
	f.Enrolment = newEnrolment(l, f.shelf, cfg.RotateRoot)
	events := f.exportsOfEvents
	l.Connect(peering.HubConfig{
		OfferEvents: events.offer, FetchEvents: events.fetch, Search: events.search, Count: events.count,
		Redeem: f.redeem, Joining: f.joining, Recover: f.handOut,
		Shelf: f.shelf, Backups: f.sent, Inspect: f.inspect,
	}, Hooks{
		Run: f.sent.run, Reconciled: f.reconciled, Values: f.backupValues, Lost: cfg.Searcher.LinkLost,
		Provider: f.copies.hear, Mount: f.listed.hear, Stopping: f.copies.close,
	})
	cfg.Links.Router.Connect(l, l)
	cfg.Searcher.Connect(f.Replication)
	return f, nil
}

func (f *Federation) reconciled(ctx context.Context, rows []tree.Context) {
	f.copies.settle(ctx)
	f.sweepInvitations(ctx, rows)
}

func (f *Federation) backupValues(link *tree.Context) map[string]model.Value {
	values := f.sent.values(link.Path.Base())
	maps.Copy(values, f.shelf.values(link))
	return values
}

// Module registers links, exports and mounts with a node.
func (f *Federation) Module() Module {
	return Module{
		Name: "links",
		Kinds: []Declaration{
			{Schema: linksSchema, Kind: Kind{Controller: linkMaker{f}, Fixed: true, Confidential: true, Shows: map[string]bool{functionInvitations: true, functionNodes: true}}},
			{Schema: linkSchema, Kind: Kind{Controller: linkKeeper{f}, Confidential: true, Shows: map[string]bool{functionKeepRehearsing: true, functionExplainLink: true}}},
			{Schema: exportSchema, Kind: Kind{Controller: exportKeeper{f}, Shows: map[string]bool{functionPreview: true}}},
			{Schema: mountSchema, Kind: Kind{Controller: mountKeeper{f}}},
		},
		Observe: func(changed []tree.Context, removed []tree.Tombstone) {
			f.sent.observe(changed, removed)
			f.Observe(changed, removed)
		},
		Tasks:   []Task{{Name: "links", Run: f.Run}},
		Metrics: []prometheus.Collector{&linkMetrics{f}},
	}
}

// AddKinds adds the kinds of links.
func (f *Federation) AddKinds(kinds Kinds) error { return kinds.Declare(f.Module().Kinds) }
