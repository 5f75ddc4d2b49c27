package router

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/controller"
)

// grantTries is how often what gives rights is judged anew, since what it was judged by changed before it was committed.
const grantTries = 3

// Gives reports whether a request may give somebody rights, and to whom.
func (q *Request) Gives() (to []model.Path, gives bool) {
	for _, path := range q.paths() {
		if controller.UsersPath.Contains(path) || controller.RolesPath.Contains(path) {
			to, gives = append(to, path), true
		}
	}
	return to, gives
}

// paths are those that a request is about.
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

// judged carries out a request, and again where what it was judged by changed before it was committed.
func (r *Router) judged(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	q.shows = q.DryRun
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
			return response, err // it is about something else
		}
		q.Relied = now
	}
}
