package main

import (
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/rest"

	"github.com/spf13/cobra"
)

type moveJSON struct {
	doneJSON
	DryRun     bool                 `json:"dry_run,omitempty"`
	References []rest.MoveReference `json:"references,omitempty"`
}

func newMove(c *cli) *cobra.Command {
	var q apiv1.MoveRequest
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "move PATH NEW_PATH",
		Short: "Rename or move a context or a site",
		Long: `Give a context or a mounted site, and everything below it, a new path. IDs, settings, secrets,
events, history and open alerts are kept. A moved device reconnects.

Routes, definitions, dashboards and other settings that name the old path are rewritten, if you
may change them. Access rules and exports are rewritten only with --rights. The command lists
what it has rewritten, what it has not, and whose rights change.`,
		Example: `  banyan move /sites/kiel /regions/north/kiel --dry-run
  banyan move /sites/berlin/devices/pump /sites/berlin/devices/hall/pump --rights`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: c.completePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := parsePath(cmd, args)
			if err != nil {
				return err
			}
			to, err := parsePath(cmd, args[1:])
			if err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()

			q.Path, q.To = path.String(), to.String()
			done, err := askMove(ctx, at, path, &q, dryRun)
			if err != nil {
				return err
			}
			return c.printMove(&q, &done)
		},
	}
	cmd.Flags().StringVar(&q.Expected, "expected", "", "fail unless this is the current revision")
	cmd.Flags().BoolVar(&q.Rights, "rights", false, "also rewrite the access rules and exports that name the old path")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "list what refers to it and what would be rewritten, and change nothing")
	return cmd
}

func askMove(ctx context.Context, at *client, path model.Path, q *apiv1.MoveRequest, dryRun bool) (moveJSON, error) {
	if dryRun {
		preview, err := ask(ctx, at, "move", model.Address{Path: path}, at.catalog.PreviewMove, &apiv1.PreviewMoveRequest{
			Path: q.GetPath(), To: q.GetTo(), Expected: q.GetExpected(), Rights: q.GetRights(),
		})
		return moveJSON{doneJSON{Via: preview.GetVia()}, true, rest.MoveReferencesOf(preview.GetReferences())}, err
	}

	done, err := ask(ctx, at, "move", model.Address{Path: path}, at.catalog.Move, q)
	return moveJSON{doneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()}, false, rest.MoveReferencesOf(done.GetReferences())}, err
}

func (c *cli) printMove(q *apiv1.MoveRequest, done *moveJSON) (err error) {
	switch {
	case c.json:
		return c.printJSON(done)
	case done.DryRun && len(done.References) == 0:
		return c.printf("would move %s to %s; no setting that you may see refers to it\n", q.GetPath(), q.GetTo())
	case done.DryRun:
		err = c.printf("would move %s to %s\n", q.GetPath(), q.GetTo())
	default:
		err = c.printDone("moved "+q.GetPath()+" to "+q.GetTo(), done.doneJSON)
	}
	if err != nil {
		return err
	}
	return c.printReferences(done.References, q.GetRights())
}

// printReferences prints the report of a move or a handover.
func (c *cli) printReferences(report []rest.MoveReference, rights bool) error {
	if len(report) == 0 {
		return nil
	}

	t := &table{}
	t.add("OUTCOME", "NODE", "SETTING", "BEFORE", "AFTER", "DETAIL")
	for _, r := range report {
		t.add(r.Outcome, r.Node, orDash(strings.Trim(r.Path+":"+r.Setting, ":")), orDash(r.Before), orDash(r.After), r.Detail)
	}
	if err := t.write(c.out); err != nil {
		return err
	}

	if !rights && slices.ContainsFunc(report, func(r rest.MoveReference) bool { return r.Outcome == "needs-rights" }) {
		c.note("Access rules and exports follow a move only with --rights.")
	}
	return nil
}
