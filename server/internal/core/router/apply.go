package router

import (
	"context"
	"fmt"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// apply commits all edits of a batch or none, here or at the one node that owns them all.
func (r *Router) apply(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	point, mounted, err := r.ownerOf(q.Edits)
	if err != nil {
		return Response{}, err
	}
	if q.ListSecrets {
		return r.listSecrets(ctx, who, q, point, mounted)
	}
	if done, before, err := r.appliedBefore(ctx, who, q); before || err != nil {
		return done, err
	}
	if !mounted {
		if err := r.Changes.Prepare(ctx, who, q); err != nil {
			return Response{}, err
		}
	}

	b := newBatch(r, who, q, mounted)
	for i := range q.Edits {
		if err := ctx.Err(); err != nil {
			return Response{}, err
		}
		b.validateEdit(ctx, i)
	}
	if err := b.refusal(); err != nil {
		return Response{}, err
	}

	switch {
	case b.moved != nil && mounted:
		q.Path = point
		return b.forwardMove(ctx)
	case b.moved != nil:
		return b.commitMove(ctx)
	case mounted:
		q.Path = point
		return r.forwardBatch(ctx, who, q)
	case q.DryRun:
		return Response{Mirrored: true, Warnings: b.warnings()}, nil
	}

	result, err := r.commitRequest(ctx, who, q, withAlso(b.also, b.changes...), nil)
	if err != nil {
		return Response{}, err
	}
	b.runDone()
	return Response{Revision: result.Revision, Mirrored: true, Change: result.Change}, nil
}

// Warner provides dry-run warnings about the side effects of edits in some folders.
type Warner struct {
	Folders []model.Path
	// Warnings describes what would happen if the tree were as in the view after.
	Warnings func(by access.Principal, after controller.View) []string
}

// warnings lists the side effects of a valid batch.
func (b *batch) warnings() (all []string) {
	isEdited := func(folder model.Path) bool {
		return slices.ContainsFunc(b.q.Edits, func(e Edit) bool { return folder.Contains(e.Path) })
	}
	for _, w := range b.base.Warners {
		if b.who.Link == "" && slices.ContainsFunc(w.Folders, isEdited) {
			all = append(all, w.Warnings(b.who, b.staged)...)
		}
	}
	return all
}

// ownerOf checks that a batch's contexts are all local, or all below one mount point.
func (r *Router) ownerOf(edits []Edit) (point model.Path, mounted bool, err error) {
	switch {
	case len(edits) == 0:
		return point, false, model.Errorf(model.KindInvalid, "a batch without edits")
	case len(edits) > MaxEdits:
		return point, false, TooManyEdits(len(edits))
	}
	point, mounted = r.Forward.MountPoint(edits[0].Path)
	if edits[0].Op == controller.OpMove && edits[0].Path == point {
		return model.Root, false, nil // where a site is mounted is this node's own setting
	}
	for i := range edits {
		other, away := r.Forward.MountPoint(edits[i].Path)
		if away != mounted || other != point {
			return point, false, &model.Error{
				Kind: model.KindInvalid, Edit: i + 1, Detail: "a batch runs on one node, but this edit belongs to a different node than the first",
				Remedy: "send the edits of each node as a batch of their own",
			}
		}
	}
	return point, mounted, nil
}

// TooManyEdits returns the error for a batch with more than MaxEdits edits.
func TooManyEdits(count int) error {
	return &model.Error{
		Kind: model.KindExhausted, Detail: "too many edits in one batch", Err: model.Errorf(model.KindExhausted, "%d, at most %d are allowed", count, MaxEdits),
		Remedy: "send them in several",
	}
}

// LongDocument returns the error for a Request.Document that is longer than MostDocument.
func LongDocument() error {
	return &model.Error{
		Kind: model.KindInvalid, Detail: fmt.Sprintf("the digest of a document has %d bytes at most", MostDocument), Remedy: "send a hash of it, like SHA-256",
	}
}

// appliedBefore answers a repeat of a batch that was applied. Validating it again would fail,
// because what it creates now exists.
func (r *Router) appliedBefore(ctx context.Context, who access.Principal, q *Request) (Response, bool, error) {
	if q.generatedID || q.DryRun && len(q.Document) == 0 {
		return Response{}, false, nil
	}
	known, there, err := r.Commits.Store.Request(ctx, q.ID)
	if err != nil || !there || string(known.Digest) != string(r.digest(who, q)) {
		return Response{}, false, err // the store refuses the commit if the digest differs
	}
	if !known.Done {
		return Response{}, true, unknownFate()
	}
	recorded, _ := replay(known.Result) // only a move records results
	return Response{Revision: known.Revision, Results: recorded.Results, Mirrored: true}, true, nil
}

// forwardBatch forwards a batch to its owner, and waits briefly for the effect to be mirrored here.
func (r *Router) forwardBatch(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	seen := 0 // edits that are already mirrored
	return r.forwardAndWait(ctx, who, q, func(s *Response) bool {
		for ; seen < len(q.Edits) && !q.DryRun; seen++ {
			e := &q.Edits[seen]
			if e.Op == controller.OpRemove {
				continue // do not wait for a removal: the path may have been created again
			}
			at := e.Path
			if e.Op == controller.OpMove {
				at = e.To
			}
			if !r.reached(at, s.Revision) || !r.Has(at) {
				return false
			}
		}
		return true
	})
}

// locateEdit fills in the operation and path of the edit that an error refers to.
func (q *Request) locateEdit(e *model.Error) {
	if e.Edit == 0 && !e.Path.IsRoot() { // the store's errors have a path, but no edit number
		for i := range q.Edits {
			if q.Edits[i].Path == e.Path {
				e.Edit = i + 1
			}
		}
	}
	if e.Edit < 1 || e.Edit > len(q.Edits) {
		e.Op = q.Op.String()
		e.Path = model.Root
		e.Name = ""
		e.Edit = 0
		return
	}
	edit := &q.Edits[e.Edit-1]
	e.Op, e.Path = edit.Op.String(), edit.Path
	lacksSetting := edit.Op == controller.OpCreate && e.Kind == model.KindInvalid // it may be about one that was not given
	if !edit.names(e.Name) && !lacksSetting {
		e.Name = ""
	}
	if e.Kind == model.KindNotFound {
		number, also := e.Edit, e.Also
		*e = *access.NotFound(e.Op, model.Address{Path: e.Path, Name: e.Name})
		e.Edit, e.Also = number, also
	}
}

// names reports whether an edit sets the named setting.
func (e *Edit) names(setting string) bool {
	for _, a := range e.Settings {
		if a.Name == setting {
			return true
		}
	}
	return false
}
