package main

import (
	"context"
	"errors"
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/settings"

	"github.com/spf13/cobra"
)

// warnOfLosses says what the nodes above would lose through some edits, before they are made. It asks
// nothing, so that scripts keep working. It is silent if the edits are refused, since they soon will be.
func (c *cli) warnOfLosses(ctx context.Context, at *client, edits ...*apiv1.Edit) {
	edits = slices.DeleteFunc(slices.Clone(edits), func(e *apiv1.Edit) bool {
		path, _ := model.ParsePath(e.GetPath())
		return !isOwnLinkOrExport(path)
	})
	if len(edits) == 0 {
		return
	}
	answer, _ := ask(ctx, at, "apply", model.Address{}, at.trees.Apply, &apiv1.ApplyRequest{Edits: edits, DryRun: true})
	for _, warning := range answer.GetWarnings() {
		c.note("warning: %s", clean(warning))
	}
}

// tryEdit has the owner check an edit without making it, and prints what would happen.
func (c *cli) tryEdit(ctx context.Context, at *client, verb string, path model.Path, edit *apiv1.Edit) error {
	done, err := ask(ctx, at, verb, model.Address{Path: path}, at.trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}, DryRun: true})
	if err != nil {
		if refused := (*model.Error)(nil); errors.As(err, &refused) {
			refused.Edit = 0 // there is only one edit
		}
		return err
	}
	for _, warning := range done.GetWarnings() {
		c.note("warning: %s", clean(warning))
	}
	return c.printDone("would "+verb+" "+path.String(), doneJSON{Mirrored: true, Via: done.GetVia()})
}

// warnOfPlan is warnOfLosses for a settings file.
func (c *cli) warnOfPlan(ctx context.Context, at *client, plan *settings.Plan) {
	var edits []*apiv1.Edit
	for i := range plan.Batches {
		for _, e := range plan.Batches[i].Edits {
			if !isOwnLinkOrExport(e.Path) {
				continue
			}
			if wire, err := editOf(e); err == nil {
				edits = append(edits, wire)
			}
		}
	}
	c.warnOfLosses(ctx, at, edits...)
}

func isOwnLinkOrExport(path model.Path) bool {
	return exportsPath.Contains(path) || linksPath.Contains(path)
}

// changeOf returns the edit that gives a context some settings.
func changeOf(path model.Path, given named) *apiv1.Edit {
	return &apiv1.Edit{Path: path.String(), Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: given.texts, Settings: given.values}}}
}

func newPurge(c *cli) *cobra.Command {
	var yes, dryRun bool
	cmd := &cobra.Command{
		Use:   "purge NAME",
		Short: "Delete withdrawn history at the nodes above",
		Long: `Have the consumer of a link, and the nodes above it, delete the history that they have copied
of everything that the link no longer exports. For a revoked link, that is all of it. Without a
purge they only hide that history until it expires, and show it again if it is exported again.

Run this at the provider. It does not affect what you withdraw later, nor stored reports. A node
that is offline deletes the history when it is connected again, so keep the link until then.
For a minute after a purge, the link cannot be removed, nor its exports widened.

Without --yes, the command only says what would be deleted, and exits with 1.`,
		Example:           "  banyan links purge hq --dry-run\n  banyan links purge hq --yes",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.completeChild(linksPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := linksPath.Child(args[0])
			if err != nil {
				return usagef(cmd, "%v", err)
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()

			given, outcome := named{}, "would purge"
			if yes && !dryRun {
				given, outcome = named{texts: texts("confirm", "true")}, "purged"
			}
			address := model.Address{Path: path, Name: "purge"}
			answer, err := at.call(ctx, address, given)
			if err != nil {
				return err
			}

			if c.json {
				err = c.printResults(address, answer)
			} else {
				err = c.printf("%s %s\n%s\n", outcome, path, clean(result(answer, "summary")))
			}
			if err != nil || yes || dryRun {
				return err
			}
			return &model.Error{Kind: model.KindConflict, Op: "purge", Path: path, Detail: "nothing was deleted", Remedy: "add --yes to purge it"}
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "purge it; this cannot be undone")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only say what would be deleted")
	return cmd
}
