package access

import (
	"context"
	"errors"
	"fmt"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func systemFunction(name string) model.Address {
	return model.Address{Path: model.MustPath("/system"), Name: name}
}

func newLeavers(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "leavers [NAME]",
		Short: "List the definitions of users who have left",
		Long: `List what users have saved, here and at the nodes below, who have since been disabled or
removed, or have lost a role or the token that they used. EFFECT says whether each definition
has stopped or goes on. With NAME, list all that this user has saved, also before they leave.`,
		Example: "  banyan users leavers\n  banyan users leavers alice",
		Args:    cobra.MaximumNArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			var all cli.ResultTable
			for offset, more := "0", true; more; more = offset != "0" {
				answer, err := client.Call(ctx, systemFunction("list_authored"), cli.Named{Texts: cli.Texts("user", append(args, "")[0], "offset", offset)})
				if err != nil {
					return err
				}
				page := cli.TableOf(answer, "definitions")
				page.Rows = append(all.Rows, page.Rows...)
				all = page
				offset = cli.Result(answer, "next")
			}
			switch {
			case c.JSON:
				return c.PrintRows(&all)
			case len(all.Rows) == 0:
				return c.Printf("there are no such definitions\n")
			}
			return all.Print("user", "path", "kind", "reason", "effect", "reviewed", "destinations").Write(c.Out)
		}),
	}
}

func newReview(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "review NAME",
		Short: "Accept a leaver's definitions as they are",
		Long: `Record that you have checked what "banyan users leavers NAME" lists, above all its
destinations. That clears the alert author-left. The definitions stay as they are.`,
		Example: "  banyan users review alice",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			return callForDefinitions(ctx, c, client, "review_authored", "reviewed", "user", args[0])
		}),
	}
}

func newHandOver(c *cli.Invocation) *cobra.Command {
	var to, token string
	cmd := &cobra.Command{
		Use:   "hand-over NAME",
		Short: "Make a successor the author of what a user has saved",
		Long: `Save all of a user's definitions again as the successor, here and at the nodes below. What
has stopped then runs again, including scripts and corrective actions, so read those first.
A definition stays as it is if the successor may not save it, or would see less of what it
watches. The command lists those and fails, and you can repeat it with another successor.`,
		Example: "  banyan users hand-over alice --to bob",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			return callForDefinitions(ctx, c, client, "hand_over_authored", "handed over", "user", args[0], "to", to, "token_id", token)
		}),
	}
	cmd.Flags().StringVar(&to, "to", "", "the successor (default: you)")
	cmd.Flags().StringVar(&token, "token", "", "only what was saved with the token of this ID")
	return cmd
}

func newStop(c *cli.Invocation) *cobra.Command {
	var token string
	cmd := &cobra.Command{
		Use:   "stop NAME",
		Short: "Disable a user and stop all that they have saved",
		Long: `Disable a user after a dismissal or the theft of the account, and stop all that they have
saved, including alert definitions, routes and the channels whose addresses they have set.
Enabling the user again does not restart those; "banyan users hand-over" does.
It lists what it has not ended: the users, passwords, tokens and invitations that the user
has issued to others, and definitions at sites that are unreachable.`,
		Example: "  banyan users stop mallory\n  banyan users stop alice --token 4f1c2a9e0b7d",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			return callForDefinitions(ctx, c, client, "stop_authored", "stopped", "user", args[0], "token_id", token)
		}),
	}
	cmd.Flags().StringVar(&token, "token", "", "leave the user enabled; revoke the token of this ID, and stop what was saved with it")
	return cmd
}

// callForDefinitions calls a function with pairs of names and values, and prints how many definitions
// it has concerned. It fails if some were refused.
func callForDefinitions(ctx context.Context, c *cli.Invocation, client *cli.Client, function, done string, pairs ...string) error {
	at := systemFunction(function)
	answer, err := client.Call(ctx, at, cli.Named{Texts: cli.Texts(pairs...)})
	if err != nil {
		return err
	}

	if c.JSON {
		err = c.PrintResults(at, answer)
	} else {
		err = c.Printf("definitions %s: %s\n", done, cli.Result(answer, "definitions"))
	}
	if remaining := cli.TableOf(answer, "remaining"); err == nil && !c.JSON && len(remaining.Rows) > 0 {
		err = errors.Join(c.Printf("not ended by this, so check them:\n"), remaining.Print("path", "reason").Write(c.Out))
	}
	refused := cli.TableOf(answer, "refused")
	if err != nil || len(refused.Rows) == 0 {
		return err
	}
	if !c.JSON {
		if err := refused.Print("path", "reason").Write(c.Out); err != nil {
			return err
		}
	}
	return &model.Error{Kind: model.KindConflict, Detail: fmt.Sprintf("definitions not %s: %d", done, len(refused.Rows)), Remedy: "name another successor, or save them one by one"}
}
