package moduletest

import (
	"context"
	"errors"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
)

// noLinks is the router's forwarder on a node where nothing is mounted.
type noLinks struct{}

func (noLinks) Mounted(model.Path) bool { return false }

func (noLinks) MountPoint(model.Path) (model.Path, bool) { return model.Root, false }

func (noLinks) Forward(context.Context, access.Principal, router.Request) (router.Response, error) {
	return router.Response{}, errors.ErrUnsupported
}

func (noLinks) Explain(context.Context, access.Principal, model.Address, model.Right, tree.Route) []router.ExplainedHop {
	return nil
}

// noUndo records no changes.
type noUndo struct{}

func (noUndo) Record(context.Context, access.Principal, *router.Request, *store.Commit) (func(bool), error) {
	return func(bool) {}, nil
}

func (noUndo) Prepare(context.Context, access.Principal, *router.Request) error { return nil }

func (noUndo) Serve(context.Context, access.Principal, model.Path, []model.Argument) ([]model.Argument, error) {
	return nil, errors.ErrUnsupported
}
