// Package upgrades rolls out signed releases to the nodes below this one, and installs those that this
// node is offered. It does not run programs: the launcher of `banyan serve` does.
package upgrades

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/internal/release"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/fleet"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/upgrades/files"
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Router      *router.Router
	Links       *links.Links
	Fleet       *fleet.Fleet
	Keys        string        // upgrades.keys of the configuration file
	TrialLength time.Duration // upgrades.trial of the configuration file
	Host        *release.Host // nil unless `banyan serve` runs the node
}

// Service runs roll-outs, and installs the releases that this node is offered.
type Service struct {
	Config
	folder release.Folder
	files  *files.Store

	installing sync.Mutex    // guards the folder's programs and state
	installed  chan struct{} // signals that the node is to restart

	wake      chan struct{} // wakes the roll-out's loop
	receivers sync.Map      // a mutex for each node that is sent files, by its ID
	offered   atomic.Pointer[release.Manifest]
	failed    atomic.Value // the path that FailedSite returns; stored before the problem is published

	mu      sync.Mutex // guards the roll-out and its sites
	rollout *rollout   // nil before the first
}

// New returns the service.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("upgrades")
	cfg.Host = cmp.Or(cfg.Host, &release.Host{Refusal: "it is not run by `banyan serve`"})
	s := &Service{Config: cfg, folder: release.FolderIn(cfg.Dir), installed: make(chan struct{}, 1), wake: make(chan struct{}, 1)}
	s.files = &files.Store{Dir: s.folder.Path("files"), Needed: s.isOffered}
	return s
}

// Module returns the module that registers the service with a node.
func (s *Service) Module() controller.Module {
	return controller.Module{
		Name: "upgrades", Start: s.load,
		Tasks: []controller.Task{{Name: "roll-out", Run: s.run}, {Name: "own upgrade", Run: s.awaitRestart}},
	}
}

// Calls implements SystemFunctions.
func (s *Service) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{
		functionStart: s.start, functionStatus: s.status, functionStop: s.stop,
		functionCheck: s.check, functionReceive: s.receive, functionForward: s.forward, functionInstall: s.install,
	}
}

// Screen denies the upgrade functions to this node's users unless they administer everything. A site
// cannot enforce that itself, because its export gives the same right to all users above it.
func Screen(d *access.Decider, who access.Principal, function string) error {
	switch function {
	case functionStart, functionStop, functionCheck, functionReceive, functionForward, functionInstall:
		if who.Link == "" && d.CanGrant(who, []access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}}) != nil {
			return model.Errorf(model.KindDenied, "upgrades need the right administer on /**")
		}
	}
	return nil
}

// FailedSite returns the /system of the site whose trial has stopped the roll-out, if there is one. The
// variable upgrade_problem does not name it, because its readers may not see that site.
func (s *Service) FailedSite() (system model.Path, found bool) {
	system, _ = s.failed.Load().(model.Path)
	return system, !system.IsRoot()
}

// isOffered reports whether a checksum belongs to a program of the latest roll-out.
func (s *Service) isOffered(sum string) bool {
	if m := s.offered.Load(); m != nil {
		for _, p := range m.Programs {
			if p.Gzip.SHA256 == sum {
				return true
			}
		}
	}
	return false
}

// call runs a function of another node's /system.
func (s *Service) call(ctx context.Context, who access.Principal, system model.Path, function string, arguments []model.Argument) (controller.Arguments, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	done, err := s.Router.Execute(ctx, who, router.Request{Op: controller.OpCall, Path: system, Name: function, Arguments: arguments})
	return controller.ArgumentsOf(done.Results), err
}

func stringArgument(name, value string) model.Argument {
	return model.Argument{Name: name, Value: model.String(value)}
}

func intArgument(name string, value int64) model.Argument {
	return model.Argument{Name: name, Value: model.Int64(value)}
}
