package history

import (
	"context"
	"fmt"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store"
)

// DeleteHistory deletes a range of an own variable's past, and leaves a gap in its place.
func (h *History) DeleteHistory(ctx context.Context, wire *apiv1.DeleteHistoryRequest) (*apiv1.DeleteHistoryResponse, error) {
	const op = "history delete"
	caller := auth.CallerOf(ctx)
	c, v, err := h.readableVariable(ctx, caller.Principal, op, wire.GetAddress())
	if err != nil {
		return nil, err
	}
	at := model.Address{Path: c.Path, Name: v.Name}
	if wire.GetFrom() == "" || wire.GetUntil() == "" {
		return nil, model.Errorf(model.KindInvalid, "a deletion needs both from and until")
	}

	q, err := parseRange(&apiv1.HistoryRequest{From: wire.GetFrom(), Until: wire.GetUntil()}, 0)
	if err != nil {
		return nil, err
	}
	from, until := q.From[0], min(q.Until, h.cfg.Now().UnixMilli()+1)
	if from >= until {
		return nil, model.Errorf(model.KindInvalid, "the range must begin in the past, and before it ends")
	}
	row := store.Audit{
		Who: audit.Text(auth.Actor(ctx, caller.Principal)), From: audit.Text(caller.From), Operation: "delete-history", Path: c.Path.String(),
		What: fmt.Sprintf("%s from %s until %s", v.Name, timeText(from), timeText(until)), Outcome: audit.OutcomeBegun,
	}

	if err := h.cfg.Router.Decide(caller.Principal, entity(&c, v.Name), model.RightConfigure, true).Err(op, at); err != nil {
		row.Outcome = audit.Text(audit.FailedText(err))
		h.cfg.Audit.Refused(ctx, row)
		return nil, err
	}
	if !controller.Own(&c) {
		return nil, &model.Error{
			Kind: model.KindUnsupported, Op: op, Path: at.Path, Name: at.Name,
			Detail: "history is deleted at the variable's owner", Remedy: "connect to " + h.Owner(&c).Name + " and use its path there",
		}
	}

	if err := h.cfg.Audit.Write(ctx, row); err != nil {
		return nil, err
	}
	deleted, err := h.archive.Delete(ctx, archive.KeyOf(&c, v), from, until)
	if err != nil {
		return nil, err
	}
	return &apiv1.DeleteHistoryResponse{Deleted: int64(deleted)}, nil
}
