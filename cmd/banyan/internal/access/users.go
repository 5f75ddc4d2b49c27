package access

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"banyan/access"
	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

var usersPath = model.MustPath("/users")

func newUsers(c *cli.Invocation) *cobra.Command {
	list := cli.Listing{Path: usersPath, Kinds: []string{server.KindUser, server.KindForeign}, Head: "USER", Columns: []cli.Column{
		{Head: "PERSON", Name: "person"}, {Head: "ENABLED", Name: "enabled"}, {Head: "ROLES", Name: "roles"}, {Head: "RULES", Name: "rules", Text: rulesText},
	}}
	cmd := list.Command(c, "users", "List and manage users",
		`List a node's users and their access rules. PERSON is set on entries that restrict a user of
another node. The first rule whose pattern matches a path decides; if none matches, access
is denied.`,
		"  banyan users\n  banyan users add alice --right operate --pattern '/sites/**'")
	cmd.AddCommand(newUserAdd(c), newUserRules(c), newUserPassword(c), newUserLocks(c), newUserUnlock(c), newUsersHeld(c), newUsersRelease(c))
	cmd.AddCommand(newLeavers(c), newReview(c), newHandOver(c), newStop(c))
	return cmd
}

// rulesText shows a table of rules as PATTERN=RIGHT.
func rulesText(r cli.Reading, _ time.Time) string {
	var table struct {
		Columns []struct{ Name string }
		Rows    [][]any
	}
	if json.Unmarshal(cli.ValueJSON(r.GetType(), r.GetValue()), &table) != nil {
		return r.Text()
	}
	var rules []string
	for _, row := range table.Rows {
		cells := map[string]any{}
		for i, column := range table.Columns[:min(len(row), len(table.Columns))] {
			cells[column.Name] = row[i]
		}
		text := fmt.Sprintf("%v=%v", cells["pattern"], cells["right"])
		if related, _ := cells["related"].(bool); related {
			text += access.RelatedSuffix
		}
		rules = append(rules, text)
	}
	return strings.Join(rules, " ")
}

func newUserAdd(c *cli.Invocation) *cobra.Command {
	var right, label string
	var patterns, rules, roles []string
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Add a user and print the generated password",
		Long: `Add a user. The generated password is printed once, on standard output. --right and
--pattern create one access rule per pattern; --rule gives rules individually, in the order
they are evaluated. A right that ends in +related also covers the alerts, checks and
maintenance windows of what the pattern matches.`,
		Example: `  banyan users add alice --right operate+related --pattern '/sites/**'
  banyan users add bob --rule '/sites/berlin/**=configure' --rule '/**=view' --role auditors`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := usersPath.Child(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			for _, pattern := range patterns {
				rules = append(rules, pattern+"="+right)
			}
			if len(rules) == 0 && len(roles) == 0 {
				return cli.Usagef(cmd, "a user without rules may do nothing: give --right with --pattern, --rule, or --role")
			}
			parsed, err := cli.ParseRules(rules)
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			value, err := cli.ParseJSON(string(server.RulesValue(parsed).JSON()))
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			password := server.DrawPassword()
			maybeStored, err := cli.AskWithSecret(ctx, client, "create", model.Address{Path: path}, client.Trees.Create, &apiv1.CreateRequest{
				Path: path.String(), Kind: server.KindUser, Label: label,
				Texts:    cli.Texts("roles", strings.Join(roles, ",")),
				Settings: map[string]*structpb.Value{"rules": value, "password": structpb.NewStringValue(password)},
			})
			if !maybeStored {
				return err
			}
			return c.PrintPassword(args[0], password, err)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&right, "right", "view", "right to grant on --pattern: "+strings.Join(cli.RightNames, ", "))
	flags.StringArrayVar(&patterns, "pattern", nil, "path pattern: * matches one segment, ** any number; may be repeated")
	flags.StringArrayVar(&rules, "rule", nil, "PATTERN=RIGHT or 'PATTERN RIGHT'; may be repeated, the first match decides")
	flags.StringSliceVar(&roles, "role", nil, "role of the user; may be repeated")
	flags.StringVar(&label, "label", "", "display name (any Unicode text)")
	cli.CompleteWords(cmd, "right", cli.RightNames...)
	return cmd
}

