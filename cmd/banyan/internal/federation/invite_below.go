package federation

import (
	"context"

	"banyan/access"
	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// inviteBelow has a mounted node invite a probe. mount is a path of this node, like every path that
// its users type.
func inviteBelow(c *cli.Invocation, cmd *cobra.Command, below, mount string, given cli.Named) error {
	for _, other := range []string{"right", "export", "secrets", "related", "dials", "proxy", "proxy-user", "proxy-password-file"} {
		if cmd.Flags().Changed(other) {
			return cli.Usagef(cmd, "--%s cannot be combined with --below: the probe connects out, and chooses what it grants", other)
		}
	}
	root, err := model.ParsePath(below)
	if err != nil {
		return cli.Usagef(cmd, "--below: %v", err)
	}
	point, err := model.ParsePath(mount)
	own, inside := root.Below(point)
	if err != nil || !inside || own.IsRoot() {
		return cli.Usagef(cmd, "--mount is a path below that of --below, such as %s/sites/%s", root, cli.Clean(given.Texts["name"]))
	}

	given.Texts["mount"] = own.String()
	answer, err := callLinksOf(cmd.Context(), c, root, access.FunctionInviteProbe, given)
	if err != nil {
		return err
	}
	purpose := "This token joins a probe to " + root.String() + " at " + cli.Clean(cli.Result(answer, "addresses"))
	return c.PrintInvitation(answer, purpose, "On the probe, run:\n  sudo banyan setup - --right configure --secrets")
}

// revokeBelow adds --below to the command that revokes an invitation.
func revokeBelow(c *cli.Invocation, cmd *cobra.Command) *cobra.Command {
	below := cmd.Flags().String("below", "", "`PATH` of the mounted node that made the invitation, as for \"banyan invite\"")
	revokeHere := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("below") {
			return revokeHere(cmd, args)
		}
		root, err := model.ParsePath(*below)
		if err != nil {
			return cli.Usagef(cmd, "--below: %v", err)
		}
		answer, err := callLinksOf(cmd.Context(), c, root, access.FunctionWithdrawProbe, cli.Named{Texts: cli.Texts("name", args[0])})
		if err != nil {
			return err
		}
		return c.PrintDone("revoked "+cli.Clean(args[0]), cli.DoneJSON{Mirrored: true, Via: answer.GetVia()})
	}
	return cmd
}

// callLinksOf calls a function of /links at the node that is mounted at root.
func callLinksOf(ctx context.Context, c *cli.Invocation, root model.Path, function string, given cli.Named) (*apiv1.CallResponse, error) {
	path, err := root.Join(cli.LinksPath)
	if err != nil {
		return nil, err
	}
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()

	answer, err := client.Call(ctx, model.Address{Path: path, Name: function}, given)
	switch kind := model.KindOf(err); {
	case err == nil:
	case kind == model.KindNotFound:
		c.Note("--below takes the mount point of a node that exports /links; `banyan fleet` lists the nodes.")
	case kind == model.KindExists:
		c.Note("To revoke an unused invitation from here, add --below %s.", root)
	}
	return answer, err
}
