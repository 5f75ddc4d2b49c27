package changes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/internal/settingsfile"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// An undo is sent as an ordinary batch, so that every node on the way checks and audits it as one. Its
// field Document names the change. The owner then plans it again, and takes the values from its own
// plan, because secrets and long values never leave it.
const undoPrefix, withSecretsSuffix = "undo ", " with secrets"

const partsHint = "nothing was undone there; its other changes can be undone by their own IDs, or for a path"

func documentOf(q *query) []byte {
	if q.WithSecrets {
		return []byte(undoPrefix + q.ID + withSecretsSuffix)
	}
	return []byte(undoPrefix + q.ID)
}

// Prepare replaces the edits of an undo with this node's own. It leaves any other batch as it is.
func (s *Service) Prepare(ctx context.Context, who access.Principal, request *router.Request) error {
	id, isUndo := strings.CutPrefix(string(request.Document), undoPrefix)
	id, withSecrets := strings.CutSuffix(id, withSecretsSuffix)
	if !isUndo || checkID(id) != nil {
		return nil
	}

	q := &query{Do: doPlan, ID: id, WithSecrets: withSecrets, Paths: []model.Path{model.Root}}
	asked := map[model.Path]bool{}
	for i := range request.Edits {
		asked[request.Edits[i].Path] = true
	}
	steps, err := s.plan(ctx, s.viewerFor(who), q)
	if err != nil {
		return err
	}

	var edits []router.Edit
	for _, st := range steps {
		if st.Outcome == outcomeReady && asked[st.Path] {
			edits = append(edits, st.edit())
		}
	}
	if !slices.EqualFunc(edits, request.Edits, haveSameTargets) {
		return &model.Error{Kind: model.KindConflict, Detail: "something was changed while the undo was prepared", Remedy: "try it again"}
	}
	request.Edits = edits
	return nil
}

// haveSameTargets compares what the nodes on the way have authorized.
func haveSameTargets(a, b router.Edit) bool {
	sameName := func(x, y model.Argument) bool { return x.Name == y.Name }
	sameContext := a.Op == b.Op && a.Path == b.Path && a.Kind == b.Kind
	return sameContext && slices.EqualFunc(a.Settings, b.Settings, sameName)
}

// refuseEnforced refuses the steps that an assignment of this node would revert.
func (s *Service) refuseEnforced(v *viewer, steps []row) {
	if !slices.ContainsFunc(steps, func(r row) bool { return r.Outcome == outcomeReady }) {
		return
	}
	enforcerOf := s.cfg.Assignments.Enforcers()
	for i := range steps {
		r := &steps[i]
		assignment, is := enforcerOf(r.Path, r.names())
		if !is || r.Outcome != outcomeReady {
			continue
		}
		name := "a fleet assignment"
		if v.has(access.Entity{Path: assignment, Kind: kindAssignment}, model.RightView) {
			name = "the fleet assignment " + assignment.Base()
		}
		r.Outcome = outcomeRefused
		r.Detail = fmt.Sprintf("%s of %s enforces it: change that assignment, or undo its last change", name, s.cfg.Name)
	}
}

// names returns what a step sets, as in settingsfile.Names, or nil if it does more than set.
func (r *row) names() (names []string) {
	if r.Op != opSet {
		return nil
	}
	for _, it := range r.Items {
		switch it.Sort {
		case "":
			names = append(names, it.Name)
		case sortTag:
			names = append(names, settingsfile.TagPrefix+it.Name)
		case sortLabel:
			names = append(names, settingsfile.LabelName)
		default:
			return nil
		}
	}
	return names
}

