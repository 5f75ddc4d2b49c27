package router

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// Dependants returns the own contexts that are about nothing but one of some devices, or its parts.
type Dependants func(devices map[model.Path]bool) []tree.Context

// removeDependants returns the removals of what would otherwise apply to the next device at the path of one
// that some changes remove. They need no further right. Nothing is removed for a device that the same
// changes replace, or that its manager removes and may create again.
func (r *Router) removeDependants(ctx context.Context, who access.Principal, q *Request, changes []store.Change) (removals []store.Change) {
	if r.Dependants == nil || !q.Manager.IsZero() {
		return nil
	}
	devices, edited := map[model.Path]bool{}, map[model.ContextID]bool{}
	for _, change := range changes {
		switch c := change.(type) {
		case store.Create:
			delete(devices, c.Path)
		case store.Set:
			edited[c.Target.ID] = true
		case store.Remove:
			r.tree.Walk(c.Target.Path, func(path model.Path) bool { return !devices[path] }, func(gone *tree.Context) bool {
				edited[gone.ID] = true
				if r.Kinds.IsDevice(gone.Schema.Kind) {
					devices[gone.Path] = true
				}
				return true
			})
		}
	}
	if len(devices) == 0 {
		return nil
	}

	for _, c := range r.Dependants(devices) {
		if !edited[c.ID] {
			row := r.auditRow(ctx, who, &Request{ID: q.ID, Op: controller.OpRemove, Path: c.Path}, audit.OutcomeDone)
			row.What, row.Decision = "with its device", ""
			removals = append(removals, row, store.Remove{Target: controller.Target(&c)})
		}
	}
	return removals
}
