package admin

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/store/backup"

	"github.com/spf13/cobra"
)

func newRecovery(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recovery",
		Short: "Manage the recovery key that decrypts backups",
		Long: `The recovery key decrypts a node's backups. The node stores only the public key, so it can
create backups but not read them. Keep the key somewhere that survives the loss of the node.`,
		Example: "  banyan recovery renew --out berlin-2.key",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newRecoveryRenew(c))
	return cmd
}

func newRecoveryRenew(c *cli.Invocation) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "renew",
		Short: "Generate a new recovery key",
		Long: `Generate a recovery key and make the node encrypt future backups to it. The key is generated
locally and never sent to the node. It is written to --out, or printed once on standard
output.

Earlier backups still need the old key, so keep it. Prefer --out, which never overwrites a
file, to shell redirection, which truncates the file first.`,
		Example: "  banyan recovery renew --out berlin-2.key\n  banyan recovery renew",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return renewRecovery(cmd.Context(), c, out) },
	}
	cmd.Flags().StringVar(&out, "out", "", "write the key to this new `FILE` instead of printing it")
	return cmd
}

func renewRecovery(ctx context.Context, c *cli.Invocation, out string) error {
	key, err := backup.NewKey()
	if err != nil {
		return err
	}
	maybeStored := false
	if out != "" { // write the key first: the node must not encrypt backups to a key that nobody has
		if err := writeKeyFile(out, key); err != nil {
			return err
		}
		defer func() {
			if !maybeStored {
				_ = os.Remove(out) // no backup is encrypted to this key
			}
		}()
	}
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer stop()
	address := model.Address{Path: cli.SystemPath, Name: "set_recovery"}
	maybeStored, err = cli.AskWithSecret(ctx, client, "call", address, client.Trees.Call, &apiv1.CallRequest{
		Path: address.Path.String(), Function: address.Name, Texts: cli.Texts("recipient", key.Recipient()),
	})
	if !maybeStored {
		return err
	}
	return printKey(c, key, out, err)
}

// printKey prints a recovery key once, or the name of the file that holds it. A non-nil lost means
// that the node's reply was lost, so that backups may or may not use the key; it is returned.
func printKey(c *cli.Invocation, key backup.Key, file string, lost error) error {
	if lost != nil {
		c.Note("The answer is lost: backups may be sealed to %s now, to which this is the key. `banyan get /system:recovery_recipient` tells.", key.Recipient())
	}
	if c.JSON {
		form := struct {
			Key       string `json:"recovery_key,omitempty"`
			File      string `json:"file,omitempty"`
			Recipient string `json:"recovery_recipient"`
		}{key.Reveal(), file, key.Recipient()}
		if file != "" {
			form.Key = ""
		}
		return cmp.Or(lost, c.PrintJSON(form))
	}
	if file != "" {
		return cmp.Or(lost, c.Printf("the key of %s is in %s; keep it apart from the node\n", key.Recipient(), cli.Clean(file)))
	}
	if lost == nil {
		c.Note("Backups are sealed to %s from now on. This key opens them; it is shown once and kept nowhere. Keep it apart from the node:", key.Recipient())
	}
	return cmp.Or(lost, c.Printf("%s\n", key.Reveal()))
}

// writeKeyFile writes a recovery key to a new file. It never overwrites one, which may hold the key of
// older backups. It uses no hard link, since the file may be on a USB stick that lacks them.
func writeKeyFile(name string, key backup.Key) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return &model.Error{Kind: model.KindExists, Detail: name + " is there already, and may hold a recovery key", Remedy: "give another name"}
	}
	if err != nil {
		return &model.Error{Kind: model.KindInvalid, Op: "keep the recovery key", Err: err, Remedy: "nothing was done; give a file that can be written"}
	}
	_, err = file.WriteString(key.Reveal() + "\n")
	if err = errors.Join(err, atomicfile.Sync(file), file.Close()); err == nil {
		err = atomicfile.SyncDir(filepath.Dir(name))
	}
	if err != nil {
		_ = os.Remove(name)
		return backup.RoomError(&model.Error{Kind: model.KindInternal, Err: err}, "keep the recovery key", err)
	}
	return nil
}
