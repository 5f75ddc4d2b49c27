package federation

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/invalid"
	"banyan/internal/release"
	"banyan/model"

	"github.com/spf13/cobra"
)

const uploadChunk = 256 << 10

// fleetUpgrade is one run of `banyan fleet upgrade`.
type fleetUpgrade struct {
	*cli.Invocation
	client *cli.Client
	sites  []string
	tags   string
	first  int
	stop   bool
}

func newFleetUpgrade(c *cli.Invocation) *cobra.Command {
	u := &fleetUpgrade{Invocation: c}
	cmd := &cobra.Command{
		Use:   "upgrade [RELEASE-FOLDER]",
		Short: "Upgrade the sites to a signed release, or show the progress",
		Long: `Upload a release, and roll it out to the sites that trust its signer. A few go first, and the
rest follow while those stay healthy. A site whose new version does not start or link goes back
to the old one, and the roll-out stops. The command returns after the upload. Repeat it to retry.

Without a folder, show the state of each site:

  pending      it has not answered yet, for example because it is offline
  ready        it waits for its turn
  sending      the program is on its way
  trial        it runs the new version, and can still go back
  upgraded     it has the new version for good
  refused      it does not take the release, and runs on
  rolled-back  the new version has failed its trial
  missing      it has not come back from its trial`,
		Example: `  banyan fleet upgrade dist
  banyan fleet upgrade dist --tags ring=canary
  banyan fleet upgrade
  banyan fleet upgrade --stop`,
		Args: cobra.MaximumNArgs(1),
		RunE: u.run,
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&u.sites, "sites", nil, "patterns of the paths where the sites are mounted (default all)")
	flags.StringVar(&u.tags, "tags", "", "only sites whose tags match, like ring=canary")
	flags.IntVar(&u.first, "first", 3, "how many sites of each platform go first")
	flags.BoolVar(&u.stop, "stop", false, "let no further site begin, and end the roll-out's alert")
	return cmd
}

func (u *fleetUpgrade) run(cmd *cobra.Command, args []string) error {
	switch selects := u.sites != nil || u.tags != "" || cmd.Flags().Changed("first"); {
	case u.stop && len(args) > 0:
		return cli.Usagef(cmd, "--stop takes no folder")
	case selects && len(args) == 0:
		return cli.Usagef(cmd, "--sites, --tags and --first need a release's folder")
	case cmd.Flags().Changed("sites") && len(u.sites) == 0, cmd.Flags().Changed("tags") && u.tags == "":
		return cli.Usagef(cmd, "--sites or --tags is empty: leave it out to upgrade all sites")
	}

	ctx, client, stop, err := u.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	u.client = client

	if len(args) > 0 {
		return u.start(cmd.Context(), args[0])
	}
	if u.stop {
		if _, err := u.call(ctx, "stop_upgrade"); err != nil {
			return err
		}
	}
	return u.show(ctx)
}

func systemAddress(function string) model.Address {
	return model.Address{Path: model.MustPath("/system"), Name: function}
}

// call applies the timeout to one request, because an upload has many.
func (u *fleetUpgrade) call(ctx context.Context, function string, pairs ...string) (result func(name string) string, err error) {
	ctx, stop := u.RestartTimeout(ctx, u.client)
	defer stop()
	answer, err := u.client.Call(ctx, systemAddress(function), cli.Named{Texts: cli.Texts(pairs...)})
	return func(name string) string { return cli.Result(answer, name) }, err
}

func (u *fleetUpgrade) start(ctx context.Context, folder string) error {
	manifest, err := os.ReadFile(filepath.Join(folder, release.ManifestFile))
	if err != nil {
		return invalid.Input("give the folder that `make release` writes", "this is not a release: %v", err)
	}
	signature, err := os.ReadFile(filepath.Join(folder, release.SignatureFile))
	if err != nil {
		return invalid.Input("sign it with `minisign -Sm "+filepath.Join(folder, release.ManifestFile)+"`", "the release is not signed: %v", err)
	}
	m, err := release.Signed{Manifest: string(manifest), Signature: string(signature)}.Parse()
	if err != nil {
		return err
	}

	for _, p := range m.Programs {
		if err := u.upload(ctx, filepath.Join(folder, p.File), p.Gzip); err != nil {
			return err
		}
	}
	result, err := u.call(ctx, "upgrade_fleet", "manifest", string(manifest), "signature", string(signature),
		"sites", strings.Join(u.sites, ","), "site_tags", u.tags, "first", strconv.Itoa(u.first))
	if err != nil {
		return err
	}

	sites, _ := strconv.Atoi(result("sites"))
	if u.JSON {
		return u.PrintJSON(map[string]any{"version": m.Version, "sites": sites})
	}
	defer u.Note("`banyan fleet upgrade` shows the progress.")
	return u.Printf("rolling out %s; matching sites: %d\n", m.Version, sites)
}

func (u *fleetUpgrade) upload(ctx context.Context, path string, d release.Digest) error {
	if err := d.Check(path); err != nil {
		return invalid.Input("copy the release again", "%s: %v", path, err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	for offset := 0; offset < len(content); {
		chunk := base64.StdEncoding.EncodeToString(content[offset:min(offset+uploadChunk, len(content))])
		result, err := u.call(ctx, "receive_release", "sha256", d.SHA256, "size", fmt.Sprint(d.Size), "offset", strconv.Itoa(offset), "chunk", chunk)
		if err != nil {
			return err
		}
		if offset, _ = strconv.Atoi(result("received")); offset <= 0 {
			return model.Errorf(model.KindConflict, "the node has discarded the upload of %s", path)
		}
	}
	return nil
}

func (u *fleetUpgrade) show(ctx context.Context) error {
	rows, err := allPages(ctx, u.client, systemAddress("upgrade_status"), "sites")
	if err != nil {
		return err
	}
	result, err := u.call(ctx, "upgrade_status", "offset", strconv.Itoa(len(rows.Rows)))
	if err != nil {
		return err
	}

	t := &cli.Table{}
	sites := []map[string]string{}
	upgraded := 0
	t.Add("SITE", "VERSION", "STATE", "DETAIL")
	for i := range rows.Rows {
		site := map[string]string{}
		for _, name := range rows.Names {
			site[name] = rows.Cell(i, name)
		}
		if site["state"] == "upgraded" {
			upgraded++
		}
		sites = append(sites, site)
		t.Add(site["site"], cli.OrDash(site["version"]), site["state"], cli.OrDash(site["detail"]))
	}

	summary := fmt.Sprintf("%d of %d sites have finished the upgrade to %s.", upgraded, len(sites), result("version"))
	switch {
	case u.JSON:
		return u.PrintJSON(map[string]any{"version": result("version"), "stopped": result("stopped"), "sites": sites})
	case result("version") == "":
		return u.Printf("There is no roll-out. Start one with `banyan fleet upgrade RELEASE-FOLDER`.\n")
	case result("stopped") != "":
		summary += " The roll-out has stopped: " + result("stopped") + "."
	}
	if err := u.Printf("%s\n", cli.Clean(summary)); err != nil {
		return err
	}
	return t.Write(u.Out)
}
