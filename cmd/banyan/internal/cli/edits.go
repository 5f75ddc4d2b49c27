package cli

import (
	"context"
	"errors"
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
)

// WarnOfLosses prints the node's warnings for some edits, from a dry run before they are made. It does
// not prompt, so that scripts keep working. It ignores a refusal, which the real request will report.
func (c *Invocation) WarnOfLosses(ctx context.Context, client *Client, edits ...*apiv1.Edit) {
	edits = slices.DeleteFunc(slices.Clone(edits), func(e *apiv1.Edit) bool {
		path, _ := model.ParsePath(e.GetPath())
		return !MayWarn(path)
	})
	if len(edits) == 0 {
		return
	}
	answer, _ := Ask(ctx, client, "apply", model.Address{}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: edits, DryRun: true})
	for _, warning := range answer.GetWarnings() {
		c.Note("warning: %s", Clean(warning))
	}
}

// TryEdit has the owner check an edit without making it, and prints what would happen.
func (c *Invocation) TryEdit(ctx context.Context, client *Client, verb string, path model.Path, edit *apiv1.Edit) error {
	done, err := Ask(ctx, client, verb, model.Address{Path: path}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}, DryRun: true})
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

// MayWarn reports whether a path is in one of the folders for whose edits the node has warnings. Roles
// are included because a user in the same dry run may refer to a new role.
func MayWarn(path model.Path) bool {
	folders := []model.Path{ExportsPath, LinksPath, model.MustPath("/users"), model.MustPath("/rotas"), model.MustPath("/roles")}
	return slices.ContainsFunc(folders, func(folder model.Path) bool { return folder.Contains(path) })
}

// ChangeOf returns the edit that gives a context some settings.
func ChangeOf(path model.Path, given Named) *apiv1.Edit {
	return &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: given.Texts, Settings: given.Values}}}
}
