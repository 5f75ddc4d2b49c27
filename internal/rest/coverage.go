package rest

import (
	"context"
	"net/http"
)

// CoverageReporter is the handler that finds gaps ("holes") in monitoring coverage.
type CoverageReporter interface {
	Coverage(context.Context, CoverageQuery) (*Coverage, error)
}

// CoverageQuery selects a report.
type CoverageQuery struct {
	Path    string `query:"path" example:"/devices" doc:"Only the devices at or below it, and their sites."`
	Summary bool   `query:"summary" doc:"Only the counts, which may be up to 5 minutes old."`
	MQTT    bool   `query:"mqtt" default:"true" doc:"Also the devices that report to MQTT brokers, one by one."`
}

// Coverage reports where a failure would go unnoticed or would lose data.
type Coverage struct {
	Checked string `json:"checked" format:"date-time" doc:"When it was worked out."`

	Open      int `json:"open" doc:"Holes that are neither mended nor accepted."`
	Accepted  int `json:"accepted" doc:"Holes that are accepted."`
	Unknown   int `json:"unknown" doc:"Entries of holes whose state is unknown."`
	Silent    int `json:"silent" doc:"Devices whose failure would reach nobody, without the accepted ones."`
	Uncertain int `json:"uncertain" doc:"Devices of which that is unknown, without the accepted ones."`
	Standby   int `json:"standby,omitempty" doc:"Devices whose failure a standby route would report while their site is cut off."`

	Holes   []CoverageHole  `json:"holes" nullable:"false" doc:"The open ones first, then the unknown, then the accepted."`
	Sites   []CoverageEntry `json:"sites" nullable:"false" doc:"By path."`
	Devices []CoverageEntry `json:"devices" nullable:"false" doc:"By path."`
}

// CoverageEntry is a site or a device. Each state is covered, hole, accepted, unknown, silenced or none.
type CoverageEntry struct {
	Path  string `json:"path" example:"/sites/berlin/devices/core" doc:"The path in this node's tree."`
	Label string `json:"label,omitempty" doc:"A display name."`
	Node  string `json:"node" example:"berlin" doc:"Its owner."`

	Watched  string `json:"watched" example:"covered" doc:"Whether more than its reachability is watched: covered, hole, accepted, unknown, or none if that does not apply. For a site, the worst of its devices."`
	Notified string `json:"notified" example:"hole" doc:"Whether someone would be told if it went down now. As watched, or silenced by maintenance or shelving."`
	Settings string `json:"settings" example:"covered" doc:"Whether its settings would survive the loss of its node. As watched."`
	History  string `json:"history" example:"hole" doc:"Whether its history would. As watched."`

	Checks      int                `json:"checks,omitempty" doc:"How many checks watch it."`
	Definitions int                `json:"definitions,omitempty" doc:"How many alert definitions watch more than its reachability."`
	Receivers   []CoverageReceiver `json:"receivers,omitempty" nullable:"false" doc:"Who would be told, if nobody acknowledged."`
	Standby     []CoverageReceiver `json:"standby,omitempty" nullable:"false" doc:"Who else would be told while its site is cut off."`
	Partial     bool               `json:"partial,omitempty" doc:"There may be further receivers that are not known here."`
}

// CoverageReceiver is a channel or a user that a route would notify.
type CoverageReceiver struct {
	Route  string `json:"route" example:"/routes/all" doc:"The route, in this node's tree."`
	Target string `json:"target" example:"/rotas/ops" doc:"The channel, rota or user that it names, in this node's tree."`
	User   string `json:"user,omitempty" example:"alice" doc:"The user for whom the target stands."`
	Role   string `json:"role" example:"first" doc:"first, escalation, fallback, or heartbeat for a heartbeat that would stop."`
}

// CoverageHole is one coverage gap: one site and one cause, for any number of devices.
type CoverageHole struct {
	State   string   `json:"state" example:"hole" doc:"hole, unknown or accepted."`
	Aspect  string   `json:"aspect" example:"history" doc:"watched, notified, routes, settings or history."`
	Cause   string   `json:"cause" example:"no-copy" doc:"A stable name for the reason."`
	Site    string   `json:"site" example:"/sites/berlin" doc:"The path of the site."`
	Node    string   `json:"node" example:"berlin" doc:"The name of its node."`
	Path    string   `json:"path" example:"/sites/berlin/devices" doc:"The deepest path that contains all that it concerns. Accepting this path accepts the hole."`
	Devices []string `json:"devices,omitempty" nullable:"false" doc:"The devices that it concerns. Absent if it concerns the site or a route."`
	Detail  string   `json:"detail" doc:"What is wrong."`
	Remedy  string   `json:"remedy" doc:"What to do about it."`
	Context string   `json:"context,omitempty" example:"/routes/night" doc:"The route, channel or other context to repair."`

	AcceptedBy string `json:"accepted_by,omitempty" example:"/coverage/lab" doc:"The context that accepts it."`
	Reason     string `json:"reason,omitempty" doc:"Why it is accepted."`
}

type coverageAnswer struct{ Body *Coverage }

func (h *Handler) addCoverage() {
	register(h, operation{
		id: "getCoverage", tag: "node", method: http.MethodGet, path: "/coverage", summary: "Find the holes in monitoring",
		description: "Says for each site and device what is watched, who would be told of its failure, and what would survive " +
			"the loss of its node, as far as the caller may see it. Nothing is sent.",
		problems: []problemCase{notFound},
	}, func(ctx context.Context, in *CoverageQuery) (*coverageAnswer, error) {
		report, err := h.cfg.Coverage.Coverage(ctx, *in)
		if err != nil {
			return nil, err
		}
		return &coverageAnswer{report}, nil
	})
}
