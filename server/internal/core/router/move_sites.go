package router

import (
	"context"
	"slices"
	"sync/atomic"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/runas"
	"banyan/store"
)

// FollowWith is Follow, but commits further changes with the settings, so that all or none are made. With
// rights, those of the authors of definitions follow too.
func (r *Router) FollowWith(ctx context.Context, who access.Principal, moved *references.Move, rights bool, with []store.Change) error {
	b := r.newMoveBatch(who, moved, rights, false)
	f := b.rewriteReferences(ctx)
	var ofAuthors []store.Change
	if rights {
		saved, err := r.authors.MoveSaved(ctx, b.ofRights())
		if err != nil {
			return err
		}
		ofAuthors = slices.Concat(saved, runas.MoveScopes(r.tree, b.ofRights()))
		r.authors.FollowMove(ctx, runas.Move{Rewrite: moved.Rewrite, KeepsOld: true}) // it is not part of the commit, which may fail
	}
	cancel := f.anticipate()
	if err := r.commitDetached(ctx, store.Commit{Changes: slices.Concat(f.changes, ofAuthors, with), Conditions: b.q.Relied}); err != nil {
		cancel()
		return err
	}

	b.runDone()
	f.announceLosses(ctx)
	return nil
}

type siteMoves = atomic.Pointer[[]references.Move]

// SetSiteMoves sets the sites that are moving below a region, and so may be mounted twice.
func (r *Router) SetSiteMoves(moves []references.Move) {
	if before := r.siteMoves.Swap(&moves); before != nil || len(moves) > 0 {
		r.rules.Changed() // makes definitions select their contexts again
	}
}

// IsStandby reports whether a path is in the inactive one of a moving site's two mounts. That is
// the new mount while the old one exists, and afterwards the old one, whose mirror is about to be
// removed.
func (r *Router) IsStandby(path model.Path) bool {
	moves := r.siteMoves.Load()
	if moves == nil {
		return false
	}

	for _, m := range *moves {
		isNew := m.To.Contains(path)
		if isNew || m.From.Contains(path) {
			return isNew == controller.MountPoints(r.tree)[m.From]
		}
	}
	return false
}
