package access

import (
	"context"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newSessions(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sessions",
		Short: "List and end login sessions",
		Long: `List your sessions on a node; "banyan who --all" lists everyone's. Ending a session takes
effect everywhere within a second and closes its subscriptions. To revoke an API token,
remove its context.`,
		Example: "  banyan sessions\n  banyan sessions end 1f0c23aa9b1d\n  banyan sessions end --user alice",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return listSessions(c, cmd, "") },
	}
	var user string
	list := &cobra.Command{
		Use: "list", Short: "List login sessions", Long: `List your sessions on a node, or another user's with --user.`,
		Example: "  banyan sessions list\n  banyan sessions list --user alice", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return listSessions(c, cmd, user) },
	}
	list.Flags().StringVar(&user, "user", "", "user whose sessions to list (default you)")
	cmd.AddCommand(list, newSessionEnd(c))
	return cmd
}

func listSessions(c *cli.Invocation, cmd *cobra.Command, user string) error {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	if user != "" {
		return showSessions(ctx, c, client, user)
	}
	who, err := askWho(ctx, client, &apiv1.WhoRequest{})
	if err != nil {
		return err
	}
	return printSessions(c, who.GetSessions())
}

// showSessions lists the sessions of a user, or of everyone if user is empty.
func showSessions(ctx context.Context, c *cli.Invocation, client *cli.Client, user string) error {
	answer, err := client.System(ctx, "sessions", cli.Texts("user", user))
	if err != nil {
		return err
	}
	rows := cli.TableOf(answer, "sessions")
	var sessions []*apiv1.Session
	for i := range rows.Rows {
		cell := func(name string) string { return rows.Cell(i, name) }
		streams, _ := strconv.ParseInt(cell("streams"), 10, 64)
		sessions = append(sessions, &apiv1.Session{
			Id: cell("id"), User: cell("user"), From: cell("from"), Since: cell("since"), Used: cell("used"), Expires: cell("expires"), Kind: cell("kind"), Streams: streams,
		})
	}
	return printSessions(c, sessions)
}

func printSessions(c *cli.Invocation, sessions []*apiv1.Session) error {
	if !c.JSON {
		return sessionTable(c, sessions).Write(c.Out)
	}
	for _, form := range sessionForms(sessions) {
		if err := c.PrintJSON(form); err != nil {
			return err
		}
	}
	return nil
}

func newSessionEnd(c *cli.Invocation) *cobra.Command {
	var user string
	var all bool
	cmd := &cobra.Command{
		Use:   "end [SESSION]",
		Short: "End one session, or all sessions of a user",
		Long: `End one session by ID, all of your own with --all, or all of another user's with --user.
Ending another user's sessions requires the administer right on the node.`,
		Example: "  banyan sessions end 1f0c23aa9b1d\n  banyan sessions end --all\n  banyan sessions end --user alice",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			byID := len(args) == 1
			byUser := all || user != ""
			if byID == byUser || all && user != "" {
				return cli.Usagef(cmd, "give the ID of a session, or --all, or --user")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			ended, err := endSessions(ctx, client, args, user)
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(struct {
					Ended int64 `json:"ended"`
				}{ended})
			}
			return c.Printf("sessions ended: %d\n", ended)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "end all of your sessions, including this one")
	cmd.Flags().StringVar(&user, "user", "", "end all sessions of this user")
	return cmd
}

// endSessions ends one session, all of a user's, or all of the caller's.
func endSessions(ctx context.Context, client *cli.Client, ids []string, user string) (int64, error) {
	if user != "" {
		answer, err := client.System(ctx, "end_sessions", cli.Texts("user", user))
		if err != nil {
			return 0, err
		}
		return strconv.ParseInt(cli.Result(answer, "ended"), 10, 64)
	}
	if len(ids) == 0 {
		answer, err := cli.Ask(ctx, client, "sessions end", model.Address{}, client.Session.Logout, &apiv1.LogoutRequest{All: true})
		return answer.GetEnded(), err
	}
	who, err := askWho(ctx, client, &apiv1.WhoRequest{})
	if err != nil {
		return 0, err
	}
	for _, s := range who.GetSessions() {
		if s.GetId() == ids[0] {
			answer, err := cli.Ask(ctx, client, "sessions end", model.Address{}, client.Session.Logout, &apiv1.LogoutRequest{Session: ids[0]})
			return answer.GetEnded(), err
		}
	}
	_, err = client.System(ctx, "end_session", cli.Texts("id", ids[0]))
	return 1, err
}
