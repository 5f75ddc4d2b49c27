package admin

import (
	"archive/zip"
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

type tenantRemovalJSON struct {
	cli.DoneJSON
	DryRun bool                `json:"dry_run,omitempty"`
	Items  []map[string]string `json:"items"`
}

func newTenantRemove(c *cli.Invocation) *cobra.Command {
	var yes, dryRun bool
	cmd := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a tenant with everything it has",
		Long: `Remove a tenant with its users, probes, devices, alerts, history and events, including the copies
at this node and above it, and list what remains until when. Nothing is deleted on its probes. Its
worker must be reachable. On a terminal, it asks first. This cannot be undone.`,
		Example: "  banyan tenants remove acme --dry-run\n  banyan tenants remove acme",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only list what would go and what would stay")

	remove := func(ctx context.Context, tenant model.Path, dryRun bool) error {
		ctx, client, stop, err := c.Connect(ctx) // each call has its own timeout, because the user may take a while
		if err != nil {
			return err
		}
		defer stop()
		given := cli.Texts("name", tenant.Base())
		if dryRun {
			given["dry_run"] = strconv.FormatBool(dryRun)
		}
		answer, err := client.Call(ctx, model.Address{Path: tenant, Name: "delete"}, cli.Named{Texts: given})
		if err != nil {
			return err
		}
		return printTenantRemoval(c, tenant, cli.TableOf(answer, "items"), dryRun)
	}
	cmd.ValidArgsFunction = c.CompleteChild(tenantsPath)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		tenant, err := tenantsPath.Child(args[0])
		if err != nil {
			return cli.Usagef(cmd, "%v", err)
		}
		if terminal := c.Typist(); terminal != nil && !yes && !dryRun {
			if err := remove(cmd.Context(), tenant, true); err != nil {
				return err
			}
			c.Note("This cannot be undone. To remove the tenant, type its name:")
			if typed, _ := bufio.NewReader(terminal).ReadString('\n'); strings.TrimSpace(typed) != args[0] {
				return &model.Error{Kind: model.KindCanceled, Op: "remove", Path: tenant, Detail: "nothing was removed"}
			}
		}
		return remove(cmd.Context(), tenant, dryRun)
	}
	return cmd
}

func printTenantRemoval(c *cli.Invocation, tenant model.Path, items cli.ResultTable, dryRun bool) error {
	if c.JSON {
		done := tenantRemovalJSON{DoneJSON: cli.DoneJSON{Mirrored: true}, DryRun: dryRun}
		for i := range items.Rows {
			done.Items = append(done.Items, cli.Texts("outcome", items.Cell(i, "outcome"), "what", items.Cell(i, "what"), "detail", items.Cell(i, "detail")))
		}
		return c.PrintJSON(done)
	}
	verb := "removed"
	if dryRun {
		verb = "would remove"
	}
	if err := c.Printf("%s %s\n", verb, tenant); err != nil {
		return err
	}
	return items.Print("outcome", "what", "detail").Write(c.Out)
}

func newTenantExport(c *cli.Invocation) *cobra.Command {
	var out string
	cmd := onTenant(c, &cobra.Command{
		Use:   "export NAME",
		Short: "Save a tenant's data in open formats",
		Long: `Save a ZIP archive with a tenant's settings, users, history, events, alerts, incidents and usage,
including those of its probes. It has no secrets. Its README.txt says what is missing and why. The
tenant's own administrators can run this too.`,
		Example: "  banyan tenants export acme --out acme.zip",
		Args:    cobra.ExactArgs(1),
	}, func(ctx context.Context, client *cli.Client, _ model.Path, args []string) error {
		isWhole := func(file *os.File, size int64, _ []byte, _ *http.Response) error {
			if _, err := zip.NewReader(file, size); err != nil {
				return io.ErrUnexpectedEOF
			}
			return nil
		}
		if err := client.DownloadVerified(ctx, "export", "/v1/tenant-export?tenant="+args[0], out, func(_, _ int64) {}, isWhole); err != nil {
			return err
		}
		return c.PrintDone("saved "+cli.Clean(out)+"; its README.txt says what is missing", cli.DoneJSON{Mirrored: true})
	})
	cmd.PreRun = func(cmd *cobra.Command, _ []string) { removeDefaultTimeout(c, cmd) }
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write")
	_ = cmd.MarkFlagRequired("out") // it exists
	return cmd
}

func newTenantAdopt(c *cli.Invocation) *cobra.Command {
	var worker string
	cmd := onTenant(c, &cobra.Command{
		Use:   "adopt NAME",
		Short: "Take over a tenant that a worker already runs",
		Long: `Take over a tenant that this node does not know, or expects on another worker, as after a restore
from an older backup. It keeps the quotas and the allow-list that it has at the worker, and nothing
there changes. "banyan doctor" lists such tenants.`,
		Example: "  banyan tenants adopt acme --worker w2",
		Args:    cobra.ExactArgs(1),
	}, func(ctx context.Context, client *cli.Client, tenant model.Path, args []string) error {
		home, err := model.ParsePath("/workers/" + worker + tenant.String())
		if err != nil {
			return err
		}
		placed, err := client.Describe(ctx, home)
		if err != nil {
			return err
		}

		given := cli.Texts("worker", worker)
		_, err = client.Call(ctx, model.Address{Path: tenant, Name: "adopt"}, cli.Named{Texts: given})
		if model.KindOf(err) == model.KindNotFound {
			request := &apiv1.CreateRequest{Path: tenant.String(), Kind: "tenant", Label: placed.GetLabel(), Texts: given}
			if _, err = cli.Ask(ctx, client, "create", model.Address{Path: tenant}, client.Trees.Create, request); err == nil {
				c.Note("Its users were not in the backup: `banyan tenants users add %s admin --right administer` adds one.", args[0])
			}
		}
		if err != nil {
			return err
		}
		return c.PrintDone("adopted "+home.String(), cli.DoneJSON{Mirrored: true})
	})
	cmd.Flags().StringVar(&worker, "worker", "", "worker that runs it")
	_ = cmd.MarkFlagRequired("worker") // it exists
	return cmd
}

// noteStrays names the tenants that the node has not placed on its workers, if the user may know.
func noteStrays(ctx context.Context, c *cli.Invocation, client *cli.Client) {
	if system, err := client.Describe(ctx, model.MustPath("/system")); err == nil {
		if problem, _ := cli.ReadingOf(system, "tenant_problem"); problem.GetValue().GetStringValue() != "" {
			c.Note("%s.", cli.Clean(problem.GetValue().GetStringValue()))
		}
	}
}
