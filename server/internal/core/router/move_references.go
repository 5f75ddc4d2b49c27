package router

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"banyan/access"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/runas"
	"banyan/store"
	"banyan/tree"
)

// commitMove commits a local move together with the rewritten settings that refer to it.
func (b *batch) commitMove(ctx context.Context) (Response, error) {
	f := b.rewriteReferences(ctx)
	if err := f.checkRestrictions(ctx); err != nil {
		return Response{}, b.refusedEdit(0, err)
	}
	results := references.Results(append(f.notes, b.tagChanges()...))
	if b.q.DryRun {
		return Response{Results: results, Mirrored: true}, nil
	}

	// The move comes last, because it changes the revisions that the other changes expect.
	for i, change := range b.changes {
		if move, is := change.(store.Move); is && f.rewritten[b.moved.From] {
			move.Expected = model.Revision{}
			b.changes[i] = move
		}
	}
	saved, err := b.base.authors.MoveSaved(ctx, b.ofRights())
	if err != nil {
		return Response{}, err
	}
	cancel := f.anticipate()
	result, err := b.base.commitRequest(ctx, b.who, b.q, slices.Concat(f.changes, saved, b.changes), recordedResult(results, nil, nil, false))
	if err != nil {
		cancel()
		return Response{}, err
	}

	b.base.authors.FollowMove(context.WithoutCancel(ctx), b.ofRights())
	b.runDone()
	f.announceLosses(ctx)
	return Response{Revision: result.Revision, Results: results, Mirrored: true, Change: result.Change}, nil
}

// forwardMove has the owner make a move, and then rewrites this node's own references to it.
func (b *batch) forwardMove(ctx context.Context) (Response, error) {
	if err := b.base.CheckRestrictions(ctx, b.who, b.moved, b.q.Edits[0].Rights); err != nil {
		return Response{}, b.refusedEdit(0, err)
	}

	tagChanges := b.tagChanges() // while the context is at its old path
	response, err := b.base.forwardBatch(ctx, b.who, b.q)
	if err != nil {
		return response, err
	}

	notes, reported := references.Notes(response.Results)
	if !reported && len(response.Via) > 0 {
		notes = []references.Note{{
			Node: response.Via[len(response.Via)-1], Outcome: references.Unknown, Detail: "its release is too old to rewrite references: check its settings",
		}}
	}

	response.Results = references.Results(slices.Concat(b.rewriteAfterMove(ctx), notes, tagChanges))
	return response, nil
}

// Follow rewrites this node's references to contexts that other requests have moved.
func (r *Router) Follow(ctx context.Context, who access.Principal, moved *references.Move, rights, dryRun bool) []references.Note {
	return r.newMoveBatch(who, moved, rights, dryRun).rewriteAfterMove(ctx)
}

// newMoveBatch returns a batch that represents a move, for rewriting the references to it.
func (r *Router) newMoveBatch(who access.Principal, moved *references.Move, rights, dryRun bool) *batch {
	q := &Request{Op: controller.OpApply, DryRun: dryRun, Edits: []Edit{{Op: controller.OpMove, Path: moved.From, To: moved.To, Rights: rights}}}
	q.Draw()
	b := newBatch(r, who, q, false)
	b.moved = moved
	return b
}

// rewriteAfterMove commits the rewritten settings for a move that has already been made, and
// returns the report.
func (b *batch) rewriteAfterMove(ctx context.Context) []references.Note {
	f := b.rewriteReferences(context.WithoutCancel(ctx))
	if b.q.DryRun {
		return f.notes
	}

	b.base.authors.FollowMove(context.WithoutCancel(ctx), b.ofRights())
	cancel := f.anticipate()
	if err := f.commit(ctx); err != nil {
		cancel()
		f.failed(err)
	} else {
		b.runDone()
	}
	f.announceLosses(ctx)
	return f.notes
}

// ofRights returns the move as kept and saved rights follow it.
func (b *batch) ofRights() runas.Move {
	return runas.Move{Rewrite: b.moved.Rewrite, KeepsOld: b.moved.Lingers || b.moved.LeavesPast}
}

// anticipate keeps the alerts and incidents hidden that a rewritten access rule or export has hidden by the old path.
func (f *rewriter) anticipate() (cancel func()) {
	grants := func(c tree.Context) bool { return f.rewritten[c.Path] && f.declared(&c).Means(model.HoldsGrants) }
	if f.moved.Recreates || !slices.ContainsFunc(f.examined, grants) {
		return func() {}
	}
	return f.base.subjects.Anticipate(f.moved.NewPath)
}

