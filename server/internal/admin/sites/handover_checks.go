package sites

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
)

// namedParts is how many parts a note names.
const namedParts = 10

// carryLearned gives the new node what the device's checks have learned, such as which ports are in use.
// It runs after carry, so that the device's overrides and maintenance windows are there before any alert.
func (h *handover) carryLearned(ctx context.Context, dryRun bool) {
	device := &h.old[0]
	memos, unread := h.exportLearned(ctx)
	if unread != nil {
		memos = h.cfg.Checks.Infer(h.old, h.failingChecks())
	}
	if len(memos) == 0 {
		return
	}

	used := usedParts(memos)
	if err := h.importLearned(ctx, memos, dryRun); err != nil {
		detail := h.newOwner.Name + " cannot take what its checks have learned: " + router.ReasonOf(err)
		if len(used) > 0 {
			detail += "; a part that is down is not watched until it works again, and in use are " + listOf(used)
		}
		h.note(device, references.Note{Outcome: references.NotRewritten, Detail: detail})
		return
	}

	if len(used) > 0 {
		count := fmt.Sprint("parts in use: ", len(used))
		h.note(device, references.Note{Outcome: references.Carried, Before: count, After: count, Detail: "under watch at " + h.newOwner.Name})
	}
	if unread != nil {
		detail := "what its checks have learned is taken from its last known values and alerts: " + router.ReasonOf(unread)
		h.note(device, references.Note{Outcome: references.Unknown, Detail: detail})
	}
}

func (h *handover) exportLearned(ctx context.Context) (checks.Memos, error) {
	if h.oldIsDown {
		return nil, model.Errorf(model.KindUnavailable, "its node is unreachable")
	}
	q, err := h.checksCall(h.cfg.History.Owner(&h.old[0]).Node, h.move.From, checks.FunctionExportLearned)
	if err != nil {
		return nil, err
	}
	answer, err := h.cfg.Router.Execute(ctx, h.who, q)
	if err != nil {
		return nil, err
	}
	return checks.ParseMemos(controller.ArgumentsOf(answer.Results)[checks.FieldLearned].Bytes())
}

func (h *handover) importLearned(ctx context.Context, memos checks.Memos, dryRun bool) error {
	q, err := h.checksCall(h.newOwner.Node, h.move.To, checks.FunctionImportLearned)
	if err != nil {
		return err
	}
	value, err := memos.Value()
	if err != nil || dryRun {
		return err
	}
	q.Arguments = append(q.Arguments, model.Argument{Name: checks.FieldLearned, Value: value})
	_, err = h.cfg.Router.Execute(ctx, h.who, q)
	return err
}

// checksCall returns a request that calls a function of a node's checks context, the nearest one above a device.
func (h *handover) checksCall(node model.NodeID, device model.Path, function string) (router.Request, error) {
	for above := device; !above.IsRoot(); {
		above = above.Parent()
		for _, place := range checks.Places(model.Root) {
			path, _ := above.Join(place)
			c, there := h.cfg.Tree.Lookup(path)
			isOfNode := there && c.Schema.Kind == checks.Kind && h.cfg.History.Owner(&c).Node == node
			if isOfNode && h.sees(h.who, &c) && c.Schema.FunctionIndex(function) >= 0 {
				target := model.Argument{Name: "path", Value: model.Ref(model.Address{Path: device})}
				return router.Request{Op: controller.OpCall, Path: path, Name: function, Arguments: []model.Argument{target}}, nil
			}
		}
	}
	return router.Request{}, model.Errorf(model.KindUnsupported, "the node is too old, or its /checks is not exported or hidden from you")
}

// failingChecks returns the active alerts of the device's checks that this node knows of.
func (h *handover) failingChecks() (failures []checks.Failure) {
	for _, a := range h.cfg.Alerts() {
		if check := a.Labels["check"]; a.Active && check != "" && h.move.From.Contains(a.Path) {
			warning, _ := strconv.ParseFloat(a.Thresholds.Warning, 64) // 0 if it has none
			failures = append(failures, checks.Failure{Path: a.Path, Check: check, Variable: a.Variable, Warning: warning})
		}
	}
	return failures
}

// usedParts returns the labels of the parts that are in use, sorted.
func usedParts(memos checks.Memos) []string {
	labels := map[model.Path]string{}
	for _, m := range memos {
		if m.InUse && !m.Row.IsRoot() { // the device itself is no part
			labels[m.Row] = max(labels[m.Row], m.Label)
		}
	}
	return slices.Sorted(maps.Values(labels))
}

func listOf(names []string) string {
	if len(names) > namedParts {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:namedParts], ", "), len(names)-namedParts)
	}
	return strings.Join(names, ", ")
}
