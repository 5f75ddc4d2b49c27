package sites

import (
	"context"
	"encoding/json"
	"fmt"

	"banyan/model"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
)

// handling is what users have done about the active alerts of a device, by the node that will raise them again.
type handling struct{ here, atNewOwner []checks.Handling }

func (h *handover) handlingOfAlerts() (all handling) {
	oldOwner := h.cfg.History.Owner(&h.old[0]).Name
	for _, a := range h.cfg.Alerts() {
		row, isOfDevice := h.move.From.Below(a.Path)
		isHandled := a.AcknowledgedBy != "" || a.AssignedTo != "" || a.ShelvedUntil != 0
		if !a.Active || !isOfDevice || !isHandled {
			continue
		}
		if len(all.here)+len(all.atNewOwner) >= checks.MaxHandled {
			break
		}

		one := checks.Handling{
			Row: row, Variable: a.Variable, Check: a.Labels["check"], Severity: a.Severity,
			AcknowledgedBy: a.AcknowledgedBy, Comment: a.Comment, AssignedTo: a.AssignedTo, ShelvedUntil: a.ShelvedUntil,
		}
		one.Definition, _ = a.Root.Below(a.Definition)
		if len(a.Via) == 0 {
			all.here = append(all.here, one)
		}
		if a.Node == oldOwner {
			all.atNewOwner = append(all.atNewOwner, one)
		}
	}
	return all
}

// carryHandling makes the alerts that are raised again begin as they were, so that nobody is paged for a known fault.
// It runs before the new device can raise any.
func (h *handover) carryHandling(ctx context.Context) {
	all := h.handlingOfAlerts()
	if len(all.here) > 0 {
		h.cfg.Checks.ContinueHandling(h.who, h.move.To, all.here)
	}
	if len(all.atNewOwner) == 0 {
		return
	}
	if h.newOwner.Node == h.cfg.ID { // a second call would replace the first
		all.atNewOwner = append(all.atNewOwner, all.here...)
	}

	count := fmt.Sprint("alerts that are being handled: ", len(all.atNewOwner))
	note := references.Note{Outcome: references.Carried, Before: count, After: count, Detail: "to " + h.newOwner.Name}
	q, err := h.checksCall(h.newOwner.Node, h.move.To, checks.FunctionImportHandling)
	if err == nil {
		data, _ := json.Marshal(all.atNewOwner) // paths and texts always encode
		q.Arguments = append(q.Arguments, model.Argument{Name: checks.FieldHandling, Value: model.Bytes(data)})
		_, err = h.cfg.Router.Execute(ctx, h.who, q)
	}
	if err != nil {
		note = references.Note{Outcome: references.NotRewritten, Before: count, Detail: "they will notify again: " + router.ReasonOf(err)}
	}
	h.note(&h.old[0], note)
}
