package access

import (
	"context"
	"fmt"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

func newTokens(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tokens",
		Short: "List and create API tokens",
		Long: `List the API tokens with which programs act as a user. "banyan remove PATH" revokes one. A
token's secret is shown only when it is created.`,
		Example: "  banyan tokens\n  banyan tokens add backup --of alice --expires 720h\n  banyan remove /users/alice/tokens/4f1c2a9e0b7d",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			return showTokens(ctx, c, client)
		}),
	}
	cmd.AddCommand(newTokenAdd(c))
	return cmd
}

func showTokens(ctx context.Context, c *cli.Invocation, client *cli.Client) error {
	users, _, err := client.List(ctx, usersPath, "", cli.MaxListed)
	if err != nil {
		return err
	}
	t, now := &cli.Table{}, time.Now()
	t.Add("TOKEN", "USER", "EXPIRES", "USED", "FROM", "SCOPE", "LABEL")
	for _, user := range users {
		path, err := model.ParsePath(user.GetPath() + "/tokens")
		if err != nil || !user.GetParent() {
			continue
		}
		list := cli.Listing{Path: path, Kinds: []string{server.KindToken}}
		infos, err := list.Read(ctx, client)
		if err != nil && model.KindOf(err) != model.KindNotFound {
			return err
		}
		for _, info := range infos {
			if c.JSON {
				if err := c.PrintJSON(list.Form(info)); err != nil {
					return err
				}
				continue
			}
			expires := "-"
			if r, found := cli.ReadingOf(info, "expires"); found {
				expires = cli.Until(r, now)
			}
			if tokenCell(info, "paused", nil, now) != "-" {
				expires += " (paused or held)"
			}
			t.Add(info.GetPath(), path.Parent().Base(), expires, tokenCell(info, "used", cli.Since, now), tokenCell(info, "used_from", nil, now), tokenScope(info, now), info.GetLabel())
		}
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}

// tokenCell formats a variable of a token, or returns a dash if it has no value.
func tokenCell(info *apiv1.ContextInfo, name string, text func(cli.Reading, time.Time) string, now time.Time) string {
	r, found := cli.ReadingOf(info, name)
	if !found || r.GetValue() == nil || cli.ValueText(r.GetType(), r.GetValue()) == "-" {
		return "-"
	}
	if text == nil {
		return cli.OrDash(r.Short(60))
	}
	return cli.OrDash(text(r, now))
}

// tokenScope formats the rules that restrict a token.
func tokenScope(info *apiv1.ContextInfo, now time.Time) string {
	if scoped, found := cli.ReadingOf(info, "scoped"); !found || cli.ValueText(scoped.GetType(), scoped.GetValue()) != "true" {
		return "all"
	}
	if r, found := cli.ReadingOf(info, "scope"); found {
		if text := rulesText(r, now); text != "" {
			return text
		}
	}
	return "nothing"
}

func newTokenAdd(c *cli.Invocation) *cobra.Command {
	var user, expires, broker string
	var scope, from []string
	var tunnels bool
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Create an API token and print it",
		Long: `Create an API token for the header "Authorization: Bearer TOKEN". It is printed once, on
standard output. --scope restricts the token with rules like a user's; an operation must be
allowed by both the scope and the user's rights.

With --broker, it adds a device login instead: MQTT devices sign in at that broker with the user
name NAME and the password that they already have. The password is asked for, or read from
standard input. A login lasts ten years, and has operate below the broker, unless you say otherwise.`,
		Example: "  banyan tokens add backup --expires 30d\n  banyan tokens add dashboard --of alice --scope '/devices/** view' --from 10.1.0.0/16 > token.txt\n" +
			"  banyan tokens add DVES_USER --broker /devices/broker < password.txt",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			given, err := tokenArguments(args[0], expires, scope, from)
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if tunnels {
				given.Texts["allow_tunnels"] = "true"
			}
			function := "create_token"
			if cmd.Flags().Changed("broker") {
				function, given.Texts["broker"] = "create_login", broker
				if given.Texts["password"], err = c.AskSecret(args[0], false); err != nil {
					return err
				}
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			if user == "" {
				who, err := cli.Ask(ctx, client, "tokens add", model.Address{}, client.Session.Who, &apiv1.WhoRequest{})
				if err != nil {
					return err
				}
				user = who.GetName()
			}
			path, err := usersPath.Child(user)
			if err != nil {
				return cli.Usagef(cmd, "--of: %v", err)
			}
			answer, err := client.Call(ctx, model.Address{Path: path, Name: function}, given)
			if err != nil {
				return err
			}
			return printToken(c, user, answer)
		},
	}
	cmd.Flags().StringVar(&broker, "broker", "", "add a login for MQTT devices at this broker, with their own password")
	cmd.Flags().BoolVar(&tunnels, "tunnels", false, "let the token open tunnels, while its user may")
	cmd.Flags().StringVar(&user, "of", "", "user the token acts as (default you)")
	cmd.Flags().StringVar(&expires, "expires", "", "lifetime, such as 12h or 30d (default 90d)")
	cmd.Flags().StringArrayVar(&scope, "scope", nil, "restricting rule, as 'PATTERN RIGHT' or PATTERN=RIGHT; may be repeated, the first match decides")
	cmd.Flags().StringSliceVar(&from, "from", nil, "allow use only from this network or address; may be repeated")
	return cmd
}

// tokenArguments returns the arguments for create_token.
func tokenArguments(name, expires string, scope, from []string) (cli.Named, error) {
	given := cli.Named{Texts: cli.Texts("name", name, "from", strings.Join(from, ",")), Values: map[string]*structpb.Value{}}
	if expires != "" {
		lifetime, err := cli.ParseDays(expires)
		if err != nil {
			return given, fmt.Errorf("--expires: %q is not a duration: write one like 12h or 30d", expires)
		}
		given.Texts["lifetime"] = lifetime.String()
	}
	if len(scope) == 0 {
		return given, nil
	}
	parsed, err := cli.ParseRules(scope)
	if err != nil {
		return given, err
	}
	given.Values["scope"], err = cli.ParseJSON(string(server.RulesValue(parsed).JSON()))
	return given, err
}

// printToken prints a new token, or a device login, which has no secret to show.
func printToken(c *cli.Invocation, user string, answer *apiv1.CallResponse) error {
	token := cli.Result(answer, "token")
	ends := cli.Result(answer, "expires")
	where := cli.Result(answer, "path")
	if c.JSON {
		return c.PrintJSON(struct {
			Token   string `json:"token,omitempty"`
			Expires string `json:"expires"`
			Path    string `json:"path"`
		}{token, ends, where})
	}
	if token == "" {
		return c.Printf("The login is valid until %s; `banyan remove %s` revokes it.\n", cli.Clean(cli.WholeSeconds(ends)), cli.Clean(where))
	}
	c.Note("This token acts as %s until %s; `banyan remove %s` revokes it. It is shown only once:", cli.Clean(user), cli.Clean(cli.WholeSeconds(ends)), cli.Clean(where))
	return c.Printf("%s\n", cli.Clean(token))
}
