package admin

import (
	"context"
	"path/filepath"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

// noRecord is the value of --revocations that ignores all records.
const noRecord = "none"

func addAccessFlags(cmd *cobra.Command, access *server.RestoredAccess) {
	flags := cmd.Flags()
	flags.StringVar(&access.File, "revocations", "", "`FILE` with the record of revocations, or none to apply none (default those beside the backup)")
	flags.StringVar(&access.Choice, "credentials", "", "keep or hold the users and tokens that may have been revoked; needed without a record")
	flags.StringSliceVar(&access.Release, "release", nil, "`USER` who can sign in despite --credentials hold; may be repeated")
}

func checkAccessFlags(cmd *cobra.Command, access *server.RestoredAccess) error {
	switch {
	case access.Choice != "" && access.Choice != server.KeepCredentials && access.Choice != server.HoldCredentials:
		return cli.Usagef(cmd, "--credentials is keep or hold")
	case len(access.Release) > 0 && access.Choice != server.HoldCredentials:
		return cli.Usagef(cmd, "--release needs --credentials hold")
	}
	return nil
}

// locateRecords says where the records of a backup are.
func locateRecords(access *server.RestoredAccess, file string, fetched bool) {
	access.Fetched = fetched
	switch {
	case access.File == noRecord:
		access.File = ""
	case !fetched:
		access.Dir = filepath.Dir(file)
	}
}

func listReturning(c *cli.Invocation, access *server.RestoredAccess) {
	if len(access.Returning) > 0 {
		c.Note("The backup has these credentials:")
	}
	for _, item := range access.Returning {
		c.Note("  %-5s  %s  %s", item.Kind, item.Path, cli.Clean(item.What))
	}
}

// noteAccess says what a restore has done about revocations.
func noteAccess(c *cli.Invocation, access *server.RestoredAccess, made model.Time) {
	lost := "Changes made after " + made.Std().Format(time.RFC3339) + " are missing"
	switch {
	case access.AsOf != 0:
		c.Note("%s, except for revocations up to %s.", lost, access.AsOf.Std().Format(time.RFC3339))
	case access.Choice == server.KeepCredentials:
		c.Note("%s, and access revoked since then is valid again: check users, tokens and links.", lost)
	default:
		c.Note("%s, and links revoked since then are valid again.", lost)
	}
	for _, item := range access.Applied {
		c.Note("  %s: %s", item.Path, item.What)
	}

	listReturning(c, access)
	if access.Choice == server.HoldCredentials {
		c.Note("Users and tokens are held until `banyan users release` releases them.")
	}
	if access.Choice == server.HoldCredentials && len(access.Release) == 0 {
		c.Note("Nobody can sign in yet. Before you start the node, run `banyan users password NAME --dir DIR`.")
	}
}

func newBackupRevocations(c *cli.Invocation) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "revocations --out FILE",
		Short: "Download the record that keeps a restore from undoing revocations",
		Long: `Download the node's encrypted record of who has access now. "banyan restore" applies it to any
earlier backup beside it, if the name of FILE ends in .revocations. An existing FILE is replaced.
The node keeps this record current in its backup_dir; download it often if your backups are elsewhere.`,
		Example: "  banyan backup revocations --out berlin.revocations",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			if filepath.Ext(out) != ".revocations" {
				return model.Errorf(model.KindInvalid, "give --out FILE, with a name that ends in .revocations")
			}
			if err := checkOverwrite("download", "record", out, true); err != nil {
				return err
			}
			if err := client.Download(ctx, "download", "/backup/revocations", out, func(int64, int64) {}); err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(map[string]string{"file": out})
			}
			return c.Printf("saved the record of revocations in %s\n", cli.Clean(out))
		}),
	}
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write the record to")
	return cmd
}
