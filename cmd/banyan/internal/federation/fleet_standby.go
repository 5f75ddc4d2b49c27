package federation

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// standbyPrefix keeps the names of the assignment, the channel and the route from clashing with a
// site's own.
const standbyPrefix = "standby-"

type standbyFlags struct {
	named          cli.NamedFlags
	sites          []string
	tags, severity string
	after          time.Duration
}

func newFleetStandby(c *cli.Invocation) *cobra.Command {
	var f standbyFlags
	cmd := &cobra.Command{
		Use:   "standby NAME KIND [SETTING=VALUE]...",
		Short: "Have sites notify some people only while this node is unreachable",
		Long: `Create or replace the assignment /fleet/standby-NAME. It gives each site a channel of the kind email,
webhook or alertmanager with these settings, and a route to it that notifies only while the site is
cut off from this node. The sites must accept assignments, and each export on the way needs
allow_support and secrets. "banyan fleet status" says why a site has refused it, and "banyan coverage"
where it works.

The administrator of a site can obtain a secret that is sent there. Use an account that can do nothing else.`,
		Example: `  banyan fleet standby shops email server=mail.example.org from=banyan@example.org \
    to=staff@example.org username=shops --stdin password --sites '/sites/*' < password.txt`,
		Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := fleetFolder.Child(standbyPrefix + args[0])
			switch {
			case err != nil:
				return cli.Usagef(cmd, "%v", err)
			case len(f.sites) == 0:
				return cli.Usagef(cmd, "give --sites, like '/sites/*'")
			case f.after < 10*time.Second || f.after > 24*time.Hour:
				return cli.Usagef(cmd, "--after must be 10s to 24h")
			}
			if _, err := model.ParseSeverity(f.severity); err != nil {
				return cli.Usagef(cmd, "--severity: %v", err)
			}
			given, err := f.named.Read(c, cmd, args[2:])
			if err != nil {
				return err
			}

			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			return f.assign(ctx, cmd, c, client, path, args[1], given)
		},
	}
	f.named.Register(cmd)
	flags := cmd.Flags()
	flags.StringSliceVar(&f.sites, "sites", nil, "`PATTERNS` of the paths where the sites are mounted")
	flags.StringVar(&f.tags, "tags", "", "only sites whose tags match this `SELECTOR`")
	flags.StringVar(&f.severity, "severity", "warning", "the minimum severity of the alerts")
	flags.DurationVar(&f.after, "after", time.Minute, "how long this node must have been unreachable, 10s to 24h")
	return cmd
}

func (f *standbyFlags) assign(ctx context.Context, cmd *cobra.Command, c *cli.Invocation, client *cli.Client, path model.Path, kind string, given cli.Named) error {
	kinds, err := cli.Ask(ctx, client, "list kinds", model.Address{}, client.Catalog.Kinds, &apiv1.KindsRequest{})
	if err != nil {
		return err
	}
	var allowed []string
	var declared []*apiv1.ExportSetting
	for _, k := range kinds.GetKinds() {
		if k.GetTraits() != nil && !k.GetTraits().GetOverLinks() { // a node without traits leaves the refusal to its sites
			continue
		}
		allowed = append(allowed, k.GetName())
		if k.GetName() == kind {
			declared = k.GetSettings()
		}
	}
	if declared == nil {
		return cli.Usagef(cmd, "the kind must be one of %s, not %.40q", strings.Join(allowed, ", "), kind)
	}

	file, secrets := f.files(path.Base(), kind, given, declared)
	edit, err := putEdit(ctx, client, path, "fleet-assignment", map[string]string{
		"sites": strings.Join(f.sites, ", "), "site_tags": f.tags, "file": file, "secrets": secrets,
	})
	if err != nil {
		return err
	}
	done, err := cli.Ask(ctx, client, "assign", model.Address{Path: path}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
	if err != nil {
		return err
	}

	if secrets != "" {
		c.Note("Warning: the administrator of each of these sites can obtain the secret. Use an account that can do nothing else.")
	}
	return c.PrintDone("stored "+path.String(), cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
}

// files returns the assignment's settings file and its secrets. Values are written as JSON, which is YAML too.
func (f *standbyFlags) files(name, kind string, given cli.Named, declared []*apiv1.ExportSetting) (file, secrets string) {
	var channel strings.Builder
	for _, setting := range given.Names() {
		var value any = given.Texts[setting]
		if typed, isJSON := given.Values[setting]; isJSON {
			value = typed.AsInterface()
		}
		encoded, _ := json.Marshal(value) // it was read from text or JSON

		isSecret := slices.ContainsFunc(declared, func(s *apiv1.ExportSetting) bool { return s.GetName() == setting && s.GetSecret() })
		if isSecret {
			secrets += fmt.Sprintf("%s: %s\n", setting, encoded)
			encoded = []byte("{secret: " + setting + "}")
		}
		fmt.Fprintf(&channel, "      %s: %s\n", setting, encoded)
	}

	return fmt.Sprintf(`contexts:
  /channels/%[1]s:
    kind: %[2]s
    settings:
%[3]s  /routes/%[1]s:
    kind: route
    settings: {channel: /channels/%[1]s, severity: %[4]s, standby_after: %[5]s}
`, name, kind, &channel, f.severity, f.after), secrets
}
