package admin

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/store/backup"

	"github.com/spf13/cobra"
)

// backupJSON describes a backup in --json output.
type backupJSON struct {
	File      string         `json:"file"`
	Size      int64          `json:"size"`
	Node      model.NodeID   `json:"node"`
	Name      string         `json:"name"`
	Made      model.Time     `json:"made"`
	Revision  model.Revision `json:"revision"`
	Contexts  int            `json:"contexts"`
	Program   string         `json:"program"`
	Recipient string         `json:"recipient"`
	// Verified is "whole" if the backup was decrypted and checked, and otherwise "header".
	Verified string        `json:"verified"`
	Parts    []backup.Part `json:"parts,omitempty"`
	Audit    string        `json:"audit_problem,omitempty"`
	History  string        `json:"history_problem,omitempty"`
}

func newBackup(c *cli.Invocation) *cobra.Command {
	var out string
	var force, events, history, settingsOnly bool
	cmd := &cobra.Command{
		Use:   "backup --out FILE",
		Short: "Create an encrypted backup of a running node",
		Long: `Create a backup of a running node and download it to FILE. It contains everything confirmed
so far: the database, keys, configuration and profiles, the event logs and the recorded
values. The download is verified before it is renamed to FILE.

The backup is encrypted to the node's recovery key, which "banyan init" and
"banyan recovery renew" print. Restore it with "banyan restore".`,
		Example: `  banyan backup --out berlin.banyan
  banyan backup --out berlin.banyan --settings-only
  banyan backup now                                  # into backup_dir of the node
  banyan set /system:backup_dir /var/backups/banyan  # one a day, with events and history
  banyan backup verify berlin.banyan --key-file berlin.key`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if out == "" {
				return cli.Usagef(cmd, "give --out FILE, or `banyan backup now` for the node's own directory")
			}
			if err := checkOverwrite("backup", "backup", out, force); err != nil {
				return err
			}
			removeDefaultTimeout(c, cmd)
			return saveBackup(cmd.Context(), c, out, events && !settingsOnly, history && !settingsOnly)
		},
	}
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write the backup to")
	cmd.Flags().BoolVar(&events, "events", true, "include the event and alert logs, which can be large")
	cmd.Flags().BoolVar(&history, "history", true, "include the recorded values of variables, which can be large")
	cmd.Flags().BoolVar(&settingsOnly, "settings-only", false, "leave out events and history")
	cmd.Flags().BoolVar(&force, "force", false, "replace an existing FILE once the new backup is complete")
	cmd.MarkFlagsMutuallyExclusive("settings-only", "events")
	cmd.MarkFlagsMutuallyExclusive("settings-only", "history")
	cmd.AddCommand(newBackupNow(c), newBackupVerify(c), newBackupRevocations(c))
	return cmd
}

// checkOverwrite refuses to overwrite out without force. A device, a folder or a symbolic link is never
// replaced, since the user means what it refers to.
func checkOverwrite(op, what, out string, force bool) error {
	info, err := os.Lstat(out)
	switch {
	case err != nil:
		return nil //nolint:nilerr // a missing file is not replaced, and writing reports any other error
	case !info.Mode().IsRegular():
		return &model.Error{Kind: model.KindConflict, Op: op, Detail: out + " is not a regular file, so it cannot be replaced", Remedy: "give another name"}
	case !force:
		return &model.Error{
			Kind: model.KindConflict, Op: op, Detail: out + " is there already", Remedy: "give another name, or --force to put the new " + what + " in its place",
		}
	}
	return nil
}

// removeDefaultTimeout removes the default timeout from a long-running command. An explicit --timeout stays.
func removeDefaultTimeout(c *cli.Invocation, cmd *cobra.Command) {
	if !cmd.Flags().Changed("timeout") {
		c.Timeout = 0
	}
}

func saveBackup(ctx context.Context, c *cli.Invocation, out string, events, history bool) error {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer stop()
	progress := c.Progress()
	watched, stopWatching := context.WithCancel(ctx)
	done := make(chan struct{})
	downloading := make(chan struct{})
	go func() { // show the node's progress until the first byte of the backup arrives
		defer close(done)
		showBackupProgress(watched, client, downloading, progress)
	}()
	began := false
	route := "/backup?settings_only"
	if events {
		route += "&events"
	}
	if history {
		route += "&history"
	}
	err = client.Download(ctx, "backup", route, out, func(n, total int64) {
		if !began {
			began = true
			close(downloading)
			<-done
		}
		progress.Of(backup.Progress{Doing: "taking", Done: n, Total: total})
	})
	stopWatching()
	<-done
	progress.End()
	if err != nil {
		return err
	}
	header, err := backup.ReadHeader(out)
	if err != nil {
		return err
	}
	return printBackup(c, "backed up", out, header, nil)
}

