package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Overview is the handler that reports the network's status.
type Overview interface {
	Status(context.Context, *apiv1.StatusRequest) (*apiv1.StatusResponse, error)
}

// NetworkStatus is what is wrong at and below a node.
type NetworkStatus struct {
	Node     string          `json:"node" example:"hq" doc:"The node that answers."`
	Status   string          `json:"status" example:"down" doc:"The worst of everything. From best to worst: ok, warning, unknown, error, critical, down."`
	Sites    []SiteStatus    `json:"sites" nullable:"false" doc:"This node first, then by path."`
	Problems []StatusProblem `json:"problems" nullable:"false" doc:"Down before unknown. Those of an unreachable site are only counted."`
	Omitted  int32           `json:"omitted" doc:"Problems beyond the limit."`
	Down     int32           `json:"down" doc:"Devices and links that are down."`
	Unknown  int32           `json:"unknown" doc:"Devices and links whose status is unknown."`
	Alerts   int32           `json:"alerts" doc:"Active alerts."`
}

// SiteStatus is one node, with the contexts that it owns.
type SiteStatus struct {
	Name    string   `json:"name" example:"berlin" doc:"The name of the node."`
	Path    string   `json:"path" example:"/sites/berlin" doc:"The deepest path that contains all of its contexts."`
	Via     []string `json:"via,omitempty" nullable:"false" doc:"The nodes between this one and the site, the site last."`
	Status  string   `json:"status" example:"ok" doc:"The worst of its contexts and alerts."`
	Stale   string   `json:"stale,omitempty" format:"date-time" doc:"Since when it is unreachable."`
	Devices int32    `json:"devices" doc:"How many it has."`
	Down    int32    `json:"down" doc:"Devices and links that are down."`
	Unknown int32    `json:"unknown" doc:"Devices and links whose status is unknown."`
	Alerts  int32    `json:"alerts" doc:"Active alerts."`

	InMaintenance            int32  `json:"in_maintenance,omitempty" doc:"How many of its active alerts are in maintenance."`
	StatusOutsideMaintenance string `json:"status_outside_maintenance,omitempty" doc:"Its status without alerts in maintenance and the outages that they report; maintenance if the work is at this site and nothing else is wrong. Absent if no maintenance concerns it."`

	AlertsLeftOut  bool     `json:"alerts_left_out,omitempty" doc:"An export or the caller's rules leave out the alerts of some of its devices, so its status may be too good."`
	MaintenanceVia []string `json:"maintenance_via,omitempty" nullable:"false" doc:"For each node of via but the last: where its tree is, if the caller may start maintenance there; otherwise empty."`
}

// StatusProblem is a device or a link that is down, or whose status is unknown.
type StatusProblem struct {
	Path   string `json:"path" example:"/devices/plc-7" doc:"The path in this node's tree."`
	Kind   string `json:"kind" example:"modbus" doc:"The kind of the context."`
	Label  string `json:"label,omitempty" doc:"A display name."`
	Node   string `json:"node" example:"berlin" doc:"Its owner."`
	Status string `json:"status" example:"down" doc:"down or unknown."`
	State  string `json:"state,omitempty" example:"no-response" doc:"Its last known state."`
	Since  string `json:"since,omitempty" format:"date-time" doc:"Since when it has that state."`
	Detail string `json:"detail,omitempty" doc:"Why."`
}

// StatusOf converts the answer of the status service.
func StatusOf(s *apiv1.StatusResponse) NetworkStatus {
	out := NetworkStatus{
		Node: s.GetNode(), Status: s.GetStatus(), Sites: []SiteStatus{}, Problems: []StatusProblem{},
		Omitted: s.GetOmitted(), Down: s.GetDown(), Unknown: s.GetUnknown(), Alerts: s.GetAlerts(),
	}
	for _, at := range s.GetSites() {
		out.Sites = append(out.Sites, SiteStatus{
			Name: at.GetName(), Path: at.GetPath(), Via: at.GetVia(), Status: at.GetStatus(), Stale: at.GetStale(),
			Devices: at.GetDevices(), Down: at.GetDown(), Unknown: at.GetUnknown(), Alerts: at.GetAlerts(),
			InMaintenance: at.GetInMaintenance(), StatusOutsideMaintenance: at.GetStatusOutsideMaintenance(),
			AlertsLeftOut: at.GetAlertsLeftOut(), MaintenanceVia: at.GetMaintenanceVia(),
		})
	}
	for _, p := range s.GetProblems() {
		out.Problems = append(out.Problems, StatusProblem{
			Path: p.GetPath(), Kind: p.GetKind(), Label: p.GetLabel(), Node: p.GetNode(),
			Status: p.GetStatus(), State: p.GetState(), Since: p.GetSince(), Detail: p.GetDetail(),
		})
	}
	return out
}

type statusQuery struct {
	Path  string `query:"path" example:"/devices" doc:"Only what is at or below it."`
	Limit int32  `query:"limit" minimum:"1" maximum:"10000" default:"100" doc:"The most problems to list."`
}

type statusAnswer struct{ Body NetworkStatus }

func (h *Handler) addStatus() {
	register(h, operation{
		id: "getStatus", tag: "node", method: http.MethodGet, path: "/status", summary: "Get the status of the network",
		description: "Lists the sites, the devices and links that are down or unknown, and the services that fail, as far as the caller may see them.",
		problems:    []problemCase{notFound},
	}, func(ctx context.Context, in *statusQuery) (*statusAnswer, error) {
		status, err := h.cfg.Overview.Status(ctx, &apiv1.StatusRequest{Path: in.Path, Limit: in.Limit})
		if err != nil {
			return nil, err
		}
		return &statusAnswer{StatusOf(status)}, nil
	})
}
