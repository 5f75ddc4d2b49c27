package server

import (
	"fmt"
	"regexp"

	"banyan/access"
	"banyan/doctor"
	"banyan/model"
	"banyan/pki"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// System is the context /system: what a node says about itself, its identity and its health checks.
type System struct {
	systemConfig
	modules  []Module
	registry *prometheus.Registry
	jumps    doctor.Jumps  // of the machine's clock
	measure  chan struct{} // capacity 1: the node's own figures are wanted now
}

// systemConfig is what System is made of.
type systemConfig struct {
	Env
	Options   *Config
	Doors     doors
	Authority *pki.Authority
	Disk      Disk
	Audit     *auditor
	Auth      *Auth
	Router    *Router
	Logs      *Logs
	Devices   *deviceHub
	Backups   *backups
	Peers     Peers
	API       *api
}

// Disk says since when the disk is full; failover.Committer is one.
type Disk interface {
	FullSince() model.Time
}

// newSystem makes the module.
func newSystem(cfg systemConfig) *System {
	return &System{systemConfig: cfg, registry: prometheus.NewRegistry(), measure: make(chan struct{}, 1)}
}

// Measure publishes the variables of /system now rather than at the next tick.
func (n *System) Measure() { signal(n.measure) }

// Report adds the metrics and health checks of modules, before the node runs.
func (n *System) Report(modules []Module) error {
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
func (n *System) Module() Module {
	liveHeap := collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile("^/gc/heap/live:bytes$")}
	return Module{
		Name:    "system",
		Kinds:   []Declaration{{Schema: nodeSchema, Kind: Kind{Controller: &nodes{calls: n.systemCalls()}, Fixed: true, Shows: systemShows}}},
		Observe: n.observeSettings,
		Tasks:   []Task{{Name: "system", Run: n.measureSelf}, {Name: "root", Run: n.keepRoot}},
		Metrics: []prometheus.Collector{
			collectors.NewGoCollector(collectors.WithGoCollectorRuntimeMetrics(liveHeap)),
			collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), &nodeMetrics{n}, &storageMetrics{n},
		},
		Routes: []Route{{
			Pattern: "GET /metrics", Handler: promhttp.HandlerFor(n.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}),
			Requirement: access.Requirement{Who: access.Entitled, Right: model.RightView, Field: "/system"},
		}},
	}
}
