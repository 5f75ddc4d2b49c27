package catalog

import (
	"context"
	"errors"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/serving/api"
)

// Move renames or moves a context at its owner.
func (c *Catalog) Move(ctx context.Context, q *apiv1.MoveRequest) (*apiv1.MoveResponse, error) {
	return c.move(ctx, q, false)
}

// PreviewMove is a dry run of Move. It is a method of its own because an older node would ignore a
// flag, and make the move.
func (c *Catalog) PreviewMove(ctx context.Context, q *apiv1.PreviewMoveRequest) (*apiv1.PreviewMoveResponse, error) {
	done, err := c.move(ctx, &apiv1.MoveRequest{Path: q.GetPath(), To: q.GetTo(), Expected: q.GetExpected(), LeaveRights: q.GetLeaveRights()}, true)
	if err != nil {
		return nil, err
	}
	return &apiv1.PreviewMoveResponse{Via: done.GetVia(), References: done.GetReferences()}, nil
}

func (c *Catalog) move(ctx context.Context, q *apiv1.MoveRequest, dryRun bool) (*apiv1.MoveResponse, error) {
	request := router.Request{Op: controller.OpApply, DryRun: dryRun, Edits: []router.Edit{{Op: controller.OpMove, Rights: !q.GetLeaveRights()}}}
	edit := &request.Edits[0]
	var err error
	if edit.Path, err = model.ParsePath(q.GetPath()); err != nil {
		return nil, err
	}
	if edit.To, err = model.ParsePath(q.GetTo()); err != nil {
		return nil, err
	}
	if edit.Expected, err = model.ParsePosition(q.GetExpected()); err != nil {
		return nil, err
	}
	if request.ID, err = api.ParseID(q.GetId()); err != nil {
		return nil, err
	}

	done, err := c.cfg.API.Execute(ctx, request)
	if refusal := (*model.Error)(nil); errors.As(err, &refusal) {
		refusal.Op, refusal.Path, refusal.Edit = edit.Op.String(), edit.Path, 0 // the caller sent no batch
	}
	if err != nil {
		return nil, err
	}
	notes, _ := references.Notes(done.Results)
	return &apiv1.MoveResponse{Revision: done.Revision.String(), Mirrored: done.Mirrored, Via: done.Via, References: references.Wire(notes)}, nil
}