func newUserRules(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "rules NAME RULE...",
		Short: "Replace a user's access rules",
		Long: `Replace a user's access rules, with immediate effect. RULE is PATTERN=RIGHT or 'PATTERN
RIGHT'. The first rule whose pattern matches a path decides, so put exceptions before
general rules. A RIGHT like operate+related also covers the alerts, checks and maintenance
windows of what the pattern matches.`,
		Example:           "  banyan users rules alice '/sites/berlin/devices/plc-7=operate' '/sites/**=view'",
		Args:              cobra.MinimumNArgs(2),
		ValidArgsFunction: c.CompleteChild(usersPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := usersPath.Child(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			parsed, err := cli.ParseRules(args[1:])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			value, err := cli.ParseJSON(string(server.RulesValue(parsed).JSON()))
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			address := model.Address{Path: path, Name: "rules"}
			done, err := cli.Ask(ctx, client, "set", address, client.Trees.Set, &apiv1.SetRequest{Address: address.String(), Value: value})
			if err != nil {
				return err
			}
			return c.PrintDone("set "+address.String(), cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
}

func newUserPassword(c *cli.Invocation) *cobra.Command {
	var dir string
	var reset server.Reset
	cmd := &cobra.Command{
		Use:   "password NAME [--dir DIR]",
		Short: "Generate a new password for a user and print it",
		Long: `Generate a new password for a user and print it once, on standard output. The user's
sessions end; their API tokens stay valid.

If nobody can sign in, stop the node and give --dir, as the directory's owner or as root. This
also turns off the user's TOTP, and is audited. It takes effect when the node starts. In a
cluster, stop and use any one member: if the others have a leader, it takes effect at once.`,
		Example:           "  banyan users password alice\n  banyan users password admin --dir /var/lib/banyan",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteChild(usersPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := usersPath.Child(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			switch reset.User = args[0]; {
			case dir != "":
				return resetPassword(cmd.Context(), c, dir, reset)
			case cmd.Flags().Changed("dir"), reset.Admin, reset.KeepTOTP:
				return cli.Usagef(cmd, "give --dir DIR, the data directory of a stopped node")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			password := server.DrawPassword()
			address := model.Address{Path: path, Name: "password"}
			maybeStored, err := cli.AskWithSecret(ctx, client, "set", address, client.Trees.Set, &apiv1.SetRequest{Address: address.String(), Value: structpb.NewStringValue(password)})
			if !maybeStored {
				return err
			}
			if stored, is := client.Target.Logins.(*cli.NetworkLogins); is && err == nil {
				if err := stored.Replace(args[0], password); err != nil {
					c.Note("The network in %s still stores the old password: %v", cli.Clean(c.Net), err)
				}
			}
			return c.PrintPassword(args[0], password, err)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "data directory of a stopped node or member; needs no login")
	flags.BoolVar(&reset.KeepTOTP, "keep-totp", false, "with --dir: leave the user's TOTP on")
	flags.BoolVar(&reset.Admin, "admin", false, "with --dir: add or enable the user, and replace their rules with /**=administer")
	return cmd
}

func newUserLocks(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "locks",
		Short: "List locked-out user names and addresses",
		Long: `List the user names and addresses that are locked out after too many failed logins: 5 per
name or 50 per address within 15 minutes. API tokens and open sessions are not affected.`,
		Example: "  banyan users locks",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			answer, err := client.System(ctx, "locks", nil)
			if err != nil {
				return err
			}
			rows := cli.TableOf(answer, "locks")
			if c.JSON {
				return c.PrintRows(&rows)
			}
			t, now := &cli.Table{}, time.Now()
			t.Add("LOCKED", "KIND", "TRIES", "OPENS")
			for i := range rows.Rows {
				t.Add(cli.OrDash(rows.Cell(i, "what")), rows.Cell(i, "kind"), rows.Cell(i, "tries"), timeUntil(rows.Cell(i, "until"), now))
			}
			return t.Write(c.Out)
		}),
	}
}

func newUserUnlock(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:     "unlock NAME",
		Short:   "Clear the lockout of a user name or address",
		Long:    `Clear the lockout of a user name or address that "banyan users locks" lists.`,
		Example: "  banyan users unlock alice",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			answer, err := client.System(ctx, "unlock", cli.Texts("what", args[0]))
			if err != nil {
				return err
			}
			locked := cli.Result(answer, "locked") == "true"
			if c.JSON {
				return c.PrintJSON(struct {
					Locked bool `json:"locked"`
				}{locked})
			}
			if !locked {
				return c.Printf("%s was not locked\n", cli.Clean(args[0]))
			}
			return c.Printf("unlocked %s\n", cli.Clean(args[0]))
		}),
	}
}