// undo plans an undo at all the nodes that own a part of it, and has them carry it out unless dryRun is
// set. It returns the steps, and the ID of the new change.
func (s *Service) undo(ctx context.Context, who access.Principal, q *query, dryRun bool) (a *answer, id string, err error) {
	if a, err = s.gather(ctx, who, q); err != nil {
		return nil, "", err
	}
	a.Rows = withoutRepeats(a.Rows)
	if err := refusalOf(a, q.ID); err != nil {
		return nil, "", err
	}
	if !mayHaveOtherParts(&a.Rows[0], q.ID) {
		a.Gaps = nil
	}

	owners := byOwner(a.Rows)
	for _, steps := range owners { // if one owner would refuse, none is changed
		if !dryRun && len(owners) == 1 {
			break
		}
		if err := s.send(ctx, who, q, steps, router.Request{DryRun: true}); err != nil {
			return nil, "", err
		}
	}
	if dryRun || len(owners) == 0 {
		return a, "", nil
	}

	batch := batchid.New(batchid.Undo)
	if len(owners) > 1 {
		batch = batchid.New(batchid.Bulk)
	}
	for i, steps := range owners {
		if err := s.send(ctx, who, q, steps, router.Request{ID: batch.Next()}); err != nil {
			if refusal, is := errors.AsType[*model.Error](err); is && i > 0 {
				refusal.Remedy = fmt.Sprintf("it is undone at %d of %d nodes; repeat the undo for the others", i, len(owners))
			}
			return nil, "", err
		}
		for _, r := range steps {
			r.Outcome = outcomeUndone
		}
	}
	return a, batchOf(s.personOf(who), batch.Next(), 0), nil
}

// mayHaveOtherParts reports whether an ID is that of a batch which further nodes may have a part of.
func mayHaveOtherParts(r *row, id string) bool {
	return id == batchIn(id) && (r.Source == batchid.Bulk || r.Source == batchid.Assignment)
}

// withoutRepeats keeps the first of the rows that a node has sent through several mounts.
func withoutRepeats(rows []row) []row {
	seen := map[string]bool{}
	return slices.DeleteFunc(rows, func(r row) bool {
		isRepeat := r.ID != "" && seen[r.ID]
		seen[r.ID] = true
		return isRepeat
	})
}

// refusalOf returns the error for a plan that has no step, or that must not be carried out.
func refusalOf(plan *answer, id string) error {
	if len(plan.Rows) == 0 {
		return notFound(id, plan.Gaps)
	}
	refused := slices.DeleteFunc(slices.Clone(plan.Rows), func(r row) bool { return r.Outcome != outcomeRefused })
	if len(refused) == 0 {
		return nil
	}

	e := &model.Error{Kind: model.KindConflict, Op: "undo", Path: refused[0].Path, Detail: refused[0].Detail}
	if len(refused) > 1 {
		e.Detail += fmt.Sprintf("; %d more of its changes are refused too", len(refused)-1)
	}
	if len(plan.Rows) > len(refused) {
		e.Remedy = partsHint
	}
	return e
}

func notFound(id string, gaps []gap) error {
	e := &model.Error{Kind: model.KindNotFound, Detail: "there is no change " + id, Remedy: "it may have expired; `banyan changes` lists the others"}
	if at := slices.IndexFunc(gaps, func(g gap) bool { return g.Cause == causeUnreachable }); at >= 0 {
		e.Kind = model.KindUnavailable
		e.Remedy = gaps[at].text()
		e.Detail = "no node that has answered has the change " + id
	} else if len(gaps) > 0 {
		e.Detail = "the change " + id + " was not found"
		e.Remedy = "it may have expired, or belong to a node that cannot be asked: " + gaps[0].text()
	}
	return e
}

// byOwner groups the steps that are ready by their node, and keeps their order.
func byOwner(rows []row) (owners [][]*row) {
	index := map[model.Path]int{}
	for i := range rows {
		r := &rows[i]
		if r.Outcome != outcomeReady {
			continue
		}
		if _, known := index[r.Root]; !known {
			index[r.Root] = len(owners)
			owners = append(owners, nil)
		}
		owners[index[r.Root]] = append(owners[index[r.Root]], r)
	}
	return owners
}

// send sends one owner its steps, as a dry run or for real.
func (s *Service) send(ctx context.Context, who access.Principal, q *query, steps []*row, request router.Request) error {
	request.Op, request.Direct = controller.OpApply, true
	request.Document = documentOf(q)
	for _, r := range steps {
		request.Edits = append(request.Edits, editOf(r, func(it *item) model.Value {
			if it.Secret || secrettext.HasMask(it.New.Value) {
				return model.Value{} // its name is enough to check the right to set it
			}
			return it.New.Value
		}))
	}

	_, err := s.cfg.Router.Execute(ctx, who, request)
	if refusal, is := errors.AsType[*model.Error](err); is {
		refusal.Edit, refusal.Also = 0, nil // the caller sent no batch
		if len(steps) > 1 && refusal.Kind == model.KindInvalid {
			refusal.Remedy = partsHint
		}
	}
	return err
}
