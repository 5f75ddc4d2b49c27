package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

var usersPath = model.MustPath("/users")

func newUsers(c *cli) *cobra.Command {
	list := listing{usersPath, []string{server.KindUser, server.KindForeign}, "USER", []column{
		{head: "PERSON", name: "person"}, {head: "ENABLED", name: "enabled"}, {head: "ROLES", name: "roles"}, {head: "RULES", name: "rules", text: rulesText},
	}}
	cmd := list.command(c, "users", "List and manage users",
		`List a node's users and their access rules. PERSON is set on entries that restrict a user of
another node. The first rule whose pattern matches a path decides; if none matches, access
is denied.`,
		"  banyan users\n  banyan users add alice --right operate --pattern '/sites/**'")
	cmd.AddCommand(newUserAdd(c), newUserRules(c), newUserPassword(c), newUserLocks(c), newUserUnlock(c))
	return cmd
}

// rulesText shows a table of rules as PATTERN=RIGHT.
func rulesText(r reading, _ time.Time) string {
	var table struct {
		Columns []struct{ Name string }
		Rows    [][]any
	}
	if json.Unmarshal(valueJSON(r.GetType(), r.GetValue()), &table) != nil {
		return r.text()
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

func newUserAdd(c *cli) *cobra.Command {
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
				return usagef(cmd, "%v", err)
			}
			for _, pattern := range patterns {
				rules = append(rules, pattern+"="+right)
			}
			if len(rules) == 0 && len(roles) == 0 {
				return usagef(cmd, "a user without rules may do nothing: give --right with --pattern, --rule, or --role")
			}
			parsed, err := parseRules(rules)
			if err != nil {
				return usagef(cmd, "%v", err)
			}
			value, err := parseJSON(string(server.RulesValue(parsed).JSON()))
			if err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			password := server.DrawPassword()
			taken, err := give(ctx, at, "create", model.Address{Path: path}, at.trees.Create, &apiv1.CreateRequest{
				Path: path.String(), Kind: server.KindUser, Label: label,
				Texts:    texts("roles", strings.Join(roles, ",")),
				Settings: map[string]*structpb.Value{"rules": value, "password": structpb.NewStringValue(password)},
			})
			if !taken {
				return err
			}
			return c.printPassword(args[0], password, err)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&right, "right", "view", "right to grant on --pattern: "+strings.Join(rightNames, ", "))
	flags.StringArrayVar(&patterns, "pattern", nil, "path pattern: * matches one segment, ** any number; may be repeated")
	flags.StringArrayVar(&rules, "rule", nil, "PATTERN=RIGHT or 'PATTERN RIGHT'; may be repeated, the first match decides")
	flags.StringSliceVar(&roles, "role", nil, "role of the user; may be repeated")
	flags.StringVar(&label, "label", "", "display name (any Unicode text)")
	completeWords(cmd, "right", rightNames...)
	return cmd
}

