package history

import (
	"cmp"
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// Resolve finds a variable that a principal may read, or else the series that a removed one has
// left at its address (see Removed). Absent and hidden are the same error.
func (h *History) Resolve(ctx context.Context, who access.Principal, op string, at model.Address) (c tree.Context, v *model.Variable, removed bool, err error) {
	found, v, removed, err := (&resolver{History: h, who: who, op: op}).find(ctx, at)
	return *found, v, removed, err
}

// resolver finds the variables of one request. It caches the last context, which consecutive addresses
// mostly share.
type resolver struct {
	*History
	who  access.Principal
	op   string
	left model.ContextID // as in Request

	context tree.Context // the last visible one
	lists   map[router.MountPoint][]Removed
	orphans *orphanList
}

// find implements Resolve. The returned context is valid until the next call.
func (r *resolver) find(ctx context.Context, at model.Address) (c *tree.Context, v *model.Variable, removed bool, err error) {
	if !r.left.IsZero() {
		if old := r.leftBy(ctx, r.left, at); old != nil && r.maySeeRemoved(r.who, old) {
			return old.Context, old.Variable, true, nil
		}
		return &r.context, nil, false, access.NotFound(r.op, at)
	}
	if r.context.Schema == nil || r.context.Path != at.Path {
		if r.context, err = r.cfg.Router.Look(r.who, r.op, at); err != nil {
			r.context = tree.Context{}
		}
	}
	c = &r.context
	if err == nil {
		if i := c.Schema.VariableIndex(at.Name); i >= 0 {
			return c, &c.Schema.Variables[i], false, r.cfg.Router.Decide(r.who, entity(c, at.Name), model.RightView, false).Err(r.op, at)
		}
		err = access.NotFound(r.op, at)
	}

	list, failed := r.removedAround(ctx, at.Path)
	if i, found := slices.BinarySearchFunc(list, at, compareAddress); found && r.seesRemoved(r.who, &list[i]) {
		return list[i].Context, list[i].Variable, true, nil
	}
	orphans, unlisted := r.listOrphans(ctx)
	if found := orphans.at(at); len(found) > 0 && r.seesRemoved(r.who, &found[0]) {
		return found[0].Context, found[0].Variable, true, nil
	}
	if failed = cmp.Or(failed, unlisted); failed != nil {
		return c, nil, false, failed
	}
	return c, nil, false, err
}

// leftBy returns the series that a removed context has left at an address, or nil if its owner lists none.
func (r *resolver) leftBy(ctx context.Context, id model.ContextID, at model.Address) *Removed {
	list, _ := r.removedAround(ctx, at.Path) // if it fails, so does reading the series
	for i, _ := slices.BinarySearchFunc(list, at, compareAddress); i < len(list) && list[i].Address() == at; i++ {
		if list[i].Context.ID == id {
			return &list[i]
		}
	}
	return nil
}

// removedAround returns all removed series of the node or the mount that a path belongs to.
func (r *resolver) removedAround(ctx context.Context, path model.Path) (series []Removed, err error) {
	point, _ := r.cfg.Links().PointOf(path)
	if series, known := r.lists[point]; known {
		return series, nil
	}
	for _, list := range r.removedListsAt(path) {
		if list.point == point {
			if series, _, err = r.readRemoved(ctx, r.who, list); err != nil {
				return nil, err
			}
		}
	}
	if r.lists == nil {
		r.lists = map[router.MountPoint][]Removed{}
	}
	r.lists[point] = series
	return series, nil
}

// listOrphans returns the same list throughout a request.
func (r *resolver) listOrphans(ctx context.Context) (_ *orphanList, err error) {
	if r.orphans == nil {
		r.orphans, err = r.readOrphans(ctx, r.who)
	}
	return r.orphans, err
}

// isOrphan reports whether a removed series that find has returned is known only from a copy.
func (r *resolver) isOrphan(ctx context.Context, key archive.Key) bool {
	if !key.IsCopy() {
		return false
	}
	listed, _ := r.removedAround(ctx, key.Path) // find has the list, or has done without it
	if _, found := slices.BinarySearchFunc(listed, key.Address, compareAddress); found {
		return false
	}
	orphans, _ := r.listOrphans(ctx)
	return len(orphans.at(key.Address)) > 0
}
