package router

import (
	"context"
	"errors"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/store"
	"banyan/tree"
)

// MostRefusals is the maximum number of refused edits that are reported for a batch.
const MostRefusals = 20

// batch validates a request's edits in order, each against the tree as the earlier ones would leave
// it, and collects the commit's changes. A refused edit is not staged. Later edits that depend on
// it are skipped, and all others are still validated.
type batch struct {
	router       *Router // sees the staged tree
	base         *Router // sees the live tree
	who          access.Principal
	q            *Request
	remote       bool // another node owns and validates the contexts; here only rights are checked
	staged       *staged
	rights       *stagedRights
	named        map[model.Path]named
	schemas      map[model.SchemaHash]bool
	changes      []store.Change
	also         []store.Change // see controller.Proposal
	done         []func()
	refused      []*model.Error
	refusedPaths []model.Path // paths of refused edits

	moved *references.Move // set if the batch is a move
}

// named records which edit named a context, and whether it removed it.
type named struct {
	edit    int
	removed bool
}

func newBatch(r *Router, who access.Principal, q *Request, remote bool) *batch {
	view := newStaged(r.tree)
	b := &batch{
		base: r, who: who, q: q, remote: remote, staged: view, rights: &stagedRights{base: r.policies, view: view, who: who},
		named: map[model.Path]named{}, schemas: map[model.SchemaHash]bool{},
	}
	stagedRouter := *r
	stagedRouter.tree = view
	stagedRouter.policies = b.rights
	stagedRouter.trial = q.DryRun
	b.router = &stagedRouter
	return b
}

// validateEdit validates an edit and stages its effect.
func (b *batch) validateEdit(ctx context.Context, i int) {
	e := &b.q.Edits[i]
	if len(b.refused) >= MostRefusals || b.dependsOnRefused(e) {
		return
	}
	err := b.checkNotRepeated(e)
	if err == nil {
		b.named[e.Path] = named{i, e.Op == controller.OpRemove}
		request := &Request{ID: b.q.ID, Op: e.Op, Path: e.Path, Kind: e.Kind, Arguments: e.Settings, Expected: e.Expected, Below: e.Below}
		switch e.Op {
		case controller.OpCreate:
			err = b.create(ctx, request, e)
		case controller.OpSet:
			err = b.change(ctx, request, e)
		case controller.OpRemove:
			err = b.remove(ctx, request)
		case controller.OpMove:
			err = b.move(ctx, request, e)
		default:
			err = model.Errorf(model.KindUnsupported, "a batch cannot %s", e.Op)
		}
	}
	if err != nil {
		b.refused = append(b.refused, b.refusedEdit(i, err))
		b.refusedPaths = append(b.refusedPaths, e.Path)
	}
}

// checkNotRepeated refuses a second edit of one context, except that a removed one may be created again.
func (b *batch) checkNotRepeated(e *Edit) error {
	before, twice := b.named[e.Path]
	if !twice || before.removed && e.Op == controller.OpCreate {
		return nil
	}
	return &model.Error{
		Kind: model.KindInvalid, Detail: "the batch names this context twice",
		Err: model.Errorf(model.KindInvalid, "edit %d already changes this context", before.edit+1), Remedy: "put both into one edit",
	}
}

// dependsOnRefused reports whether an edit depends on or refers to a refused one. Its own error
// would only be a consequence.
func (b *batch) dependsOnRefused(e *Edit) bool {
	for _, path := range b.refusedPaths {
		if path.Contains(e.Path) || e.Op == controller.OpRemove && e.Path.Contains(path) {
			return true
		}
		for _, a := range e.Settings {
			to, inside := a.Value.Ref()
			if inside && path.Contains(to.Path) || slices.Contains(controller.SplitList(a.Value.Text()), path.Base()) {
				return true
			}
		}
	}
	return false
}

// refusal returns the first error, with the others in Also.
func (b *batch) refusal() error {
	if len(b.refused) == 0 {
		return nil
	}
	first := b.refused[0]
	first.Also = b.refused[1:]
	return first
}

// create validates and stages the creation of a context.
func (b *batch) create(ctx context.Context, request *Request, e *Edit) error {
	r := b.router
	if err := r.mayCreate(b.who, request); err != nil || b.remote {
		return err
	}

	request.edit = e
	p, err := r.proposeCreate(ctx, b.who, request)
	if err != nil {
		return err
	}
	if r.Has(e.Path) {
		return model.Errorf(model.KindExists, "a context with that name already exists")
	}
	if _, err := model.Tags(nil).With(e.Tags); err != nil {
		return err
	}

	label := ""
	if e.Label != nil {
		label = *e.Label
	}
	if !b.schemas[p.Schema.Hash] {
		b.schemas[p.Schema.Hash] = true
		b.changes = append(b.changes, store.PutSchema{Schema: p.Schema})
	}
	id := e.Restores
	if id.IsZero() {
		id = r.Commits.NewID()
	}
	b.changes = append(b.changes, store.Create{ID: id, Path: e.Path, Label: label, Schema: p.Schema.Hash, Settings: toSettings(p.Settings)})
	if len(e.Tags) > 0 || e.Location != nil {
		b.changes = append(b.changes, store.Move{Target: store.At(e.Path), Tags: &e.Tags, Location: e.Location})
	}

	b.deferDone(p)
	b.staged.create(p, id, label)
	b.rights.touched(e.Path, e.Kind)
	return nil
}