// commit stores the rewritten settings, even if the caller has disconnected.
func (f *rewriter) commit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer cancel()
	saved, err := f.base.authors.MoveSaved(ctx, f.ofRights())
	if err != nil || len(f.changes)+len(saved) == 0 {
		return err
	}
	_, err = f.base.commitRecorded(ctx, f.who, f.q, store.Commit{Time: model.TimeOf(f.base.Now()), Changes: slices.Concat(f.changes, saved), Conditions: f.q.Relied})
	return err
}

// rewriter collects the changes that a move requires in the node's own settings, and the report.
type rewriter struct {
	*batch
	changes   []store.Change
	rewritten map[model.Path]bool
	notes     []references.Note
	losses    map[model.ContextID]references.Note // see noteHidden
	behind    []tree.Context                      // see LeftBehind
	examined  []tree.Context                      // the own contexts that can refer to what moves
}

// rewriteReferences finds the own contexts that refer to what moves, and stages their new settings.
func (b *batch) rewriteReferences(ctx context.Context) *rewriter {
	f := &rewriter{batch: b, rewritten: map[model.Path]bool{}, losses: map[model.ContextID]references.Note{}}
	mounts := controller.MountPoints(b.base.tree)
	var own []tree.Context
	b.base.tree.Walk(model.Root, func(path model.Path) bool { return path.IsRoot() || !mounts[path] }, func(c *tree.Context) bool {
		holdsPaths := f.declared(c).Means(model.HoldsPaths) || f.router.Kinds[c.Schema.Kind].Foreign != nil
		if controller.Own(c) && (holdsPaths || slices.ContainsFunc(c.Settings, b.refersToMoved)) {
			own = append(own, *c)
		}
		return true
	})
	slices.SortFunc(own, func(x, y tree.Context) int { return x.Path.Compare(y.Path) })

	for i := range own {
		f.examine(ctx, &own[i])
		f.examineForeign(&own[i])
		f.compareRoot(&own[i])
	}
	for i := range own {
		f.compareRights(&own[i])
	}
	f.examined = own
	return f
}

func (f *rewriter) declared(c *tree.Context) *model.Schema {
	return f.router.Kinds.Declared(c.Schema.Kind)
}

func (b *batch) refersToMoved(value model.Value) bool {
	target, inside := value.Ref()
	return inside && b.moved.From.Contains(target.Path)
}

// examine rewrites the settings of one context.
func (f *rewriter) examine(ctx context.Context, c *tree.Context) {
	var texts, refs []model.Argument
	var pending []references.Note // valid only if the new texts are accepted
	for i, value := range c.Settings {
		name := c.Schema.Settings[i].Name
		if f.refersToMoved(value) {
			refs = append(refs, f.rewriteRef(c, name, value))
		}
		form, holdsPaths := references.FormOf(f.declared(c), name)
		if !holdsPaths {
			continue
		}

		edit := f.moved.Edit(form, value)
		f.noteSelection(c, name, &edit)
		outcome, detail := f.mayRewrite(c, name, form)
		notes := edit.Notes(name)
		for _, note := range notes {
			if outcome == references.Rewritten {
				pending = append(pending, note)
			} else {
				note.Outcome, note.Detail = outcome, detail
				f.note(c, note)
			}
		}
		if len(notes) > 0 && outcome == references.Rewritten {
			texts = append(texts, model.Argument{Name: name, Value: edit.Value})
		}
	}

	texts, err := f.validate(ctx, c, texts)
	for _, note := range pending {
		if err != nil {
			note = notRewritten(note, ReasonOf(err))
		}
		f.note(c, note)
	}
	f.set(ctx, c, slices.Concat(texts, refs))
}

// rewriteRef returns a reference with its new target. The caller's rights do not matter, because a
// reference identifies the context rather than its path.
func (f *rewriter) rewriteRef(c *tree.Context, name string, value model.Value) model.Argument {
	moved := Relocate(value, f.moved.NewPath)
	if !f.moved.From.Contains(c.Path) {
		before, _ := value.Ref()
		after, _ := moved.Ref()
		f.note(c, references.Note{Setting: name, Outcome: references.Rewritten, Before: before.String(), After: after.String()})
	}
	return model.Argument{Name: name, Value: moved}
}

