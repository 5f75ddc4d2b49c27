package federation

import (
	"maps"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

// reusableFlags are the flags of "banyan invite" for a reusable invitation.
type reusableFlags struct {
	uses, maxWaiting int
	autoApprove      bool
	tags             []string
}

func (m *reusableFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.IntVar(&m.uses, "uses", 0, "make the invitation reusable, by up to `N` probes")
	flags.BoolVar(&m.autoApprove, "auto-approve", false, "with --uses: mount probes at once; they get no secrets until they are approved")
	flags.IntVar(&m.maxWaiting, "max-waiting", 100, "with --uses: how many probes may wait for approval")
	flags.StringArrayVar(&m.tags, "tag", nil, "with --uses: a tag for its sites, as `KEY=VALUE`; may be repeated")
}

// wanted reports whether the command line asks for anything that only a reusable invitation has.
func (m *reusableFlags) wanted(cmd *cobra.Command, mount string) bool {
	for _, name := range []string{"uses", "auto-approve", "max-waiting", "tag"} {
		if cmd.Flags().Changed(name) {
			return true
		}
	}
	return strings.Contains(mount, "{name}")
}

func (m *reusableFlags) check(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("uses") {
		return cli.Usagef(cmd, "--auto-approve, --max-waiting, --tag and {name} are for a reusable invitation: give --uses N")
	}
	for _, other := range []string{"again", "below", "right", "export", "secrets", "related", "dials", "proxy", "proxy-user", "proxy-password-file"} {
		if cmd.Flags().Changed(other) {
			return cli.Usagef(cmd, "--%s cannot be combined with --uses: new probes connect to this node, and choose what they grant", other)
		}
	}
	if cmd.Flag("as").Value.String() != "consumer" || !cmd.Flags().Changed("mount") {
		return cli.Usagef(cmd, "--uses needs --as consumer and a mount like --mount '/sites/{name}': a reusable invitation grants nothing on this node")
	}
	return nil
}

// invite creates a reusable invitation. texts has the parameters that all invitations have.
func (m *reusableFlags) invite(c *cli.Invocation, cmd *cobra.Command, args []string, texts map[string]string) error {
	if err := m.check(cmd); err != nil {
		return err
	}
	maps.Copy(texts, cli.Asked(cmd))
	texts["name"] = args[0]
	texts["uses"] = strconv.Itoa(m.uses)
	texts["max_waiting"] = strconv.Itoa(m.maxWaiting)
	texts["auto_approve"] = strconv.FormatBool(m.autoApprove)
	texts["tags"] = strings.Join(m.tags, "\n")

	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: "invite_many"}, cli.Named{Texts: texts})
	if err != nil {
		return err
	}

	token := cli.Result(answer, "token")
	expires := cli.Result(answer, "expires")
	state := cli.Result(answer, "state")
	created := cli.Result(answer, "created") == "true"
	switch {
	case c.JSON:
		return c.PrintJSON(map[string]any{"token": token, "expires": expires, "state": state, "created": created})
	case state != "open":
		c.Note("This invitation exists already, and admits no more probes: it is %s. For a new one, give another name.", cli.Clean(state))
	case !created:
		c.Note("This invitation exists already, and still ends at %s.", cli.Clean(expires))
	default:
		c.Note("This token admits up to %d probes, until %s. Give it to `banyan bootstrap`, `setup` or `join` on each.", m.uses, cli.Clean(expires))
		c.Note("`banyan probes` lists them for your approval. Until then they %s.", map[bool]string{false: "are not mounted", true: "get no secrets"}[m.autoApprove])
		if !cmd.Flags().Changed("expires") {
			c.Note("Warning: it ends in 15 minutes. For an image, create another with a lifetime such as --expires 2160h.")
		}
		c.NoteAddresses(token)
	}
	return c.Printf("%s\n", cli.Clean(token))
}
