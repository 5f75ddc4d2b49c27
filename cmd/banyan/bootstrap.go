package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/backup"
	"banyan/durable"
	"banyan/model"
	"banyan/server"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const (
	bootstrapPrefix = "BANYAN_INIT_"
	// unfinishedFile is in the data directory during the first start. Every step can be repeated,
	// so a start that finds it begins again.
	unfinishedFile = ".bootstrap"
)

// bootstrap is one run of `banyan bootstrap`.
type bootstrap struct {
	*cli
	dir, config, recipient  string
	passwordFile, tokenFile string
	password, token         string
	node                    newNode
	link                    firstLink
	cluster                 firstCluster
	file                    server.File
	log                     hclog.Logger
}

func newBootstrap(c *cli) *cobra.Command {
	b := &bootstrap{cli: c}
	cmd := &cobra.Command{
		Use:   "bootstrap --dir DIR | bootstrap --config FILE",
		Short: "Run a node, creating it unattended on the first start",
		Long: `Run a node like "banyan serve". If its data directory is empty, first create it, and then
redeem an invitation or form a cluster. This is the entry point for containers. An interrupted
first start is resumed; later starts use only --dir or --config.

Every flag can be set in the environment: --password-file is BANYAN_INIT_PASSWORD_FILE, and
lists are separated by commas. BANYAN_INIT_PASSWORD and BANYAN_INIT_TOKEN give those secrets
directly. No secret is generated or logged.

With --members, the member named by --founder creates the cluster, unless another member is
already listening. All others log in at --cluster-url as "admin" and join. A member that has
lost its data replaces its earlier self.`,
		Example: `  banyan bootstrap --dir /data/node --name hq --password-file /run/secrets/admin
  BANYAN_INIT_TOKEN=banyan1... banyan bootstrap --dir /data/node --password-file /run/secrets/admin`,
		Args: cobra.NoArgs,
		RunE: b.runBootstrap,
	}
	flags := cmd.Flags()
	flags.StringVar(&b.dir, "dir", "", "data directory")
	flags.StringVar(&b.config, "config", "", "node configuration `FILE`; replaces --dir, --name, --api and --links")
	flags.StringVar(&b.passwordFile, "password-file", "", "`FILE` with the password to give the user admin")
	flags.StringVar(&b.tokenFile, "token-file", "", "`FILE` with an invitation to redeem")
	flags.StringVar(&b.recipient, "recovery-recipient", "", "public half (age1...) of the recovery key for backups")
	b.node.add(cmd, "0.0.0.0")
	b.link.add(cmd)
	b.cluster.add(cmd)
	return cmd
}

// flagsFromEnvironment sets the command's own flags that were not given.
func flagsFromEnvironment(cmd *cobra.Command) (err error) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		name := bootstrapPrefix + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
		if value := os.Getenv(name); value != "" && !f.Changed && f.Value.Set(value) != nil {
			err = usagef(cmd, "%s: %q is not a valid %s", name, value, f.Value.Type())
		}
	})
	return err
}

// secretFrom returns the content of a file, or else a variable's value.
func secretFrom(file, variable string) (string, error) {
	value := os.Getenv(variable)
	switch {
	case file == "":
		return value, nil
	case value != "":
		return "", model.Errorf(model.KindInvalid, "both %s and the file %s are given: use one of them", variable, file)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		return "", model.Errorf(model.KindInvalid, "cannot read a secret: %w", err)
	}
	return strings.TrimPrefix(string(raw), "\uFEFF"), nil
}

func (b *bootstrap) runBootstrap(cmd *cobra.Command, _ []string) (err error) {
	if err := flagsFromEnvironment(cmd); err != nil {
		return err
	}
	if b.config == "" && b.dir == "" {
		return usagef(cmd, "give --dir DIR or --config FILE")
	}
	ctx := cmd.Context()
	b.file, err = server.LoadFile(cmp.Or(b.config, filepath.Join(b.dir, configName)))
	if err != nil && (b.config != "" || holdsNode(b.dir)) {
		return err
	}
	if err == nil && holdsNode(b.file.Data) {
		if _, err := os.Stat(filepath.Join(b.file.Data, unfinishedFile)); err != nil {
			return serve(ctx, b.file)
		}
	}
	if err := b.check(cmd); err != nil {
		return err
	}
	if b.config == "" {
		if b.file, err = b.node.configure(b.dir); err != nil {
			return err
		}
	}
	b.log = server.NewLogger(b.file.Log, b.file.Name).Named("bootstrap")
	if err := b.createNode(ctx); err != nil {
		if ctx.Err() != nil {
			return nil // stopped; the next start resumes
		}
		return err
	}
	return serveAnd(ctx, b.file, b.finishFirstStart)
}

