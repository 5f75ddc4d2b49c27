package sites

import (
	"context"

	"banyan/model"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
)

// carryRowKeys makes each row get the path that it had, and so its own history, limits and rights. It runs
// before the new device can name any. An old node that cannot be asked gives none.
func (h *handover) carryRowKeys(ctx context.Context) {
	q, err := h.checksCall(h.cfg.History.Owner(&h.old[0]).Node, h.move.From, checks.FunctionExportKeys)
	if err != nil || h.oldIsDown {
		return
	}
	answer, err := h.cfg.Router.Execute(ctx, h.who, q)
	if keys := controller.ArgumentsOf(answer.Results)[checks.FieldKeys]; len(keys.Bytes()) > 0 {
		err = h.importRowKeys(ctx, keys)
	}
	if err != nil {
		detail := "rows with similar names may exchange paths, since their keys were not carried: " + router.ReasonOf(err)
		h.note(&h.old[0], references.Note{Outcome: references.NotRewritten, Detail: detail})
	}
}

func (h *handover) importRowKeys(ctx context.Context, keys model.Value) error {
	q, err := h.checksCall(h.newOwner.Node, h.move.To, checks.FunctionImportKeys)
	if err != nil {
		return err
	}
	q.Arguments = append(q.Arguments, model.Argument{Name: checks.FieldKeys, Value: keys})
	_, err = h.cfg.Router.Execute(ctx, h.who, q)
	return err
}
