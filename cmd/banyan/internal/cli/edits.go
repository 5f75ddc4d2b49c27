package cli

import (
	"context"
	"errors"
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
)

// WarnOfLosses says what the nodes above would lose through some edits, before they are made. It asks
// nothing, so that scripts keep working. It is silent if the edits are refused, since they soon will be.
func (c *Invocation) WarnOfLosses(ctx context.Context, at *Client, edits ...*apiv1.Edit) {
	edits = slices.DeleteFunc(slices.Clone(edits), func(e *apiv1.Edit) bool {
		path, _ := model.ParsePath(e.GetPath())
		return !IsOwnLinkOrExport(path)
	})
	if len(edits) == 0 {
		return
	}
	answer, _ := Ask(ctx, at, "apply", model.Address{}, at.Trees.Apply, &apiv1.ApplyRequest{Edits: edits, DryRun: true})
	for _, warning := range answer.GetWarnings() {
		c.Note("warning: %s", Clean(warning))
	}
}

// TryEdit has the owner check an edit without making it, and prints what would happen.
func (c *Invocation) TryEdit(ctx context.Context, at *Client, verb string, path model.Path, edit *apiv1.Edit) error {
	done, err := Ask(ctx, at, verb, model.Address{Path: path}, at.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}, DryRun: true})
	if err != nil {
		if refused := (*model.Error)(nil); errors.As(err, &refused) {
			refused.Edit = 0 // there is only one edit
		}
		return err
	}
	for _, warning := range done.GetWarnings() {
		c.Note("warning: %s", Clean(warning))
	}
	return c.PrintDone("would "+verb+" "+path.String(), DoneJSON{Mirrored: true, Via: done.GetVia()})
}

// IsOwnLinkOrExport reports whether a path is among the node's own links or exports.
func IsOwnLinkOrExport(path model.Path) bool {
	return ExportsPath.Contains(path) || LinksPath.Contains(path)
}

// ChangeOf returns the edit that gives a context some settings.
func ChangeOf(path model.Path, given Named) *apiv1.Edit {
	return &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: given.Texts, Settings: given.Values}}}
}