// showBackupProgress shows the progress of the node's backup, until ctx ends or downloading is closed.
func showBackupProgress(ctx context.Context, client *cli.Client, downloading <-chan struct{}, progress *cli.Progress) {
	if progress.To == nil {
		return
	}
	poller := *client // copy the client, so that the progress requests have their own login state
	ticker := time.NewTicker(500 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-downloading:
			return
		case <-ticker.C:
		}
		address := model.Address{Path: cli.SystemPath, Name: "backup_detail"}
		r, err := cli.Ask(ctx, &poller, "get", address, poller.Trees.Get, &apiv1.GetRequest{Address: address.String()})
		if err == nil && r.GetValue().GetStringValue() != "" {
			progress.Show(r.GetValue().GetStringValue())
		}
	}
}

// printBackup prints a summary of a backup file. manifest is nil if only its header was read.
func printBackup(c *cli.Invocation, verb, file string, h backup.Header, manifest *backup.Manifest) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	form := backupJSON{
		File: file, Size: info.Size(), Node: h.Node, Name: h.Name, Made: h.Made, Revision: h.Revision, Contexts: h.Contexts, Program: h.Program,
		Recipient: h.Recipient, Verified: "header",
	}
	if manifest != nil {
		form.Verified = "whole"
		form.Parts = manifest.Parts
		form.Audit = manifest.AuditProblem
		form.History = manifest.HistoryProblem
	}
	if c.JSON {
		return c.PrintJSON(form)
	}
	t := &cli.Table{}
	t.Add(verb, h.Name+" ("+h.Node.Short()+") in "+file)
	t.Add("size", cli.BytesText(info.Size()))
	t.Add("made", h.Made.Std().Format(time.RFC3339))
	t.Add("revision", h.Revision.String())
	t.Add("contexts", model.Int64(int64(h.Contexts)).String())
	t.Add("opens with", "the key of "+h.Recipient)
	if form.Audit != "" {
		t.Add("audit log", "is incomplete or damaged: "+form.Audit)
	}
	if form.History != "" {
		t.Add("history", "is incomplete: "+form.History)
	}
	return t.Write(c.Out)
}

func newBackupNow(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "now",
		Short: "Create a backup in the node's backup directory",
		Long: `Create a backup in the directory named by /system:backup_dir on the node's host. It has
events and history, unless /system:backup_events or /history/storage:backup is false.`,
		Example: "  banyan set /system:backup_dir /var/backups/banyan\n  banyan backup now",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			removeDefaultTimeout(c, cmd)
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			address := model.Address{Path: cli.SystemPath, Name: "backup"}
			answer, err := client.Call(ctx, address, cli.Named{})
			if err != nil {
				return err
			}
			return c.PrintResults(address, answer)
		},
	}
}

func newBackupVerify(c *cli.Invocation) *cobra.Command {
	var keyFile string
	cmd := &cobra.Command{
		Use:   "verify FILE",
		Short: "Verify a backup",
		Long: `Verify a backup. Without --key-file, only the header is read: the node, the time and the
recovery key it needs. With --key-file, the backup is decrypted and checked as in a restore.
This needs space for the node's data and keys in TMPDIR; they are removed afterwards.`,
		Example: "  banyan backup verify berlin.banyan\n  banyan backup verify berlin.banyan --key-file berlin.key",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file := args[0]
			if keyFile == "" {
				header, err := backup.ReadHeader(file)
				if err != nil {
					return cli.WithOp("verify "+file, err)
				}
				c.Note("Only the header was read. Give --key-file to decrypt and check the whole backup.")
				return printBackup(c, "backup of", file, header, nil)
			}
			key, err := readKeyFile(keyFile)
			if err != nil {
				return err
			}
			progress := c.Progress()
			// Do not unpack next to the backup: that may be another machine's disk or a USB stick, which
			// must not hold unencrypted keys, or it may be read-only.
			var manifest backup.Manifest
			err = cli.ExposedKeys.While(cmd.Context(), func() (err error) {
				manifest, err = backup.Verify(cmd.Context(), file, key, os.TempDir(), progress.Of)
				return err
			})
			progress.End()
			if errors.Is(err, syscall.ENOSPC) {
				return &model.Error{
					Kind: model.KindExhausted, Op: "verify " + file, Detail: "there is not enough space to unpack it in " + os.TempDir(), Remedy: "set TMPDIR to a directory with more free space",
				}
			}
			if err != nil {
				return cli.WithOp("verify "+file, err)
			}
			return printBackup(c, "whole", file, manifest.Header, &manifest)
		},
	}
	cmd.Flags().StringVar(&keyFile, "key-file", "", "`FILE` with the recovery key")
	return cmd
}
