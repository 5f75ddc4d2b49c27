package linkadmin

import (
	"context"
	"maps"

	"banyan/access"
	"banyan/model"
	"banyan/peering"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/links/uptake"
	"banyan/server/internal/federation/offsite"
	"banyan/server/internal/federation/replication"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Federation combines a node's links with the modules that build on them.
type Federation struct {
	*links.Links
	*replication.Replication
	*enrolment.Enrolment
	Shelf *offsite.KeptShelf // backups of providers
	sent  *offsite.Sent      // backups for consumers

	MoveSite SiteMover // set before the node runs

	uptake *uptake.Tracker
	purges Purges
}

// Purges makes the consumers above this node delete the data that was withdrawn from them.
type Purges interface {
	// Purge runs the function purge of a link.
	Purge(ctx context.Context, link *tree.Context, given controller.Arguments, by access.Principal) ([]model.Argument, error)
	// GuardPurge refuses a proposal that would cancel a purge.
	GuardPurge(ctx context.Context, p *controller.Proposal) error
}

var _ Peers = (*Federation)(nil)

// Config holds the dependencies of a Federation.
type Config struct {
	Links    links.Config
	Logs     *eventrecorder.Logs
	Searcher *search.Searcher
	Backups  *backups.Backups
	// History answers the requests of consumers for past values.
	History func(ctx context.Context, link string, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error)
	Purges  Purges
	// HasHistory is as in enrolment.Enrolment.
	HasHistory func(ctx context.Context, below model.Path) (bool, error)
	// RotateRoot replaces the node's root CA.
	RotateRoot func(ctx context.Context, who, why string) error
}

// New makes the module, and connects the router and the searcher to it.
func New(cfg Config) (*Federation, error) {
	l, err := links.New(cfg.Links)
	if err != nil {
		return nil, err
	}
	f := &Federation{Links: l, Replication: replication.New(l, cfg.Logs, cfg.Searcher), Shelf: offsite.NewKeptShelf(l), sent: offsite.NewSent(cfg.Backups, l)}
	f.Enrolment = enrolment.New(l, f.Shelf, cfg.RotateRoot)
	f.HasHistory = cfg.HasHistory
	f.uptake, f.purges = &uptake.Tracker{Links: l}, cfg.Purges
	events := f.ExportsOfEvents
	l.Connect(peering.HubConfig{
		OfferEvents: events.Offer, FetchEvents: events.Fetch, Search: events.Search, Count: events.Count,
		Redeem: f.Redeem, Joining: f.Joining, Recover: f.HandOut,
		Shelf: f.Shelf, Backups: f.sent, Inspect: f.Inspect, History: cfg.History, Reported: f.uptake.Reported,
	}, links.Hooks{
		Run: f.sent.Run, Reconciled: f.reconciled, Values: f.backupValues, Lost: cfg.Searcher.LinkLost,
		Provider: f.Copies.Hear, Mount: f.Listed.Hear, Stopping: f.Copies.Close,
	})
	cfg.Links.Router.Connect(l, l)
	cfg.Searcher.Connect(f.Replication)
	return f, nil
}

func (f *Federation) reconciled(ctx context.Context, rows []tree.Context) {
	f.SweepReplaced(ctx, rows)
	f.Copies.Settle(ctx)
	f.SweepInvitations(ctx, rows)
}

func (f *Federation) backupValues(link *tree.Context) map[string]model.Value {
	values := f.sent.Values(link.Path.Base())
	maps.Copy(values, f.Shelf.Values(link))
	return values
}

// Module registers links, exports and mounts with a node.
func (f *Federation) Module() controller.Module {
	return controller.Module{
		Name: "links",
		Kinds: []controller.Declaration{
			{Schema: LinksSchema, Kind: controller.Kind{Controller: linksController{f}, Fixed: true, Confidential: true, Shows: map[string]bool{enrolment.FunctionInvitations: true, enrolment.FunctionProbes: true, links.FunctionNodes: true, links.FunctionListening: true, uptake.FunctionName: true, FunctionMoves: true, FunctionPreviewMove: true}}},
			{Schema: linkSchema, Kind: controller.Kind{Controller: linkController{f}, Folder: controller.LinksPath, Confidential: true, Shows: map[string]bool{links.FunctionKeepRehearsing: true, FunctionExplainLink: true}}},
			{
				Schema: ExportSchema,
				Kind:   controller.Kind{Controller: exportController{f}, Folder: controller.ExportsPath, Shows: map[string]bool{links.FunctionPreview: true}},
			},
			{Schema: mountSchema, Kind: controller.Kind{Controller: mountController{f}, Folder: controller.MountsPath, Foreign: replication.CopyWherePaths}},
		},
		Observe: func(changed []tree.Context, removed []tree.Tombstone) {
			f.sent.Observe(changed, removed)
			f.Transitions.Observe(changed, removed)
			f.Observe(changed, removed)
		},
		Checks:  f.ReviewConsents,
		Start:   f.uptake.ForgetRemoved,
		Tasks:   []controller.Task{{Name: "links", Run: f.Run}, {Name: "demand for transitions", Run: f.Transitions.Run}},
		Metrics: []prometheus.Collector{&linkMetrics{f}},
	}
}

// AddKinds adds the kinds of links.
func (f *Federation) AddKinds(kinds controller.Kinds) error {
	return kinds.Declare(f.Module().Kinds)
}