// deferDone saves a proposal's further changes and its callback until the batch is committed.
func (b *batch) deferDone(p *controller.Proposal) {
	b.also = append(b.also, p.Also...)
	if p.Done != nil {
		b.done = append(b.done, p.Done)
	}
}

// runDone runs the callbacks that deferDone saved.
func (b *batch) runDone() {
	for _, f := range b.done {
		f()
	}
}

// change validates and stages a change to a context's settings, label, position or tags.
func (b *batch) change(ctx context.Context, request *Request, e *Edit) error {
	c, err := b.lookOrMakeFolder(ctx, request)
	if err != nil {
		return err
	}
	if err := b.mayChange(request, e, &c); err != nil || b.remote {
		return err
	}
	if err := checkRevision(&c, e.Expected); err != nil {
		return err
	}

	settings, expected := b.withoutResetsOfKept(&c, e.Settings), e.Expected
	if len(settings) > 0 {
		p, err := b.router.proposeSet(ctx, b.who, &c, settings)
		if err != nil {
			return err
		}
		b.deferDone(p)
		settings = p.Settings
		b.changes = append(b.changes, store.Set{Target: controller.Target(&c), Settings: toSettings(settings), Expected: expected})
		expected = model.Revision{} // the set above has already changed the revision
	}
	if e.annotates() {
		if _, err := proto.TagsOf(c.Extra).With(e.Tags); err != nil {
			return err
		}
		if _, err := b.router.kindOf(&c); err != nil {
			return err
		}
		b.changes = append(b.changes, store.Move{Target: controller.Target(&c), Label: e.Label, Location: e.Location, Tags: &e.Tags, Expected: expected})
	}

	b.staged.change(&c, settings, e.Label)
	b.rights.touched(c.Path, c.Schema.Kind)
	return nil
}

// annotates reports whether an edit changes the label, the position or the tags.
func (e *Edit) annotates() bool { return e.Label != nil || e.Location != nil || len(e.Tags) > 0 }

// mayChange authorizes each given setting and the label, and checks names and types.
func (b *batch) mayChange(request *Request, e *Edit, c *tree.Context) error {
	asks := b.q.DryRun && len(b.q.Document) > 0 // the request only asks whether the batch was applied before
	if len(e.Settings) == 0 && !e.annotates() && !asks {
		return model.Errorf(model.KindInvalid, "it changes neither a setting nor the label")
	}
	for i, a := range e.Settings {
		found, there := Settable(c.Schema, a.Name)
		at := model.Address{Path: c.Path, Name: a.Name}
		if !there {
			return access.NotFound(request.Op.String(), at)
		}
		if err := b.router.May(b.who, request.Op, c, a.Name, &found); err != nil {
			return controller.About(err, request.Op.String(), at)
		}
		switch {
		case found.sort != model.EntrySetting:
			return &model.Error{Kind: model.KindUnsupported, Name: a.Name, Detail: "a variable is not part of a batch", Remedy: "set it by itself"}
		case slices.ContainsFunc(e.Settings[:i], func(other model.Argument) bool { return other.Name == a.Name }):
			return model.Errorf(model.KindInvalid, "setting %s is given twice", a.Name)
		}
		if err := checkSet(&Request{Value: a.Value}, &found); err != nil {
			return controller.About(err, request.Op.String(), at)
		}
		if err := isolation.AdmitForwardSet(b.router.tree, c.Path, a.Name); err != nil {
			return err
		}
	}

	if !e.annotates() {
		return nil
	}
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Cosmetic: len(e.Tags) == 0}
	return b.router.Decide(b.who, entity, model.RightConfigure, true).Err(request.Op.String(), request.address())
}

// checkRevision refuses an edit if a local context does not have the expected revision.
func checkRevision(c *tree.Context, revision model.Revision) error {
	if revision.IsZero() || revision == c.Version {
		return nil
	}
	return &model.Error{
		Kind: model.KindConflict, Detail: "its revision is " + c.Version.String() + ", not " + revision.String(), Remedy: "read it again and reapply your change",
	}
}

// remove validates and stages the removal of a context.
func (b *batch) remove(ctx context.Context, request *Request) error {
	c, err := b.lookOrMakeFolder(ctx, request)
	if err != nil {
		return err
	}
	if err := b.router.mayRemove(b.who, request, &c); err != nil || b.remote {
		return err
	}
	if err := checkRevision(&c, request.Expected); err != nil {
		return err
	}

	planned, err := b.router.proposeRemove(ctx, b.who, request, &c)
	if err != nil {
		return err
	}
	b.changes = append(b.changes, planned.change)
	b.also = append(b.also, planned.also...)
	b.done = append(b.done, planned.done...)
	b.staged.remove(planned.gone)
	for i := range planned.gone {
		b.rights.touched(planned.gone[i].Path, planned.gone[i].Schema.Kind)
	}
	return nil
}

// refusedEdit adds the edit's number to its error. The text of an internal error goes only to the
// log.
func (b *batch) refusedEdit(i int, err error) *model.Error {
	e := &model.Error{Kind: model.KindOf(err)}
	var known *model.Error
	switch {
	case errors.As(err, &known):
		copied := *known
		e = &copied
	case e.Kind == model.KindInternal:
		b.router.log.Error("an edit could not be validated", "path", b.q.Edits[i].Path, "error", err)
		e.Detail = "an internal error; the log of " + b.router.node + " has the detail"
	default:
		e.Err = err
	}
	e.Edit, e.Also = i+1, nil
	return e
}