func (b *bootstrap) check(cmd *cobra.Command) (err error) {
	if b.password, err = secretFrom(b.passwordFile, bootstrapPrefix+"PASSWORD"); err != nil {
		return err
	}
	if b.token, err = secretFrom(b.tokenFile, bootstrapPrefix+"TOKEN"); err != nil {
		return err
	}
	// `banyan login` trims what it reads in the same way.
	b.password, b.token = strings.TrimSpace(b.password), strings.TrimSpace(b.token)
	switch {
	case b.password == "":
		return usagef(cmd, "the first start needs a password for admin: set %[1]sPASSWORD_FILE or %[1]sPASSWORD", bootstrapPrefix)
	case b.token == "" && b.tokenFile != "":
		return usagef(cmd, "the token in %s is empty", b.tokenFile)
	case b.token != "" && len(b.cluster.members) > 0:
		return usagef(cmd, "a cluster cannot redeem a token on its first start: run `banyan join` afterwards")
	}
	if b.recipient != "" {
		if err := backup.CheckRecipient(b.recipient); err != nil {
			return err
		}
	}
	return cmp.Or(b.node.check(cmd), b.link.check(cmd, b.token, cmp.Or(b.file.Listeners.Links, b.node.links)), b.cluster.check(cmd))
}

// createNode fills the data directory with a new node, or with the keys of a cluster that it joins.
func (b *bootstrap) createNode(ctx context.Context) error {
	err := durable.MakeDirs(b.file.Data, 0o700)
	if err == nil {
		err = durable.Replace(filepath.Join(b.file.Data, unfinishedFile), nil, 0o600)
	}
	switch {
	case err != nil:
		return model.Errorf(model.KindInvalid, "cannot write to %s as user %d: %w", b.file.Data, os.Geteuid(), err)
	case b.isMember():
		return nil
	case b.cluster.joins(ctx):
		return b.joinMembers(ctx)
	}
	made, err := server.InitNode(ctx, server.InitConfig{
		Dir: b.file.Data, Name: b.file.Name, Hosts: b.node.certificateHosts(b.file.Listeners.API), Password: b.password,
	})
	if err == nil {
		b.log.Info("node created", "id", made.NodeID.Short())
	} else if model.KindOf(err) != model.KindExists || !holdsNode(b.file.Data) {
		return err
	}
	if b.recipient == "" {
		b.log.Warn("backups need a recovery key: run `banyan recovery renew`")
		return nil
	}
	return backup.SetRecipient(b.file.Data, b.recipient)
}

// finishFirstStart takes the steps that need the node to run.
func (b *bootstrap) finishFirstStart(ctx context.Context, node *server.Server) error {
	var err error
	if b.token != "" {
		err = b.retry(ctx, "cannot redeem the invitation yet", func(ctx context.Context) error {
			arguments := textArguments(b.link.texts(), model.Argument{Name: "token", Value: model.String(b.token)})
			if b.link.secrets {
				arguments = append(arguments, model.Argument{Name: "secrets", Value: model.Bool(true)})
			}
			return node.Call(ctx, model.Address{Path: linksPath, Name: "join"}, arguments)
		})
	} else if len(b.cluster.members) > 0 && !b.isMember() {
		err = b.foundCluster(ctx, node)
	}
	if err != nil {
		return err
	}
	if err := errors.Join(os.Remove(filepath.Join(b.file.Data, unfinishedFile)), durable.SyncDir(b.file.Data)); err != nil {
		return err
	}
	b.log.Info("first start complete")
	return nil
}

func textArguments(given map[string]string, arguments ...model.Argument) []model.Argument {
	for name, text := range given {
		arguments = append(arguments, model.Argument{Name: name, Value: model.String(text)})
	}
	return arguments
}

// retry repeats a step, with exponential backoff, for as long as waiting may help.
func (b *bootstrap) retry(ctx context.Context, message string, step func(context.Context) error) error {
	passing := []model.ErrorKind{model.KindUnavailable, model.KindTimeout, model.KindUnknownFate, model.KindConflict, model.KindExhausted}
	for wait := 250 * time.Millisecond; ; wait = min(2*wait, 10*time.Second) {
		attempt, cancel := context.WithTimeout(ctx, 30*time.Second)
		err := step(attempt)
		late := attempt.Err() != nil
		cancel()
		if err == nil || ctx.Err() != nil || !late && !slices.Contains(passing, model.KindOf(err)) {
			return err
		}
		b.log.Warn(message, "error", err, "retry_in", wait)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
