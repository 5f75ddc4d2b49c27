package sites

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
)

const (
	opHandOver = audit.OperationHandover
	// mirrorTimeout is how long the new device may take to appear in this node's tree.
	mirrorTimeout = time.Minute
)

// HandOver gives a device to another node.
func (s *Service) HandOver(ctx context.Context, q *apiv1.HandOverRequest) (*apiv1.HandOverResponse, error) {
	from, err := model.ParsePath(q.GetPath())
	if err != nil {
		return nil, err
	}
	to, err := model.ParsePath(q.GetTo())
	if err != nil {
		return nil, err
	}

	move := &references.Move{From: from, To: to, Recreates: true, LeavesPast: true} // incidents go on quoting the old path
	h := &handover{Service: s, who: auth.CallerOf(ctx).Principal, q: q, move: move, batch: batchid.New(batchid.Handover)}
	if err := h.plan(ctx); err != nil {
		return nil, s.auditIfDenied(ctx, opHandOver, from, err)
	}
	if q.GetDryRun() {
		if h.oldIsDown {
			h.noteQueued()
		}
		h.rewriteLocalSettings(ctx)
	} else if err := h.run(ctx); err != nil {
		return nil, controller.About(err, opHandOver, model.Address{Path: from})
	}
	return &apiv1.HandOverResponse{References: references.Wire(h.notes), Secrets: h.secrets}, nil
}

// run makes the changes in an order in which a failure or a crash loses nothing: the old device is polled
// until the new one exists, and is removed last.
func (h *handover) run(ctx context.Context) error {
	old := &h.old[0]
	if _, busy := h.handingOver.LoadOrStore(old.ID, true); busy {
		return model.Errorf(model.KindConflict, "it is being handed over")
	}
	defer h.handingOver.Delete(old.ID)
	row := func(outcome string) store.Audit {
		return auditRow(ctx, opHandOver, old.Path, audit.MovedTo+h.move.To.String(), outcome)
	}
	if err := h.begin(ctx, row(audit.OutcomeBegun)); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finishTimeout)
	defer cancel()
	if !h.resumes {
		h.carryHandling(ctx)
		h.carryRowKeys(ctx)
		if err := h.apply(ctx, false, h.create); err != nil {
			return err
		}
	}
	created, err := h.awaitNew(ctx)
	if err == nil && !h.cfg.History.HasHeir(old.ID) {
		if err = h.catchUp(ctx); err == nil {
			also := append(h.changesOf(h.meters), h.cfg.Router.MoveRecord(old.Path, h.move.To, old.Schema.Kind), row(audit.OutcomeDone))
			err = h.cfg.History.HandOver(ctx, h.old, &created, batchText(h.batch), also)
		}
	}
	if err != nil {
		return &model.Error{
			Kind: model.KindUnknownFate, Detail: "the new device was created, but does not continue the old one yet", Err: err, Remedy: "repeat the handover to finish it",
		}
	}

	if place := proto.LocationOf(old.Extra); place != (model.Location{}) {
		if err := h.apply(ctx, false, router.Edit{Op: controller.OpSet, Path: h.move.To, Location: &place}); err != nil {
			h.note(old, references.Note{Outcome: references.NotRewritten, Detail: "its position was not set: " + err.Error()})
		}
	}
	carried := h.carry(ctx, false)
	h.carryLearned(ctx, false)
	h.rewriteLocalSettings(ctx)
	if err := h.cleanUp(ctx, carried); err != nil {
		return err
	}
	return h.end(ctx)
}

// catchUp has the history copies fetch the old device's last samples, and notes if they could not.
func (h *handover) catchUp(ctx context.Context) error {
	late, err := h.cfg.History.CatchUp(ctx)
	if lag := h.cfg.History.CopyLag(h.old[0].Path, late); lag != "" {
		h.note(&h.old[0], references.Note{Outcome: references.Unknown, Detail: "its last samples may be only at its old node, because " + lag})
	}
	return err
}

func (h *handover) awaitNew(ctx context.Context) (tree.Context, error) {
	ctx, cancel := context.WithTimeout(ctx, mirrorTimeout)
	defer cancel()
	for {
		if c, there := h.cfg.Tree.Lookup(h.move.To); there {
			return c, nil
		}
		if !backoff.Sleep(ctx, 50*time.Millisecond) {
			return tree.Context{}, model.Errorf(model.KindTimeout, "it has not appeared here within %s", mirrorTimeout)
		}
	}
}

// rewriteLocalSettings rewrites this node's own settings, other than those that carry has dealt with.
func (h *handover) rewriteLocalSettings(ctx context.Context) {
	dealtWith := slices.Clone(h.notes)
	for _, n := range h.cfg.Router.Follow(ctx, h.who, h.move, !h.q.GetLeaveRights(), h.q.GetDryRun()) {
		if !slices.ContainsFunc(dealtWith, func(other references.Note) bool { return other.Path == n.Path }) {
			h.notes = append(h.notes, n)
		}
	}
}

// cleanUp removes the device and the carried definitions from the old owner. It uses the durable request
// queue, in case that owner is unreachable.
func (h *handover) cleanUp(ctx context.Context, carried []tree.Context) error {
	requests := h.orphaned
	for _, c := range append(carried, h.old[0]) {
		requests = append(requests, router.Request{Op: controller.OpRemove, Path: c.Path, Below: true})
	}

	queued := false
	var left []string
	var failure error
	for _, q := range requests {
		if !controller.Own(&h.old[0]) {
			q.Until = model.TimeOf(h.cfg.Now().Add(router.MostUntil))
			q.Async = h.oldIsDown
		}
		q.ID = h.batch.Next()
		done, err := h.cfg.Router.Execute(ctx, h.who, q)
		if err != nil {
			left = append(left, model.Address{Path: q.Path, Name: q.Name}.String())
			failure = cmp.Or(failure, err)
		}
		queued = queued || q.Until != 0 && !done.Fate.Ended()
	}

	if failure != nil {
		return &model.Error{
			Kind: model.KindOf(failure), Detail: "the new device has taken over, but the old node still has " + strings.Join(left, ", "), Err: failure, Remedy: "repeat the handover, or remove that",
		}
	}
	if queued {
		h.noteQueued()
	}
	return nil
}

func (h *handover) noteQueued() {
	h.note(&h.old[0], references.Note{
		Outcome: references.Queued, Detail: fmt.Sprintf("its node is unreachable, and removes it if it returns within %d days", router.MostUntil/(24*time.Hour)),
	})
}

// apply makes one edit as the caller, or only checks it.
func (h *handover) apply(ctx context.Context, dryRun bool, e router.Edit) error {
	_, err := h.cfg.Router.Execute(ctx, h.who, router.Request{ID: h.batch.Next(), Op: controller.OpApply, DryRun: dryRun, Edits: []router.Edit{e}})
	if refusal := (*model.Error)(nil); errors.As(err, &refusal) {
		refusal.Edit = 0 // the caller sent no batch
	}
	return err
}

func (h *handover) note(about *tree.Context, n references.Note) {
	n.Node = h.cfg.History.Owner(about).Name
	n.Path = about.Path
	h.notes = append(h.notes, n)
}
