package system

import (
	"fmt"
	"regexp"
	"sync/atomic"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/linkadmin"
	"banyan/server/internal/serving/api"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// System implements the context /system: the node's own variables, its identity and its health
// checks.
type System struct {
	Config
	modules  []controller.Module
	registry *prometheus.Registry
	jumps    doctor.Jumps // of the machine's clock
	writes   writeMeter
	measure  chan struct{} // capacity 1: publish the variables now

	versionsPublished atomic.Bool
}

// Config holds the dependencies of System.
type Config struct {
	controller.Env
	Options   *config.Config
	Doors     config.OpenDoors
	Authority *pki.Authority
	Disk      Disk
	Audit     *audit.Log
	Auth      *auth.Auth
	Router    *router.Router
	Logs      *eventrecorder.Logs
	Devices   *devicehub.Hub
	Backups   *backups.Backups
	Peers     linkadmin.Peers
	API       *api.API
	Memory    *MemoryWatch
	// Calls are the functions of /system that other modules implement.
	Calls map[string]controller.SystemCall
}

// Disk is the state of the disk, as the committer knows it.
type Disk interface {
	// Stalled returns an error while a hung disk keeps the node from confirming anything.
	Stalled() error
	FullSince() model.Time
}

// New makes the module.
func New(cfg Config) *System {
	return &System{Config: cfg, registry: prometheus.NewRegistry(), measure: make(chan struct{}, 1)}
}

// Measure publishes the variables of /system now rather than at the next tick.
func (n *System) Measure() { controller.Signal(n.measure) }

// Report adds the metrics and health checks of modules, before the node runs.
func (n *System) Report(modules []controller.Module) error {
	n.modules = modules
	for _, m := range modules {
		for _, collector := range m.Metrics {
			if err := n.registry.Register(collector); err != nil {
				return fmt.Errorf("metrics of module %s: %w", m.Name, err)
			}
		}
	}
	return nil
}

// Module registers /system and /metrics with a node.
func (n *System) Module() controller.Module {
	liveHeap := collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile("^/gc/heap/live:bytes$")}
	return controller.Module{
		Name:    "system",
		Kinds:   []controller.Declaration{{Schema: NodeSchema, Kind: controller.Kind{Controller: &nodeController{backups: n.Backups, calls: n.SystemCalls(), decider: n.Router.Decider}, Fixed: true, Shows: unaudited()}}},
		Observe: n.observeSettings,
		Tasks:   []controller.Task{{Name: "system", Run: n.measureSelf}, {Name: "root", Run: n.rotateRootWhenDue}},
		Metrics: []prometheus.Collector{
			collectors.NewGoCollector(collectors.WithGoCollectorRuntimeMetrics(liveHeap)),
			collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), &nodeMetrics{n}, &storageMetrics{n},
		},
		Routes: []controller.Route{{
			Pattern: "GET /metrics", Handler: n.serveMetrics(),
			Requirement: access.Requirement{Who: access.Entitled, Right: model.RightView, Field: "/system"},
		}},
	}
}
