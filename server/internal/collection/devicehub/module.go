package devicehub

import (
	"context"

	"banyan/devices"
	"banyan/devices/push"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Module registers the folder of devices, and a kind for each driver, with a node.
func (h *Hub) Module() controller.Module {
	folder := &folderController{hub: h, discovery: &h.discovery}
	schema := DevicesSchema
	schema.Traits.Counts = func(kind *model.Schema) bool {
		declared, known := h.kinds[kind.Kind]
		return !known || declared.Folder == controller.DevicesPath
	}
	m := controller.Module{
		Name:    "devices",
		Kinds:   []controller.Declaration{{Schema: schema, Kind: controller.Kind{Controller: folder, Fixed: true, Confidential: true}}},
		Observe: h.observe,
		Tasks: []controller.Task{
			{Name: "devices", Run: h.Run},
			{Name: "profiles", Run: func(ctx context.Context) error { return h.profiles.Run(ctx, h.ProfilesChanged) }},
		},
		Metrics: []prometheus.Collector{&deviceMetrics{h}},
	}
	for _, schema := range h.Manager.Schemas() {
		kind := controller.Kind{Controller: h, Whole: true, Folder: controller.DevicesPath, Movable: true, Implied: isImplied, Arrives: h.arrives}
		if schema.Kind == push.Kind {
			kind.Supplies = map[string]controller.Supplier{push.SettingTimezone: controller.NodeZone(push.SettingHours)}
		}
		m.Kinds = append(m.Kinds, controller.Declaration{Schema: *schema, Kind: kind})
	}
	return m
}

// driver returns the driver of a kind, or nil.
func (h *Hub) driver(kind string) devices.Driver {
	for _, d := range h.drivers {
		if d.Schema().Kind == kind {
			return d
		}
	}
	return nil
}

// identitySetting returns the setting that identifies the devices of a kind, or "".
func (h *Hub) identitySetting(kind string) string {
	if d, ok := h.driver(kind).(devices.Identified); ok {
		return d.IdentitySetting()
	}
	return ""
}

// Count returns how many devices the node has.
func (h *Hub) Count() int { return h.Manager.Stats().Devices }

func isImplied(_ *tree.Context, setting string) bool { return devices.IsOfSuccession(setting) }

// Succession decides devices.SettingEarlier, for a proposal and for a device that moves.
type Succession interface {
	CheckSuccession(ctx context.Context, p *controller.Proposal) error
	EarlierAt(ctx context.Context, c *tree.Context, to model.Path) ([]model.Argument, error)
}

func (h *Hub) arrives(ctx context.Context, c *tree.Context, to model.Path) ([]model.Argument, error) {
	if h.Succession == nil {
		return nil, nil
	}
	return h.Succession.EarlierAt(ctx, c, to)
}
