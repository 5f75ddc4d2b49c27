package alerting

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// askAccount sends a request about a user's account, and decodes the answer. It returns the node's URL.
func askAccount(ctx context.Context, c *cli.Invocation, method, route string, body []byte, into any) (string, error) {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return "", err
	}
	defer stop()

	ctx, cancel := client.Bound(ctx)
	defer cancel()
	content, _, err := client.Exchange(ctx, "oncall", method, route, body)
	if err != nil {
		return "", err
	}
	return strings.TrimSuffix(client.Target.URL, "/"), json.Unmarshal(content, into)
}

func newOnCallFeed(c *cli.Invocation) *cobra.Command {
	var revoke bool
	var owner, only string
	cmd := &cobra.Command{
		Use: "feed ROTA", Short: "Print a link to a rota for a calendar program",
		Long: `Print a new link to a rota's iCalendar feed, once. It shows the rota's shifts to anyone who has it,
and grants nothing else. Your previous link to that rota stops working.`,
		Example: "  banyan oncall feed ops\n  banyan oncall feed ops --only alice\n  banyan oncall feed ops --revoke",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: c.CompleteChild(rotasPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := rotaPath(cmd, args[0])
			if err != nil {
				return err
			}
			route := "/v1/rota-feed?" + url.Values{"path": {path.String()}, "user": {owner}}.Encode()
			if !revoke {
				return printFeedLink(cmd.Context(), c, route, only)
			}

			if _, err := askAccount(cmd.Context(), c, http.MethodDelete, route, nil, &struct{}{}); err != nil {
				return err
			}
			return c.PrintDone("revoked the calendar link for "+path.String(), cli.DoneJSON{Mirrored: true})
		},
	}
	cmd.Flags().BoolVar(&revoke, "revoke", false, "revoke the link instead")
	cmd.Flags().StringVar(&only, "only", "", "show only the shifts of this `USER`")
	cmd.Flags().StringVar(&owner, "of", "", "the `USER` whose link it is, for administrators (default you)")
	cmd.MarkFlagsMutuallyExclusive("revoke", "only")
	return cmd
}

func printFeedLink(ctx context.Context, c *cli.Invocation, route, only string) error {
	var issued struct{ Link string }
	node, err := askAccount(ctx, c, http.MethodPost, route, nil, &issued)
	if err != nil {
		return err
	}

	link := node + issued.Link
	if only != "" {
		link += "&only=" + url.QueryEscape(only)
	}
	if c.JSON {
		return c.PrintJSON(map[string]string{"link": link})
	}
	c.Note("Subscribe to this link in your calendar program. It is shown only once:")
	return c.Printf("%s\n", cli.Clean(link))
}

// contactAnswer is how a user can be reached.
type contactAnswer struct {
	User     string            `json:"user"`
	Settings map[string]string `json:"settings"`
	Served   []string          `json:"served"` // the addresses for which there is a personal channel
	Problem  string            `json:"problem"`
}

func newOnCallContact(c *cli.Invocation) *cobra.Command {
	var user string
	cmd := &cobra.Command{
		Use: "contact [NAME=VALUE...]", Short: "Show or change your addresses and quiet hours",
		Long: `Show or change how you are notified. The names are email, phone, xmpp, telegram, ntfy, quiet_hours
and timezone. An empty value removes one. You need no rights for your own.`,
		Example: `  banyan oncall contact
  banyan oncall contact phone=+15555550100 quiet_hours=22:00-07:00 timezone=Europe/Berlin
  banyan oncall contact --of bob email=bob@example.com`,
		Args: cobra.ArbitraryArgs, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			given := map[string]string{}
			for _, arg := range args {
				name, value, isPair := strings.Cut(arg, "=")
				if _, twice := given[name]; twice || !isPair {
					return cli.Usagef(cmd, "expected NAME=VALUE, each name once, not %q", arg)
				}
				given[name] = value
			}

			method, body := http.MethodGet, []byte(nil)
			if len(given) > 0 {
				method = http.MethodPost
				body, _ = json.Marshal(given) // cannot fail for texts
			}
			var answer contactAnswer
			if _, err := askAccount(cmd.Context(), c, method, "/v1/contact?user="+url.QueryEscape(user), body, &answer); err != nil {
				return err
			}
			return printContact(c, answer)
		},
	}
	cmd.Flags().StringVar(&user, "of", "", "another `USER`, for administrators (default you)")
	return cmd
}

func printContact(c *cli.Invocation, answer contactAnswer) error {
	if answer.Problem != "" {
		c.Note("warning: %s", cli.Clean(answer.Problem))
	}

	t := &cli.Table{}
	for _, name := range []string{"email", "phone", "xmpp", "telegram", "ntfy"} {
		address := answer.Settings[name]
		if address != "" && !slices.Contains(answer.Served, name) {
			address += " (unused: no personal channel)"
		}
		t.Add(name, cli.OrDash(address))
	}
	for _, name := range []string{"quiet_hours", "timezone"} {
		t.Add(name, cli.OrDash(answer.Settings[name]))
	}
	return printTableOrLines(c, t, []contactAnswer{answer})
}
