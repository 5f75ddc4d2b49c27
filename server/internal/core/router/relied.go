package router

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// grantTries limits the attempts at a request that grants rights, if the users or roles that
// authorized it change before it is committed.
const grantTries = 3

// Gives reports whether a request may grant rights, and to which users and roles.
func (q *Request) Gives() (to []model.Path, gives bool) {
	for _, path := range q.paths() {
		if controller.UsersPath.Contains(path) || controller.RolesPath.Contains(path) {
			to = append(to, path)
			gives = true
		}
	}
	return to, gives || slices.ContainsFunc(q.Edits, func(e Edit) bool { return e.Rights })
}

// paths returns the paths that a request affects.
func (q *Request) paths() []model.Path {
	if q.Op != controller.OpApply {
		return []model.Path{q.Path}
	}
	paths := make([]model.Path, len(q.Edits))
	for i := range q.Edits {
		paths[i] = q.Edits[i].Path
	}
	return paths
}

// executeWithRetry executes a request, and retries if the rights that authorized it changed before the
// commit.
func (r *Router) executeWithRetry(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	q.unaudited = q.DryRun
	to, gives := q.Gives()
	if !gives {
		return r.execute(ctx, who, q)
	}
	q.Relied = r.rules.Relied(ctx, who, to...)
	for try := 1; ; try++ {
		response, err := r.execute(ctx, who, q)
		if model.KindOf(err) != model.KindConflict || try == grantTries {
			return response, err
		}
		now := r.rules.Relied(ctx, who, to...)
		if slices.Equal(now, q.Relied) {
			return response, err // the conflict has another cause
		}
		q.Relied = now
	}
}
