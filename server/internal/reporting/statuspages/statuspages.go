// Package statuspages provides public status pages and their notices. It decides what is published,
// reads it with the author's rights, and serves it to anybody. It does not compute availability, which
// package reports does, and opens no listener.
//
// Only the type view reaches the template. It holds what users wrote for the page, states and numbers,
// so no path, address or error text can appear.
package statuspages

import (
	"context"
	"fmt"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

// refreshEvery is how often the rows and the variables of the pages are updated.
const refreshEvery = 10 * time.Second

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Decider func() *access.Decider
	// Timeline returns the past states of a device, as a user may see them.
	Timeline func(ctx context.Context, who access.Principal, device *tree.Context, period tally.Period) (tally.Timeline, error)
	// Console returns the URL of the API listener, without a path.
	Console func() string
}

// Service is the module, the controller of pages, and their HTTP handler.
type Service struct {
	controller.Passive
	cfg     Config
	authors *runas.Monitor
	admits  func(address string) bool
	wake    chan struct{}       // capacity 1: the variables are outdated
	reads   chan *uptimeRequest // for the goroutines that read history

	mu     sync.Mutex // guards caches
	caches map[model.Path]*cache
}

// New makes the module.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("statuspages")
	s := &Service{
		cfg: cfg, admits: auth.NewAddressLimit(cfg.Now), wake: make(chan struct{}, 1), reads: make(chan *uptimeRequest, maxWaitingReads),
		caches: map[model.Path]*cache{},
	}
	s.authors = runas.NewMonitor(cfg.Env, func(kind string) bool { return kind == kindPage }, s.authorProblem)
	return s
}

// Module describes the module to the node.
func (s *Service) Module() controller.Module {
	return controller.Module{
		Name: "statuspages", Observe: s.observe,
		Kinds: []controller.Declaration{
			{Schema: pageSchema, Kind: controller.Kind{
				Controller: s, Folder: folder, Implied: implied, Supplies: map[string]controller.Supplier{settingTimezone: controller.NodeZone("")},
			}},
			{Schema: noticeSchema, Kind: controller.Kind{Controller: notices{now: s.cfg.Now}, Folder: folder}},
		},
		Tasks: []controller.Task{
			{Name: "status pages", Run: s.run}, {Name: "uptime of status pages", Run: s.runReads}, {Name: "authors of status pages", Run: s.authors.Run},
		},
		Routes: []controller.Route{{Pattern: "GET " + urlPrefix + "{page...}", Requirement: access.Requirement{Who: access.Public}, Handler: s, Anonymous: true}},
	}
}

// observe invalidates a page's cache when the page or one of its notices has changed.
func (s *Service) observe(changed []tree.Context, removed []tree.Tombstone) {
	s.authors.Observe(changed, removed)

	s.mu.Lock()
	defer s.mu.Unlock()
	outdate := func(page model.Path) {
		if c := s.caches[page]; c != nil {
			c.changes.Add(1)
		}
	}
	for i := range removed {
		delete(s.caches, removed[i].Path)
		outdate(removed[i].Path.Parent())
	}

	for i := range changed {
		switch c := &changed[i]; c.Schema.Kind {
		case kindPage:
			outdate(c.Path)
			controller.Signal(s.wake)
		case kindNotice:
			outdate(c.Path.Parent())
		case isolation.Kind:
			controller.Signal(s.wake)
		}
	}
}

// run keeps the rows and the variables of the pages current until ctx ends.
func (s *Service) run(ctx context.Context) error {
	for ticks := time.Tick(refreshEvery); ; {
		s.authors.Each(func(page *tree.Context, _ string) {
			s.updatePaths(ctx, page)
			s.publishVariables(page)
		})
		select {
		case <-s.wake:
		case <-ticks:
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *Service) publishVariables(page *tree.Context) {
	s.cfg.PublishText(page, variableVisibility, s.visibilityOf(page))
	s.cfg.PublishText(page, variableURL, s.urlOf(page.Path))
	s.cfg.PublishText(page, variableProblem, s.problemOf(page))
}

// problemOf names the first service that has a device which cannot be read.
func (s *Service) problemOf(page *tree.Context) string {
	for _, svc := range s.visibleServicesOf(page).services {
		if svc.missing > 0 {
			return fmt.Sprintf("a device of the service %q is gone, or the page's author may not see it", svc.name)
		}
	}
	return ""
}

// authorProblem raises the alert author-lost for a published page that cannot read one of its devices.
func (s *Service) authorProblem(page *tree.Context) string {
	if s.visibilityOf(page) != published {
		return ""
	}
	if _, present := s.authorOf(page); !present {
		return runas.Gone
	}
	return s.problemOf(page)
}
