package server

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
)

// Module registers the folder of devices, and a kind for each driver, with a node.
func (h *deviceHub) Module() Module {
	keeper := &devicesKeeper{hub: h, discovery: &h.discovery}
	m := Module{
		Name:    "devices",
		Kinds:   []Declaration{{Schema: devicesSchema, Kind: Kind{Controller: keeper, Fixed: true, Confidential: true}}},
		Observe: h.observe,
		Tasks: []Task{
			{Name: "devices", Run: h.Run},
			{Name: "profiles", Run: func(ctx context.Context) error { return h.profiles.Run(ctx, h.profilesChanged) }},
		},
		Metrics: []prometheus.Collector{&deviceMetrics{h}},
	}
	for _, schema := range h.manager.Schemas() {
		m.Kinds = append(m.Kinds, Declaration{Schema: *schema, Kind: Kind{Controller: h, Whole: true}})
	}
	return m
}

// IsDevice reports whether a kind is that of a driver.
func (h *deviceHub) IsDevice(kind string) bool { return h.kinds[kind] }

// Count returns how many devices the node has.
func (h *deviceHub) Count() int { return h.manager.Stats().Devices }
