// Package support lets an administrator, here or at a tier above, read this node's log, restart it,
// test its network and download a bundle for a bug report. It does not decide who may: access does.
package support

import (
	"cmp"
	"context"
	"sync"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/internal/logging/keptlog"
	"banyan/internal/net/tunnel"
	"banyan/internal/release"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// Config is what the module needs of a node.
type Config struct {
	controller.Env
	Router  *router.Router
	Options *config.File
	Host    *release.Host // nil unless `banyan serve` runs the node
	KeptLog *keptlog.Log  // likewise
	// Examine runs the health checks.
	Examine func(context.Context, access.Principal) []doctor.Finding
	// Upgrading reports whether a new version is about to start, or is on trial.
	Upgrading func() bool
	// Listed returns the addresses that the node lists for a caller's tunnels.
	Listed func(access.Principal) tunnel.List
	// AnnounceRestart tells the peers that the stop which follows is planned.
	AnnounceRestart func()
}

// Service is the module.
type Service struct {
	Config
	restartDue chan struct{} // capacity 1
	checking   chan struct{} // an element for each network test that runs
	bundling   sync.Mutex    // one bundle is made at a time
}

// New makes the module.
func New(cfg Config) *Service {
	cfg.Host = cmp.Or(cfg.Host, &release.Host{})
	return &Service{Config: cfg, restartDue: make(chan struct{}, 1), checking: make(chan struct{}, maxChecks)}
}

// Module registers it with a node.
func (s *Service) Module() controller.Module {
	return controller.Module{Name: "support", Tasks: []controller.Task{{Name: "restart", Run: s.awaitRestart}}}
}

// SystemFunctions are added to /system. Those that read are idempotent, so no node stores their results.
var SystemFunctions = []model.Function{readLogFunction, raiseLevelFunction, bundleFunction, restartFunction, checkNetworkFunction}

// Calls implements SystemFunctions.
func (s *Service) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{
		access.FunctionReadLog: s.readLog, access.FunctionRaiseLogLevel: s.raiseLevel,
		access.FunctionSupportBundle: s.bundle, access.FunctionRestart: s.restart, access.FunctionCheckNetwork: s.checkNetwork,
	}
}

var errNotServed = model.Errorf(model.KindUnsupported, "this node is not run by `banyan serve`, which keeps its log and restarts it")

func named(name string, v model.Value) model.Argument { return model.Argument{Name: name, Value: v} }
