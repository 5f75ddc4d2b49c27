// Package reports makes tables over the tree, and reports over history and alerts. It serves them
// over HTTP with the caller's rights, and stores and mails them on a schedule with their author's
// rights. It has neither the arithmetic (package tally) nor the file formats (package document).
package reports

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/sys/memguard"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/notify"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/withdrawal"
	"banyan/server/internal/reporting/reports/usage"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/query"
	"banyan/tree"
)

// Root is the usual place of saved tables and reports.
var Root = model.MustPath("/reports")

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Router  *router.Router
	History *history.History
	Query   *query.Engine
	Notify  *notify.Service
	// Search searches the event logs of all tiers with the rights of the caller in ctx.
	Search func(ctx context.Context, q *apiv1.SearchRequest) (*apiv1.SearchResponse, error)
	// MeasureUsage returns the present counts of tenants.
	MeasureUsage func() []usage.Measurement
	// Belongs reports whether a user is a tenant's.
	Belongs func(user, tenant *tree.Context) bool
}

// Service is the module, and the controller of its kinds.
type Service struct {
	controller.Passive
	cfg      Config
	running  chan struct{} // one element for each report that is being made
	guard    *memguard.Guard
	wake     chan struct{}
	runIndex runIndex
	// withheld marks the stored runs that only administrators may read.
	withheld *withdrawal.Holds
	authors  *runas.Monitor
	recorder *usage.Recorder

	mu    sync.Mutex // guards saved
	saved map[model.ContextID]model.Path
}

// New makes the module.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("reports")
	s := &Service{
		cfg: cfg, running: make(chan struct{}, maxRunning), wake: make(chan struct{}, 1), saved: map[model.ContextID]model.Path{},
		runIndex: runIndex{dropped: map[string]int64{}}, withheld: withdrawal.NewHolds(spaceWithheld),
	}
	s.recorder = &usage.Recorder{Env: cfg.Env, Measure: cfg.MeasureUsage}
	s.guard = memguard.New(memguard.Process, "the report", "select fewer contexts or a shorter period")
	s.authors = runas.NewMonitor(cfg.Env, isReport, s.authorProblem)
	return s
}

// Module describes the module to the node.
func (s *Service) Module() controller.Module {
	m := controller.Module{
		Name: "reports", Roots: []controller.Root{{Path: Root, Label: "Reports"}}, Observe: s.observe, Checks: s.checks,
		Start:  func(ctx context.Context) error { return s.withheld.Load(ctx, s.cfg.Store) },
		Tasks:  []controller.Task{{Name: "report schedules", Run: s.runSchedules}, {Name: "authors of reports", Run: s.authors.Run}, {Name: "daily usage", Run: s.recorder.Run}},
		Routes: []controller.Route{{Pattern: "GET /v1/report", Requirement: access.Requirement{Who: access.Filtered, Right: model.RightView}, Handler: s}},
	}
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		m.Kinds = append(m.Kinds, controller.Declaration{Schema: schemas[name], Kind: controller.Kind{Controller: s, Folder: Root, Implied: runas.Implied}})
	}
	m.Kinds = append(m.Kinds, meterChangeKind(), priceListKind())
	m.Kinds = append(m.Kinds, meterTypeKind(s.cfg.Env))
	m.Kinds = append(m.Kinds, controller.Declaration{Schema: logoSchema, Kind: controller.Kind{Controller: logos{}, Folder: Root}})
	return m
}

func (s *Service) observe(changed []tree.Context, removed []tree.Tombstone) {
	s.authors.Observe(changed, removed)

	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range removed {
		if _, ours := s.saved[removed[i].ID]; ours {
			delete(s.saved, removed[i].ID)
			controller.Signal(s.wake)
		}
	}
	for i := range changed {
		if c := &changed[i]; isReport(c.Schema.Kind) {
			s.saved[c.ID] = c.Path
			controller.Signal(s.wake)
		}
	}
}

// Check refuses settings that cannot be run or mailed, and records the author.
func (s *Service) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if slices.ContainsFunc(controller.OwnPlaces, func(place controller.OwnPlace) bool { return place.Path.Contains(p.Path) }) {
		return &model.Error{Kind: model.KindInvalid, Detail: "a context of the kind " + p.Schema.Kind + " cannot be at this path", Remedy: "choose one like /reports/NAME"}
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}

	pausing := len(p.Settings) == 1 && p.Settings[0].Name == settingEnabled && !p.After(settingEnabled).Bool()
	if p.Op == controller.OpSet && (pausing || len(p.Settings) == 0) {
		return nil
	}
	sp, err := s.specOf(p.Schema.Kind, p.After, s.cfg.Now())
	if err != nil {
		return err
	}
	if err := checkDelivery(p, sp.at); err != nil {
		return err
	}
	if sp.logo != "" && sp.logo != noLogo {
		if _, err := findLogo(p.Tree, p.Rights, p.By, sp.logo); err != nil && slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return a.Name == settingLogo }) {
			return err
		}
	}
	if _, given := p.Given(settingPrices); given && sp.prices != "" {
		if !s.cfg.Releases.AllRun(releases.Format7) {
			return invalid.Setting(settingPrices, "finish the upgrade first", "an older release would leave out the amounts")
		}
		if _, _, err := findPriceList(p.Tree, p.Rights, p.By, sp.prices); err != nil {
			return err
		}
	}
	return runas.Sign(p)
}

func (s *Service) specOf(kind string, get settings, now time.Time) (*spec, error) {
	sp, err := parseSpec(kind, get, now)
	if err != nil || kind != kindQuery {
		return sp, err
	}
	result, err := s.cfg.Query.Check(sp.queryOver(time.Hour))
	if err == nil && result != "vector" && result != "scalar" {
		return nil, invalid.Setting(settingQuery, "wrap a range in a function such as avg_over_time", "its result is a %s, and has to be one number for each series", result)
	}
	return sp, invalid.In(settingQuery, err)
}

// Call runs a function of a report. Only the functions for stored runs return data, because Relay
// checks their results at each node.
func (s *Service) Call(ctx context.Context, at *tree.Context, function string, given []model.Argument, who access.Principal) ([]model.Argument, error) {
	switch now := s.cfg.Now(); function {
	case functionStored, functionDownload:
		return s.answerStored(ctx, at, function, controller.ArgumentsOf(given), who)
	case functionStore:
		defer controller.Signal(s.wake)
		if err := s.storeRun(ctx, at, now); err != nil {
			return nil, err
		}
		return []model.Argument{{Name: "id", Value: model.String(runID(now))}}, nil
	}
	sent, err := s.mail(ctx, at, mailing{at: s.cfg.Now()})
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "outcome", Value: model.String(sent.Answer)}}, nil
}
