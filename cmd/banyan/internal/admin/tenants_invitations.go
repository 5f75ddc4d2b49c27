package admin

import (
	"context"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

const kindTenantInvitation = "tenant-invitation"

// invitationsBeside returns the folder of a tenant's reusable invitations, given that of its probes.
func invitationsBeside(probes model.Path) model.Path {
	return model.MustPath(probes.Parent().String() + "/invitations")
}

// inviteMany creates a reusable invitation that is named like a probe. texts has the parameters that all
// invitations have.
func inviteMany(ctx context.Context, c *cli.Invocation, cmd *cobra.Command, client *cli.Client, probe model.Path, texts map[string]string) error {
	path, err := invitationsBeside(probe.Parent()).Child(probe.Base())
	if err != nil {
		return err
	}
	if err := createMissing(ctx, client, path, kindTenantInvitation, cmd.Flag("label").Value.String()); err != nil {
		return err
	}
	texts["uses"] = cmd.Flag("uses").Value.String()
	texts["auto_approve"] = cmd.Flag("auto-approve").Value.String()
	answer, err := client.Call(ctx, model.Address{Path: path, Name: "invite"}, cli.Named{Texts: texts})
	if err != nil {
		return err
	}

	token, expires, state := cli.Result(answer, "token"), cli.Result(answer, "expires"), cli.Result(answer, "state")
	if c.JSON {
		created, _ := strconv.ParseBool(cli.Result(answer, "created"))
		return c.PrintJSON(map[string]any{"token": token, "expires": expires, "state": state, "created": created})
	}
	c.Note("This invitation for up to %s probes is %s, and ends at %s. Approve each with `banyan tenants probes approve`.", texts["uses"], cli.Clean(state), cli.Clean(expires))
	c.NoteAddresses(token)
	return c.Printf("%s\n", cli.Clean(token))
}

func createMissing(ctx context.Context, client *cli.Client, path model.Path, kind, label string) error {
	_, err := client.Describe(ctx, path)
	if model.KindOf(err) == model.KindNotFound {
		_, err = cli.Ask(ctx, client, "create", model.Address{Path: path}, client.Trees.Create, &apiv1.CreateRequest{Path: path.String(), Kind: kind, Label: label})
	}
	return err
}

func newProbeInvitations(c *cli.Invocation) *cobra.Command {
	return onTenant(c, &cobra.Command{
		Use:     "invitations TENANT",
		Short:   "List a tenant's reusable invitations",
		Long:    "List a tenant's reusable invitations, and how many probes have joined with each.",
		Example: "  banyan tenants probes invitations acme",
		Args:    cobra.ExactArgs(1),
	}, func(ctx context.Context, client *cli.Client, tenant model.Path, _ []string) error {
		probes, err := probesOf(ctx, client, tenant)
		if err != nil {
			return err
		}
		err = cli.Listing{Path: invitationsBeside(probes), Kinds: []string{kindTenantInvitation}, Head: "INVITATION", Columns: []cli.Column{
			{Head: "STATE", Name: "validity"}, {Head: "USED", Name: "used"}, {Head: "USES", Name: "uses"}, {Head: "EXPIRES", Name: "expires"},
		}}.Show(ctx, c, client)
		if model.KindOf(err) == model.KindNotFound { // the folder comes with the first one
			c.Note("There are no reusable invitations.")
			return nil
		}
		return err
	})
}

func newProbeRevoke(c *cli.Invocation) *cobra.Command {
	return onProbe(c, &cobra.Command{
		Use:     "revoke TENANT INVITATION",
		Short:   "Revoke a tenant's reusable invitation",
		Long:    "Revoke a reusable invitation. The probes that have joined with it stay.",
		Example: "  banyan tenants probes revoke acme shops",
	}, func(ctx context.Context, client *cli.Client, probe model.Path) error {
		path, err := invitationsBeside(probe.Parent()).Child(probe.Base())
		if err != nil {
			return err
		}
		if _, err := cli.Ask(ctx, client, "remove", model.Address{Path: path}, client.Trees.Remove, &apiv1.RemoveRequest{Path: path.String()}); err != nil {
			return err
		}
		return c.PrintDone("revoked "+path.String(), cli.DoneJSON{Mirrored: true})
	})
}

func newProbeApprove(c *cli.Invocation) *cobra.Command {
	return onProbe(c, &cobra.Command{
		Use:     "approve TENANT NAME",
		Short:   "Approve a probe that joined with a reusable invitation",
		Long:    `Let a probe that joined with a reusable invitation connect, and be sent secrets. To reject one, remove it.`,
		Example: "  banyan tenants probes approve acme shop-12",
	}, func(ctx context.Context, client *cli.Client, probe model.Path) error {
		if _, err := client.Call(ctx, model.Address{Path: probe, Name: "approve"}, cli.Named{}); err != nil {
			return err
		}
		return c.PrintDone("approved "+probe.String(), cli.DoneJSON{Mirrored: true})
	})
}
