package admin

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/text/charset"
	"banyan/model"
	"banyan/server"
	"banyan/store/backup"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const bootstrapPrefix = "BANYAN_INIT_"

// Bootstrap is one run of `banyan bootstrap`.
type Bootstrap struct {
	*cli.Invocation
	dir, config, recipient  string
	passwordFile, tokenFile string
	password, token         string
	acceptFleet             bool
	node                    newNode
	link                    firstLink
	Cluster                 firstCluster
	file                    server.File
}

func newBootstrap(c *cli.Invocation) *cobra.Command {
	b := &Bootstrap{Invocation: c}
	cmd := &cobra.Command{
		Use:   "bootstrap --dir DIR | bootstrap --config FILE",
		Short: "Run a node, creating it unattended on the first start",
		Long: `Run a node like "banyan serve". If its data directory is empty, first create it, and then
redeem an invitation or form a cluster. This is the entry point for containers. An interrupted
first start is resumed; later starts use only --dir or --config. After "banyan identity reset",
the new node redeems the invitation too.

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
	flags.BoolVar(&b.acceptFleet, "accept-fleet", false, acceptFleetUsage)
	b.node.add(cmd, "0.0.0.0")
	b.link.add(cmd)
	b.Cluster.add(cmd)
	return cmd
}

// flagsFromEnvironment sets the command's own flags that were not given.
func flagsFromEnvironment(cmd *cobra.Command) (err error) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		name := variableOf(f)
		if value := os.Getenv(name); value != "" && !f.Changed && f.Value.Set(value) != nil {
			err = cli.Usagef(cmd, "%s: %q is not a valid %s", name, value, f.Value.Type())
		}
	})
	return err
}

// warnOfUnknownVariables warns of environment variables that have the prefix but match no flag. It
// never shows a value, which may be a secret under a misspelled name.
func (b *Bootstrap) warnOfUnknownVariables(cmd *cobra.Command) {
	known := map[string]bool{bootstrapPrefix + "PASSWORD": true, bootstrapPrefix + "TOKEN": true}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { known[variableOf(f)] = true })
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, bootstrapPrefix) && !known[name] {
			b.Note("Warning: %s is unknown, and is ignored. `banyan bootstrap --help` lists the options.", cli.Clean(name))
		}
	}
}

func variableOf(f *pflag.Flag) string {
	return bootstrapPrefix + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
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
	text, ok := charset.Decode(string(raw), charset.UTF8)
	if !ok {
		return "", model.Errorf(model.KindInvalid, "the file %s is not UTF-8 text", file)
	}
	return text, nil
}

func (b *Bootstrap) runBootstrap(cmd *cobra.Command, _ []string) (err error) {
	b.warnOfUnknownVariables(cmd)
	if err := flagsFromEnvironment(cmd); err != nil {
		return err
	}
	if b.config == "" && b.dir == "" {
		return cli.Usagef(cmd, "give --dir DIR or --config FILE")
	}
	ctx := cmd.Context()
	config := cmp.Or(b.config, filepath.Join(b.dir, configName))
	b.file, err = server.LoadFile(config)
	if err != nil && (b.config != "" || setup.HoldsNode(b.dir)) {
		return err
	}
	if err == nil && b.node.lacksKeys(&b.file) {
		b.Note(keysIgnored)
	}
	if err == nil && setup.Finished(b.file.Data) {
		return serve(ctx, b.Version, config, b.file, b.afterReset())
	}
	if err := b.check(cmd); err != nil {
		return err
	}
	if b.config == "" {
		if b.file, err = setup.Configure(b.dir, b.node.file()); err != nil {
			return err
		}
	}
	b.Cluster.Invite = b.InviteSelf
	first := &setup.FirstStart{
		File: b.file, Version: b.Version, Hosts: b.node.hosts, Password: b.password, Recipient: b.recipient, Token: b.token, Join: b.link.texts(), Secrets: b.link.secrets,
		Support: b.link.support, AcceptFleet: b.acceptFleet, Cluster: b.Cluster.Cluster, Log: server.NewLogger(b.file.Log, b.file.Name).Named("bootstrap"),
	}
	if err := first.CreateNode(ctx); err != nil {
		if ctx.Err() != nil {
			return nil // stopped; the next start resumes
		}
		return err
	}
	return serve(ctx, b.Version, config, b.file, first.Finish)
}

func (b *Bootstrap) check(cmd *cobra.Command) (err error) {
	if b.password, err = secretFrom(b.passwordFile, bootstrapPrefix+"PASSWORD"); err != nil {
		return err
	}
	if b.token, err = secretFrom(b.tokenFile, bootstrapPrefix+"TOKEN"); err != nil {
		return err
	}
	// `banyan login` trims what it reads in the same way.
	b.password = strings.TrimSpace(b.password)
	b.token = strings.TrimSpace(b.token)
	switch {
	case b.password == "":
		return cli.Usagef(cmd, "the first start needs a password for admin: set %[1]sPASSWORD_FILE or %[1]sPASSWORD", bootstrapPrefix)
	case b.token == "" && b.tokenFile != "":
		return cli.Usagef(cmd, "the token in %s is empty", b.tokenFile)
	case b.token != "" && len(b.Cluster.Members) > 0:
		return cli.Usagef(cmd, "a cluster cannot redeem a token on its first start: run `banyan join` afterwards")
	}
	if b.recipient != "" {
		if err := backup.CheckRecipient(b.recipient); err != nil {
			return err
		}
	}
	if err := b.DecideGrants(cmd, b.token); err != nil {
		return err
	}
	b.link.nodeExists = b.file.Data != "" && setup.HoldsNode(b.file.Data)
	return cmp.Or(b.node.check(cmd), b.link.check(cmd, b.token, cmp.Or(b.file.Listeners.Links, b.node.links)), b.Cluster.check(cmd))
}
