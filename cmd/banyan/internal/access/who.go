package access

import (
	"context"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newWho(c *cli.Invocation) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "who",
		Short: "Show the current user, access rules and sessions",
		Long: `Show the current user, when the login expires, the access rules that apply, and the user's
sessions. The first rule whose pattern matches a path decides. --all lists everyone who is
logged in.`,
		Example: "  banyan who\n  banyan who --all",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			if all {
				return showSessions(ctx, c, client, "")
			}
			who, err := askWho(ctx, client, &apiv1.WhoRequest{})
			if err != nil {
				return err
			}
			return printWho(c, who)
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "list everyone who is logged in")
	return cmd
}

func askWho(ctx context.Context, client *cli.Client, q *apiv1.WhoRequest) (*apiv1.WhoResponse, error) {
	return cli.Ask(ctx, client, "who", model.Address{}, client.Session.Who, q)
}

func printWho(c *cli.Invocation, who *apiv1.WhoResponse) error {
	if c.JSON {
		return c.PrintJSON(struct {
			Name     string        `json:"name"`
			Node     string        `json:"node"`
			Expires  string        `json:"expires,omitempty"`
			Rules    []string      `json:"rules"`
			Token    string        `json:"token,omitempty"`
			Scope    []string      `json:"scope,omitempty"`
			Sessions []sessionJSON `json:"sessions"`
		}{who.GetName(), who.GetNode(), who.GetExpires(), nonNil(who.GetRules()), who.GetToken(), who.GetScope(), sessionForms(who.GetSessions())})
	}
	text := who.GetName() + " at node " + who.GetNode()
	if who.GetExpires() != "" {
		text += ", until " + cli.WholeSeconds(who.GetExpires())
	}
	if who.GetToken() != "" {
		text += ", by the token " + who.GetToken()
	}
	if err := c.Printf("%s\n", cli.Clean(text)); err != nil {
		return err
	}
	t := &cli.Table{}
	t.Add("RULE", "PATTERN", "RIGHT")
	addRules(t, "", who.GetRules())
	addRules(t, "scope ", who.GetScope())
	if err := t.Write(c.Out); err != nil {
		return err
	}
	return sessionTable(c, who.GetSessions()).Write(c.Out)
}

// nonNil turns a nil list into an empty one, so that JSON shows [] instead of null.
func nonNil(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}

func addRules(t *cli.Table, prefix string, rules []string) {
	for i, rule := range rules {
		pattern, right, _ := strings.Cut(rule, " ")
		t.Add(prefix+cli.Number(int64(i+1)), pattern, right)
	}
}

type sessionJSON struct {
	ID      string `json:"id"`
	User    string `json:"user"`
	Kind    string `json:"kind"`
	From    string `json:"from,omitempty"`
	Since   string `json:"since,omitempty"`
	Used    string `json:"used,omitempty"`
	Expires string `json:"expires,omitempty"`
	Streams int64  `json:"streams"`
	Current bool   `json:"current,omitempty"`
}

func sessionForms(sessions []*apiv1.Session) []sessionJSON {
	forms := make([]sessionJSON, 0, len(sessions))
	for _, s := range sessions {
		forms = append(forms, sessionJSON{
			s.GetId(), s.GetUser(), s.GetKind(), s.GetFrom(), s.GetSince(), s.GetUsed(), s.GetExpires(), s.GetStreams(), s.GetCurrent(),
		})
	}
	return forms
}

// sessionTable lists sessions, and marks the current one with a star.
func sessionTable(c *cli.Invocation, sessions []*apiv1.Session) *cli.Table {
	t, now := &cli.Table{}, time.Now()
	t.Add("SESSION", "USER", "KIND", "FROM", "SINCE", "USED", "EXPIRES", "STREAMS")
	for _, s := range sessions {
		id := s.GetId()
		if s.GetCurrent() {
			id += "*"
		}
		t.Add(id, s.GetUser(), s.GetKind(), cli.OrDash(s.GetFrom()), cli.OrDash(cli.Age(s.GetSince(), now)), cli.OrDash(cli.Age(s.GetUsed(), now)), cli.OrDash(timeUntil(s.GetExpires(), now)), cli.Number(s.GetStreams()))
	}
	return t
}

// timeUntil formats the time until a timestamp.
func timeUntil(instant string, now time.Time) string {
	text := cli.Age(instant, now)
	if rest, is := strings.CutPrefix(text, "-"); is {
		return "in " + rest
	}
	return text
}
