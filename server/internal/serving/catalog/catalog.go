// Package catalog serves what users need to organise the tree: finding contexts, listing kinds,
// moving contexts and reading spreadsheets for an import.
//
// It holds no state. It reads the live tree, which has only what providers export, and filters by
// the caller's rights. The router authorizes and commits moves.
package catalog

import (
	"net/http"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/serving/api"

	"connectrpc.com/connect"
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Router *router.Router
	API    *api.API
	// Status fills in the status of entries.
	Status func(who access.Principal, entries []*apiv1.Entry)
}

// Catalog is the module.
type Catalog struct {
	cfg     Config
	reading chan struct{} // one spreadsheet at a time, which bounds the memory for unpacking
}

var _ apiv1connect.CatalogServiceHandler = (*Catalog)(nil)

// New makes the module.
func New(cfg Config) *Catalog { return &Catalog{cfg: cfg, reading: make(chan struct{}, 1)} }

// Module registers the service with a node.
func (c *Catalog) Module() controller.Module {
	return controller.Module{Name: "catalog", Services: []controller.Service{{
		Name: apiv1connect.CatalogServiceName,
		Methods: access.Methods{
			apiv1connect.CatalogServiceFindProcedure:            {Who: access.Filtered, Right: model.RightView},
			apiv1connect.CatalogServiceKindsProcedure:           {Who: access.Filtered, Right: model.RightView},
			apiv1connect.CatalogServiceMoveProcedure:            {Who: access.Entitled, Right: model.RightConfigure, Field: "path"},
			apiv1connect.CatalogServicePreviewMoveProcedure:     {Who: access.Entitled, Right: model.RightConfigure, Field: "path"},
			apiv1connect.CatalogServiceReadSpreadsheetProcedure: {Who: access.Authenticated},
		},
		Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
			return apiv1connect.NewCatalogServiceHandler(c, options...)
		},
	}}}
}

// isDevice also goes by the schema, because a mounted device may be of a driver that this node lacks.
func (c *Catalog) isDevice(s *model.Schema) bool {
	return c.cfg.Kinds.IsDevice(s.Kind) || s.VariableIndex(devices.VariableStateSince) >= 0 && s.VariableIndex(devices.VariablePolls) >= 0
}

// pathOrRoot parses an optional path.
func pathOrRoot(text string) (model.Path, error) {
	if text == "" {
		return model.Root, nil
	}
	return model.ParsePath(text)
}
