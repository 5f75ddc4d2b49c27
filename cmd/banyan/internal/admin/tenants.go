package admin

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var tenantsPath = model.MustPath("/tenants")

// tenantUserName matches the names that a node accepts. It is checked before the tenant is created, so
// that a bad name does not leave a tenant without a user.
var tenantUserName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$`)

func newTenants(c *cli.Invocation) *cobra.Command {
	count := func(r cli.Reading, _ time.Time) string { return cli.ValueText(r.GetType(), r.GetValue()) }
	list := cli.Listing{Path: tenantsPath, Kinds: []string{"tenant"}, Head: "TENANT", Columns: []cli.Column{
		{Head: "STATE", Name: "state"}, {Head: "HOME", Name: "home"},
		{Head: "DEVICES", Whole: usedOf("devices", "max_devices", count)},
		{Head: "EVENTS/MIN", Whole: usedOf("events", "max_events", count)},
		{Head: "STORAGE", Whole: usedOf("storage", "max_storage", cli.Size)},
		{Head: "ALLOW", Name: "allow"},
	}}
	cmd := list.Command(c, "tenants", "List and manage tenants",
		`List the tenants with their usage and quotas. HOME is where a tenant's devices, alerts,
channels and dashboards are. Change quotas and the allow-list with "banyan set".`,
		"  banyan tenants\n  banyan tenants add acme --allow 10.1.0.0/16\n  banyan set /tenants/acme:max_devices 500")
	cmd.RunE = c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
		defer noteStrays(ctx, c, client)
		err := list.Show(ctx, c, client)
		if model.KindOf(err) == model.KindNotFound { // the tenants folder is created with the first tenant
			c.Note("This node has no tenants: `banyan tenants add NAME` adds one, and `banyan find --kind tenant` lists those of the nodes below.")
			return nil
		}
		return err
	})
	cmd.AddCommand(newTenantAdd(c), newTenantAdopt(c), newTenantExport(c), newTenantMove(c), newTenantRemove(c), newTenantUsers(c), newTenantProbes(c), newTenantUsage(c))
	return cmd
}

// usedOf shows a variable and its quota as "3 of 100".
func usedOf(variable, quota string, text func(cli.Reading, time.Time) string) func(*apiv1.ContextInfo) string {
	return func(info *apiv1.ContextInfo) string {
		used, _ := cli.ReadingOf(info, variable)
		limit, _ := cli.ReadingOf(info, quota)
		shown := "?"
		if used.GetQuality() == "good" {
			shown = text(used, time.Time{})
		}
		return shown + " of " + text(limit, time.Time{})
	}
}

// onTenant makes a command whose first argument is a tenant.
func onTenant(c *cli.Invocation, cmd *cobra.Command, run func(ctx context.Context, client *cli.Client, tenant model.Path, args []string) error) *cobra.Command {
	cmd.ValidArgsFunction = c.CompleteChild(tenantsPath)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		tenant, err := tenantsPath.Child(args[0])
		if err != nil {
			return cli.Usagef(cmd, "%v", err)
		}
		ctx, client, stop, err := c.Connect(cmd.Context())
		if err != nil {
			return err
		}
		defer stop()
		return run(ctx, client, tenant, args)
	}
	return cmd
}

func newTenantAdd(c *cli.Invocation) *cobra.Command {
	var label, worker, admin string
	var allow []string
	var devices, events, storage int64
	var reserve bool
	var template tenantTemplate
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Add a tenant and print its administrator's password",
		Long: `Add a tenant with folders for devices, alerts, channels, routes and dashboards, and the user
