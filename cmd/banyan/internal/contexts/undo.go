package contexts

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/internal/settingsfile"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newUndo(c *cli.Invocation) *cobra.Command {
	var request rest.Undo
	cmd := &cobra.Command{
		Use:   "undo ID",
		Short: "Take back a change of settings",
		Long: `Take back one change, or a whole apply, import or bulk edit. "banyan changes" lists the IDs. An undo is a
new change, made with your rights, and can be undone itself.

It is refused if something has been changed since, or a fleet assignment enforces it. It skips, and lists,
changes to users, roles, tokens, links, exports, mounts, tenants and /system, and moves and handovers.
The exit code is 1 if that leaves nothing to undo, and 5 if a node that may have a part cannot be asked.

A replaced secret is put back only with --with-secrets. What lacks its secret comes back disabled, and
so does a definition that can command equipment.`,
		Example: "  banyan undo 3f9a1c02b7de --dry-run\n  banyan undo 3f9a1c02b7de --with-secrets",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			request.ID = args[0]
			body, _ := json.Marshal(request) // texts and booleans always encode
			var done rest.Undone
			if err := askRoute(ctx, client, "undo", http.MethodPost, "/undos", body, &done); err != nil {
				return err
			}
			if err := printUndone(c, &done); err != nil {
				return err
			}
			if len(done.Gaps) > 0 {
				_ = noteGaps(c, "undo", done.Gaps) // any gap leaves it incomplete
				return model.Errorf(model.KindUnavailable, "undo: if the batch has changed anything at those nodes, that is not undone")
			}
			if !slices.ContainsFunc(done.Steps, func(s rest.UndoStep) bool { return s.Outcome != "skipped" }) {
				return model.Errorf(model.KindUnsupported, "undo: nothing of it can be undone")
			}
			return nil
		}),
	}
	flags := cmd.Flags()
	flags.BoolVar(&request.DryRun, "dry-run", false, "have the owners check it, and show what it would do")
	flags.BoolVar(&request.WithSecrets, "with-secrets", false, "also put back the secrets that the change replaced")
	flags.StringVar(&request.Path, "path", "", "only the changes at or below this `PATH`")
	return cmd
}

func printUndone(c *cli.Invocation, done *rest.Undone) error {
	if c.JSON {
		return c.PrintJSON(done)
	}

	var lines []settingsfile.Line
	count := map[string]int{}
	for _, step := range done.Steps {
		count[step.Outcome]++
		if step.Detail != "" {
			lines = append(lines, remark(step.Outcome+" "+step.Path+": "+step.Detail))
			continue
		}
		lines = append(lines, heading(step.Operation, step.Path, step.Kind))
		lines = append(lines, linesOfValues(step.Operation, step.Values)...)
		for _, lift := range step.Lifts {
			lines = append(lines, remark("lifts a protection: "+lift))
		}
		for _, note := range step.Notes {
			lines = append(lines, remark("note: "+note))
		}
	}
	if err := printLines(c, lines); err != nil {
		return err
	}

	switch {
	case count["ready"] > 0:
		return c.Printf("%d to undo; nothing was changed\n", count["ready"])
	case count["undone"] > 0:
		return c.Printf("%d undone, as change %s\n", count["undone"], cli.Clean(done.ID))
	}
	return nil
}
