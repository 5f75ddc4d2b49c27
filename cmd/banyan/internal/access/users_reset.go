package access

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/model"
	"banyan/pki"
	"banyan/server"
)

// resetPassword gives a user of a stopped node a new password, and prints it once it is on disk.
func resetPassword(ctx context.Context, c *cli.Invocation, dir string, r server.Reset) error {
	password := server.DrawPassword()
	outcome, err := resetUser(ctx, c, dir, r, password)
	if err != nil {
		return err
	}

	name := cli.Clean(r.User)
	switch {
	case outcome.Created:
		c.Note("User %s is added as an administrator.", name)
	case r.Admin:
		c.Note("User %s is enabled, and their rules are replaced by /**=administer.", name)
	}
	if outcome.HadTOTP && !r.KeepTOTP {
		c.Note("TOTP is turned off for %s; set it up again with `banyan totp on`.", name)
	}
	if outcome.Tokens > 0 {
		c.Note("API tokens of %s stay valid: %d. `banyan tokens` lists them.", name, outcome.Tokens)
	}
	return c.PrintPassword(r.User, password, nil)
}

// resetUser applies a reset to a data directory, and says when it takes effect.
func resetUser(ctx context.Context, c *cli.Invocation, dir string, r server.Reset, password string) (server.ResetOutcome, error) {
	data, err := dataDirectory(dir)
	if err != nil {
		return server.ResetOutcome{}, err
	}

	host, _ := os.Hostname() // only for the audit log
	r.By = "system user " + systemUser()
	r.From = "the data directory on " + cmp.Or(host, "this host")
	outcome, err := server.ResetUser(ctx, data, r, password)
	switch {
	case err != nil:
		return outcome, cli.WithOp("reset user", err)
	case !outcome.Pending:
	case outcome.Unanswered != "":
		c.Note("This takes effect once this member runs and has a leader: %s.", cli.Clean(outcome.Unanswered))
	default:
		c.Note("This takes effect when the node next starts, with this version of banyan or a later one.")
	}
	return outcome, nil
}

// dataDirectory returns dir if it has a node's keys, or else the directory that its node.yaml names.
func dataDirectory(dir string) (string, error) {
	_, err := os.Stat(filepath.Join(dir, pki.SecretFile))
	switch {
	case dir == "":
		return "", model.Errorf(model.KindInvalid, "--dir is empty")
	case err == nil:
		return dir, nil
	case errors.Is(err, fs.ErrPermission):
		return "", &model.Error{Kind: model.KindDenied, Detail: "you may not read " + dir, Remedy: "run the command as the directory's owner, or as root"}
	}

	config := filepath.Join(dir, setup.ConfigName)
	if _, err := os.Stat(config); err != nil {
		return "", &model.Error{Kind: model.KindNotFound, Detail: "there is no node in " + dir, Remedy: "give the node's data directory, such as /var/lib/banyan"}
	}
	file, err := server.LoadFile(config)
	return file.Data, err
}

// systemUser names the account that runs this process and, under sudo, the account that ran sudo.
func systemUser() string {
	name := strconv.Itoa(os.Geteuid())
	if account, err := user.LookupId(name); err == nil {
		name = account.Username
	}
	if caller := os.Getenv("SUDO_USER"); caller != "" {
		name += " (sudo by " + caller + ")"
	}
	return name
}
