// Package endpoint serves the incidents API with the caller's rights. It reads the index, and sends
// each change to the incident's node like any other request. It does not store incidents.
package endpoint

import (
	"context"

	"banyan/access"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/ticket"
)

// Server implements the service IncidentService.
type Server struct {
	controller.Env
	Router *router.Router
	Alerts *alerts.Service
	Index  *index.Index
	Outbox *Outbox
	// Search searches the event logs of all tiers with the rights of the caller in ctx.
	Search func(context.Context, *apiv1.SearchRequest) (*apiv1.SearchResponse, error)
	// Grants returns what this node exports to each of its consumers.
	Grants func() map[string]*access.Grant
	// Reaches reports whether a name is that of a user of this node who can be sent a message.
	Reaches func(user string) bool
}

var (
	_ apiv1connect.IncidentServiceHandler = (*Server)(nil)
	_ ticket.Incidents                    = (*Server)(nil)
)