// mayRewrite decides whether a setting is rewritten.
func (f *rewriter) mayRewrite(c *tree.Context, name string, form references.Form) (outcome references.Outcome, detail string) {
	entry, _ := Settable(c.Schema, name)
	switch {
	case f.base.May(f.who, controller.OpSet, c, name, &entry) != nil:
		return references.NotRewritten, "you may not change it"
	case form.Grants && !f.q.Edits[0].Rights:
		return references.NeedsRights, ""
	}
	return references.Rewritten, ""
}

// validate has a context's controller check new settings. A definition is not checked, because its
// controller would make the caller its author, and so give it the caller's rights.
func (f *rewriter) validate(ctx context.Context, c *tree.Context, settings []model.Argument) ([]model.Argument, error) {
	mustExist := slices.ContainsFunc(settings, func(a model.Argument) bool { return f.declared(c).Declared(a.Name).Means.Has(model.HoldsExistingPath) })
	if len(settings) == 0 || runas.Signs(f.base.Kinds, c) || mustExist {
		return settings, nil
	}

	p, err := f.router.proposeSet(ctx, f.who, c, settings)
	if err != nil {
		return nil, err
	}
	f.deferDone(p)
	return p.Settings, nil
}

// set stages new settings for a context, together with their audit row.
func (f *rewriter) set(ctx context.Context, c *tree.Context, settings []model.Argument) {
	if len(settings) == 0 {
		return
	}

	edit := Edit{Op: controller.OpSet, Path: c.Path, Settings: settings}
	request := edit.request(f.q.ID)
	f.changes = append(f.changes,
		store.Set{Target: controller.Target(c), Settings: toSettings(settings), Expected: c.Version},
		f.base.auditRow(ctx, f.who, &request, audit.OutcomeDone))
	f.rewritten[c.Path] = true
	f.staged.change(c, settings, nil)
}

func (f *rewriter) noteSelection(c *tree.Context, name string, edit *references.Edit) {
	for _, text := range edit.Unclear {
		f.note(c, notRewritten(references.Note{Setting: name, Before: text}, "it may be part of another path, or would be too long"))
	}
	if c.Schema.Kind == controller.KindUser || c.Schema.Kind == controller.KindRole {
		return // compareRights is exact, where one rule can override another
	}

	if edit.Lost != "" {
		f.note(c, references.Note{Setting: name, Outcome: references.Deselected, Before: edit.Lost, Detail: "it selects the old path, but not the new one"})
	}
	if edit.Gained != "" {
		f.note(c, references.Note{Setting: name, Outcome: references.Selected, After: edit.Gained, Detail: "it selects the new path, but not the old one"})
	}
}

// note adds a line to the report, unless the caller may not see what it is about.
func (f *rewriter) note(c *tree.Context, n references.Note) {
	f.noteBehind(c, &n)

	entry, _ := Settable(c.Schema, n.Setting)
	sees := func(e access.Entity) bool { return f.base.Decide(f.who, e, model.RightView, false).Allowed }
	if !sees(access.Entity{Path: c.Path, Kind: c.Schema.Kind}) || !sees(entry.Entity(c, n.Setting)) {
		f.noteHidden(c, n)
		return
	}

	n.Node, n.Path = f.base.node, c.Path
	n.Before, n.After = secrettext.Masked(n.Before), secrettext.Masked(n.After)
	if moved, moves := f.moved.NewPath(c.Path); moves && !f.q.DryRun {
		n.Path = moved
	}
	f.notes = append(f.notes, n)
}

// failed corrects the report after the commit of the rewritten settings has failed.
func (f *rewriter) failed(err error) {
	for i, n := range f.notes {
		if n.Outcome == references.Rewritten {
			f.notes[i] = notRewritten(n, ReasonOf(err))
		}
	}
}

func notRewritten(n references.Note, reason string) references.Note {
	n.Outcome, n.Detail = references.NotRewritten, reason
	return n
}

// ReasonOf returns the text of an error for a report. It hides the details of internal errors.
func ReasonOf(err error) string {
	if known := (*model.Error)(nil); errors.As(err, &known) && known.Kind != model.KindInternal {
		return cmp.Or(known.Detail, known.Error())
	}
	return "an internal error"
}
