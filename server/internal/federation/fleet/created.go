package fleet

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
)

const (
	// createdSpace holds, for each assignment, site and path, the ID of the context that the assignment
	// has created there. Nothing else is ever pruned, so a lost record only leaves a context in place.
	createdSpace = "fleet-created"

	mirrorTimeout = 30 * time.Second
	mirrorPoll    = 50 * time.Millisecond
)

// creations are the contexts that an assignment has created at one site, by their paths there.
type creations map[model.Path]model.ContextID

// leftover is a context that an assignment has created, and no longer contains.
type leftover struct {
	path model.Path // in this node's tree
	id   model.ContextID
}

func (r *reconciler) loadCreations(ctx context.Context) error {
	r.created = map[string]creations{}
	return r.cfg.Store.Records(ctx, createdSpace, "", func(key string, value []byte) error {
		target, rest, _ := strings.Cut(key, " /")
		path, badPath := model.ParsePath("/" + rest)
		id, badID := model.ParseContextID(string(value))
		if badPath == nil && badID == nil {
			r.remember(target, path, id)
		}
		return nil
	})
}

func (r *reconciler) remember(target string, path model.Path, id model.ContextID) {
	if r.created[target] == nil {
		r.created[target] = creations{}
	}
	r.created[target][path] = id
}

// noteCreations records what an attempt has created.
func (r *reconciler) noteCreations(t target, created creations) {
	for path, id := range created {
		r.remember(t.key(), path, id)
		r.ownershipChanges[t.node]++
		r.unsaved = append(r.unsaved, store.PutRecord{Space: createdSpace, Key: t.key() + " " + path.String(), Value: []byte(id.String())})
	}
}

func (r *reconciler) forget(target string, path model.Path) {
	delete(r.created[target], path)
	if len(r.created[target]) == 0 {
		delete(r.created, target)
	}
	r.unsaved = append(r.unsaved, store.DeleteRecord{Space: createdSpace, Key: target + " " + path.String()})
}

// awaitCreated waits until the mirror shows what a batch has created, and adds the IDs to created.
// It gives up when the link breaks, since the site may replace a context before it reconnects.
func (r *reconciler) awaitCreated(ctx context.Context, s *site, edits []router.Edit, revision model.Revision, created creations) {
	ctx, cancel := context.WithTimeout(ctx, mirrorTimeout)
	defer cancel()

	awaited := slices.DeleteFunc(slices.Clone(edits), func(e router.Edit) bool { return e.Op != controller.OpCreate })
	for ; ctx.Err() == nil && r.offlineSince(s.system.Path) == 0; backoff.Sleep(ctx, mirrorPoll) {
		awaited = slices.DeleteFunc(awaited, func(e router.Edit) bool {
			c, exists := r.cfg.Tree.Lookup(e.Path)
			shown := exists && c.Version.Epoch == revision.Epoch && c.Version.Number >= revision.Number
			if shown {
				path, _ := s.root.Below(e.Path)
				created[path] = c.ID
			}
			return shown
		})
		if len(awaited) == 0 {
			return
		}
	}
}

// findLeftovers fills in the leftovers of all outcomes. A context that another assignment contains
// is not a leftover. It forgets contexts that were removed, moved or replaced at the site.
func (r *reconciler) findLeftovers(current map[model.ContextID]loaded, reports map[model.ContextID][]*outcome) {
	var stopped []*assignment // their sites are unknown, so they count at every site
	assigned := map[model.NodeID][]*assignment{}
	for id, a := range current {
		if a.err != nil && a.assignment != nil {
			stopped = append(stopped, a.assignment)
		}
		for _, o := range reports[id] {
			if o.barred {
				continue
			}
			assigned[o.site.Node] = append(assigned[o.site.Node], a.assignment)
			if o.lastGood != nil {
				assigned[o.site.Node] = append(assigned[o.site.Node], o.lastGood)
			}
		}
	}

	for id, outcomes := range reports {
		for _, o := range outcomes {
			if o.state != stateUnmanaged {
				r.findLeftoversAt(target{id, o.site.Node}, o, slices.Concat(assigned[o.site.Node], stopped))
			}
		}
	}
}

func (r *reconciler) findLeftoversAt(t target, o *outcome, assigned []*assignment) {
	for path, id := range r.created[t.key()] {
		if slices.ContainsFunc(assigned, func(a *assignment) bool { return a.paths[path] }) {
			continue
		}
		here, _ := o.site.root.Join(path) // too long a path gives the root, which is no context
		if _, same := r.lookupID(here, id); same {
			o.leftovers = append(o.leftovers, leftover{here, id})
		} else if r.offlineSince(o.site.system.Path) == 0 {
			r.forget(t.key(), path)
		}
	}
}

// forgetAssignments deletes the records of assignments that no longer exist.
func (r *reconciler) forgetAssignments(alive map[string]bool) {
	for target, created := range r.created {
		if id, _, _ := strings.Cut(target, " "); !alive[id] {
			for path := range created {
				r.forget(target, path)
			}
		}
	}
	for target := range r.named {
		if id, _, _ := strings.Cut(target, " "); !alive[id] {
			r.forgetNamed(target)
		}
	}
}

// lookupID returns the context at a path, and whether it is the one with an ID.
func (f *Fleet) lookupID(path model.Path, id model.ContextID) (tree.Context, bool) {
	c, exists := f.cfg.Tree.Lookup(path)
	return c, exists && c.ID == id
}
