// Package takeout serves a tenant's data as a ZIP archive in open formats. It reads everything through the
// REST API with the caller's rights, so it decides nothing about access but who may ask. It stores nothing.
package takeout

import (
	"archive/zip"
	"context"
	"net/http"
	"sync"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history"
	"banyan/store"
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Router  *router.Router
	Audit   *audit.Log
	History *history.History
	Core    rest.Core
	// REST returns the REST API for a caller who is already in the request's context.
	REST func() http.Handler
}

type service struct {
	Config
	running sync.Map // the paths of the tenants that are being exported
}

// Module describes the module to the node.
func Module(cfg Config) controller.Module {
	return controller.Module{Name: "takeout", Routes: []controller.Route{{
		Pattern: "GET /v1/tenant-export", Requirement: access.Requirement{Who: access.Filtered, Right: model.RightView}, Handler: &service{Config: cfg},
	}}}
}

// ServeHTTP streams the archive. One that is cut short has no directory, so no program opens it.
func (s *service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	e, err := s.admit(ctx, r.URL.Query().Get("tenant"))
	if err != nil {
		rest.Refuse(w, err)
		return
	}
	if _, busy := s.running.LoadOrStore(e.tenant, true); busy {
		rest.Refuse(w, &model.Error{Kind: model.KindConflict, Detail: "the tenant is being exported already", Remedy: "try again when that has ended"})
		return
	}
	defer s.running.Delete(e.tenant)

	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Content-Disposition", `attachment; filename="`+e.tenant.Base()+`.zip"`)
	w.Header().Set("Cache-Control", "no-store")
	e.zip, e.response = zip.NewWriter(w), http.NewResponseController(w)
	e.writeAll(ctx)
	if e.failed == nil && ctx.Err() == nil {
		_ = e.zip.Close() // the client notices
	}
}

// admit checks that the caller administers a tenant, and audits the export.
func (s *service) admit(ctx context.Context, name string) (*export, error) {
	if !isolation.ValidName.MatchString(name) {
		return nil, model.Errorf(model.KindInvalid, "give the name of a tenant as the parameter tenant")
	}
	caller := auth.CallerOf(ctx)
	path, _ := isolation.Root.Child(name) // it is a valid name
	users, _ := path.Child("users")
	if err := s.Router.Decide(caller.Principal, access.Entity{Path: users, Kind: isolation.KindUsers}, model.RightAdminister, true).Err("export", model.Address{Path: path}); err != nil {
		return nil, err
	}
	tenant, there := isolation.At(s.Tree, path)
	if !there {
		return nil, access.NotFound("export", model.Address{Path: path})
	}

	e := &export{Config: &s.Config, who: caller.Principal, tenant: path, home: isolation.Home(path, tenant.SettingNamed(isolation.SettingWorker).Text()), missing: map[string]bool{}}
	return e, s.Audit.Write(ctx, store.Audit{
		Who: audit.Text(auth.Actor(ctx, caller.Principal)), From: audit.Text(caller.From), Operation: "fetch", Path: path.String(), What: "the tenant's data", Outcome: audit.OutcomeBegun,
	})
}