NAME.admin, whose password is printed once, on standard output. If nodes are mounted at
/workers/*, the tenant is placed on the least loaded one.

With --from, a template gives its settings, users, contexts and probes, and a line is printed
for each password and each probe's token. After a failure, repeat the command to complete it.`,
		Example: `  banyan tenants add acme --label 'Acme Ltd' --allow 10.1.0.0/16,public:443
  banyan tenants add globex --worker w2 --max-devices 1000 --max-storage 2048
  banyan tenants add acme --from customer.yaml --var company='Acme Ltd'`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&label, "label", "", "display name (any Unicode text)")
	flags.StringVar(&worker, "worker", "", "worker to place it on; '' is this node (default: the least loaded)")
	flags.BoolVar(&reserve, "reserve-worker", false, "place it on a worker without other tenants, and keep others off that worker")
	flags.StringVar(&admin, "admin", "admin", "name of its first administrator")
	flags.StringSliceVar(&allow, "allow", nil, "address, prefix or the word public, with an optional :PORT, that it may reach; may be repeated")
	flags.Int64Var(&devices, "max-devices", 100, "quota of devices")
	flags.Int64Var(&events, "max-events", 6000, "quota of events a minute")
	flags.Int64Var(&storage, "max-storage", 100, "quota of history, in MiB")
	onTenant(c, cmd, func(ctx context.Context, client *cli.Client, tenant model.Path, args []string) error {
		if template.file != "" {
			return template.add(ctx, c, cmd, client, args[0])
		}
		if storage < 1 || storage > 1<<40 {
			return cli.Usagef(cmd, "--max-storage is a number of MiB, at least 1")
		}
		if !tenantUserName.MatchString(strings.TrimPrefix(admin, args[0]+".")) {
			return cli.Usagef(cmd, "--admin is a user's name: up to 64 letters, digits, dots, hyphens and underscores, starting with a letter or digit")
		}
		settings := cli.Texts("allow", strings.Join(allow, ", "), "max_devices", strconv.FormatInt(devices, 10),
			"max_events", strconv.FormatInt(events, 10), "max_storage", strconv.FormatInt(storage<<20, 10))
		if devices > 100 { // allow for the child contexts of the devices
			settings["max_contexts"] = strconv.FormatInt(50*min(devices, 1<<40), 10)
		}
		if flags.Changed("worker") {
			settings["worker"] = worker
		}
		if reserve {
			settings["reserve_worker"] = "true"
		}
		if _, err := cli.Ask(ctx, client, "create", model.Address{Path: tenant}, client.Trees.Create, &apiv1.CreateRequest{
			Path: tenant.String(), Kind: "tenant", Label: label, Texts: settings,
		}); err != nil {
			return err
		}
		answer, err := callTenantUsers(ctx, client, tenant, "add", "name", admin, "right", "administer")
		if err != nil {
			c.Note("Tenant %s was added without a user: `banyan tenants users add %[1]s admin --right administer` adds one.", args[0])
			return err
		}
		if info, err := client.Describe(ctx, tenant); err == nil && !c.JSON { // ignore an error: printing the password matters more than this note
			placed, _ := cli.ReadingOf(info, "worker")
			c.Note("Added tenant %s on %s.", args[0], cli.Clean(cmp.Or(cli.ValueText(placed.GetType(), placed.GetValue()), "this node")))
		}
		return c.PrintPassword(cli.Result(answer, "user"), cli.Result(answer, "password"), nil)
	})
	template.addFlags(c, cmd)
	cmd.ValidArgsFunction = cobra.NoFileCompletions
	return cmd
}

func callTenantUsers(ctx context.Context, client *cli.Client, tenant model.Path, function string, pairs ...string) (*apiv1.CallResponse, error) {
	users, err := tenant.Child("users")
	if err != nil {
		return nil, err
	}
	return client.Call(ctx, model.Address{Path: users, Name: function}, cli.Named{Texts: cli.Texts(pairs...)})
}

func newTenantUsers(c *cli.Invocation) *cobra.Command {
	cmd := onTenant(c, &cobra.Command{
		Use:     "users TENANT",
		Short:   "List and manage a tenant's users",
		Long:    `List a tenant's users. They log in as TENANT.NAME. The tenant's own administrators can manage them.`,
		Example: "  banyan tenants users acme\n  banyan tenants users add acme bob --right operate",
		Args:    cobra.ExactArgs(1),
	}, func(ctx context.Context, client *cli.Client, tenant model.Path, _ []string) error {
		answer, err := callTenantUsers(ctx, client, tenant, "list")
		if err != nil {
			return err
		}
		return c.PrintTables(answer)
	})
	var right string
	sub := func(name, function, short, long string) *cobra.Command {
		sub := onTenant(c, &cobra.Command{
			Use: name + " TENANT NAME", Short: short, Long: long, Example: fmt.Sprintf("  banyan tenants users %s acme bob", name), Args: cobra.ExactArgs(2),
		}, func(ctx context.Context, client *cli.Client, tenant model.Path, args []string) error {
			pairs := []string{"name", args[1]}
			if function == "add" {
				pairs = append(pairs, "right", right)
			}
			answer, err := callTenantUsers(ctx, client, tenant, function, pairs...)
			switch {
			case err != nil:
				return err
			case function == "remove":
				return c.PrintDone("removed user "+cli.Clean(args[1])+" of "+args[0], cli.DoneJSON{Mirrored: true})
			}
			return c.PrintPassword(cli.Result(answer, "user"), cli.Result(answer, "password"), nil)
		})
		cmd.AddCommand(sub)
		return sub
	}
	add := sub("add", "add", "Add a user to a tenant and print the password", "Add a user with one right on all of a tenant. The password is printed once, on standard output.")
	add.Flags().StringVar(&right, "right", "view", "view, operate or administer")
	cli.CompleteWords(add, "right", "view", "operate", "administer")
	sub("password", "reset_password", "Generate a new password for a tenant's user", "Generate a new password and print it once, on standard output. The user's sessions end.")
	sub("remove", "remove", "Remove a user from a tenant", "Remove a user from a tenant. Their sessions and tokens end.")
	return cmd
}