func newUserRules(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "rules NAME RULE...",
		Short: "Replace a user's access rules",
		Long: `Replace a user's access rules, with immediate effect. RULE is PATTERN=RIGHT or 'PATTERN
RIGHT'. The first rule whose pattern matches a path decides, so put exceptions before
general rules. A RIGHT like operate+related also covers the alerts, checks and maintenance
windows of what the pattern matches.`,
		Example:           "  banyan users rules alice '/sites/berlin/devices/plc-7=operate' '/sites/**=view'",
		Args:              cobra.MinimumNArgs(2),
		ValidArgsFunction: c.completeChild(usersPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := usersPath.Child(args[0])
			if err != nil {
				return usagef(cmd, "%v", err)
			}
			parsed, err := parseRules(args[1:])
			if err != nil {
				return usagef(cmd, "%v", err)
			}
			value, err := parseJSON(string(server.RulesValue(parsed).JSON()))
			if err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			address := model.Address{Path: path, Name: "rules"}
			done, err := ask(ctx, at, "set", address, at.trees.Set, &apiv1.SetRequest{Address: address.String(), Value: value})
			if err != nil {
				return err
			}
			return c.printDone("set "+address.String(), doneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
}

// parseRules reads PATTERN=RIGHT or PATTERN RIGHT; paths contain no spaces.
func parseRules(texts []string) ([]access.Rule, error) {
	var rules []access.Rule
	for _, text := range texts {
		text, related := strings.CutSuffix(strings.TrimSpace(text), access.RelatedSuffix)
		at := strings.LastIndexAny(text, "= ")
		if at < 0 {
			return nil, fmt.Errorf("%q is not a rule: write PATTERN=RIGHT, like /devices/**=view", text)
		}
		pattern, err := model.ParsePattern(strings.TrimSpace(text[:at]))
		if err != nil {
			return nil, err
		}
		right, err := model.ParseRight(text[at+1:])
		if err != nil {
			return nil, err
		}
		rules = append(rules, access.Rule{Pattern: pattern, Right: right, Related: related})
	}
	return rules, nil
}

// printPassword prints a password alone on standard output, so that it can be piped. lost is the
// error if it is unknown whether the node stored it, and is returned.
func (c *cli) printPassword(user, password string, lost error) error {
	if lost != nil {
		c.note("The node's response was lost, so user %s may or may not have this password. Try it; if it fails, repeat the command.", clean(user))
	}
	if c.json {
		return cmp.Or(lost, c.printJSON(struct {
			User     string `json:"user"`
			Password string `json:"password"`
		}{user, password}))
	}
	c.note("The password of user %s is shown only once:", clean(user))
	return cmp.Or(lost, c.printf("%s\n", password))
}

func newUserPassword(c *cli) *cobra.Command {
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
		ValidArgsFunction: c.completeChild(usersPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := usersPath.Child(args[0])
			if err != nil {
				return usagef(cmd, "%v", err)
			}
			switch reset.User = args[0]; {
			case dir != "":
				return c.resetPassword(cmd.Context(), dir, reset)
			case cmd.Flags().Changed("dir"), reset.Admin, reset.KeepTOTP:
				return usagef(cmd, "give --dir DIR, the data directory of a stopped node")
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			password, address := server.DrawPassword(), model.Address{Path: path, Name: "password"}
			taken, err := give(ctx, at, "set", address, at.trees.Set, &apiv1.SetRequest{Address: address.String(), Value: structpb.NewStringValue(password)})
			if !taken {
				return err
			}
			if kept, is := at.target.logins.(*networkLogins); is && err == nil {
				if err := kept.replace(args[0], password); err != nil {
					c.note("The network in %s still stores the old password: %v", clean(c.net), err)
				}
			}
			return c.printPassword(args[0], password, err)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "data directory of a stopped node or member; needs no login")
	flags.BoolVar(&reset.KeepTOTP, "keep-totp", false, "with --dir: leave the user's TOTP on")
	flags.BoolVar(&reset.Admin, "admin", false, "with --dir: add or enable the user, and replace their rules with /**=administer")
	return cmd
}

func newUserLocks(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "locks",
		Short: "List locked-out user names and addresses",
		Long: `List the user names and addresses that are locked out after too many failed logins: 5 per
name or 50 per address within 15 minutes. API tokens and open sessions are not affected.`,
		Example: "  banyan users locks",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.system(ctx, "locks", nil)
			if err != nil {
				return err
			}
			rows := tableOf(answer, "locks")
			if c.json {
				return c.printRows(&rows)
			}
			t, now := &table{}, time.Now()
			t.add("LOCKED", "KIND", "TRIES", "OPENS")
			for i := range rows.rows {
				t.add(orDash(rows.cell(i, "what")), rows.cell(i, "kind"), rows.cell(i, "tries"), ahead(rows.cell(i, "until"), now))
			}
			return t.write(c.out)
		},
	}
}

func newUserUnlock(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:     "unlock NAME",
		Short:   "Clear the lockout of a user name or address",
		Long:    `Clear the lockout of a user name or address that "banyan users locks" lists.`,
		Example: "  banyan users unlock alice",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.system(ctx, "unlock", texts("what", args[0]))
			if err != nil {
				return err
			}
			locked := result(answer, "locked") == "true"
			if c.json {
				return c.printJSON(struct {
					Locked bool `json:"locked"`
				}{locked})
			}
			if !locked {
				return c.printf("%s was not locked\n", clean(args[0]))
			}
			return c.printf("unlocked %s\n", clean(args[0]))
		},
	}
}
