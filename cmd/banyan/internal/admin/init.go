package admin

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/server"
	"banyan/store/backup"

	"github.com/spf13/cobra"
)

const configName = setup.ConfigName

func newInit(c *cli.Invocation) *cobra.Command {
	var dir, name, api, links, keyFile string
	var hosts []string
	cmd := &cobra.Command{
		Use:   "init --dir DIR --name NAME",
		Short: "Create a node and print the administrator's password",
		Long: `Create a node's data directory: its identity, database, first administrator ("admin"), and
the node.yaml that "banyan serve" reads.

The generated password is printed once, on standard output. The recovery key, which decrypts
backups, is printed once on standard error or written to --recovery-key; the node does not
store it. --host lists the names and addresses for the API certificate.`,
		Example: `  banyan init --dir /var/lib/banyan --name berlin --host berlin.example
  banyan init --dir second --name second --api 127.0.0.1:8543 --links 127.0.0.1:7543    # beside another node
  banyan init --dir ./hq --name hq --api 0.0.0.0:8443 --links 0.0.0.0:7443 --host hq.example --host 10.0.0.5`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dir == "" || name == "" {
				return cli.Usagef(cmd, "a node needs --dir DIR and --name NAME")
			}
			if err := model.CheckName(name); err != nil {
				return cli.Usagef(cmd, "--name: %v", err)
			}
			for flag, address := range map[string]string{"--api": api, "--links": links} {
				if _, _, err := net.SplitHostPort(address); err != nil {
					return cli.Usagef(cmd, "%s: %q is not HOST:PORT", flag, address)
				}
			}
			if err := (&server.Listeners{API: api, Links: links}).CheckPorts(); err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if keyFile != "" && setup.Contains(dir, keyFile) {
				return cli.Usagef(cmd, "--recovery-key: %s is in the node's data directory and would be lost with it: choose a file elsewhere", keyFile)
			}
			return initNode(c, cmd, server.InitConfig{Dir: dir, Name: name, Hosts: setup.DefaultHosts(api, hosts), Version: c.Version}, keyFile, setup.NodeFile(name, api, links))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "data directory to create")
	flags.StringVar(&name, "name", "", "name of the node")
	flags.StringSliceVar(&hosts, "host", nil, "name or address for the API certificate (default this machine, and the address in --api if it has one); may be repeated")
	flags.StringVar(&api, "api", "127.0.0.1:8443", "API listen address; each node on a host needs its own port")
	flags.StringVar(&links, "links", "127.0.0.1:7443", "listen address for links from other nodes, which may be that of --api; each node on a host needs its own port")
	flags.StringVar(&keyFile, "recovery-key", "", "write the recovery key to this new `FILE` instead of printing it")
	return cmd
}

func initNode(c *cli.Invocation, cmd *cobra.Command, cfg server.InitConfig, keyFile string, content []byte) error {
	key, err := backup.NewKey()
	if err != nil {
		return err
	}
	cfg.Recipient = key.Recipient()
	if keyFile != "" { // first, so that no node exists whose backups cannot be decrypted
		if err := writeKeyFile(keyFile, key); err != nil {
			return err
		}
	}
	created, err := server.InitNode(cmd.Context(), cfg)
	if created.Password == "" {
		if keyFile != "" {
			_ = os.Remove(keyFile) // the key belongs to no node
		}
		return err
	}
	file := filepath.Join(cfg.Dir, configName)
	if problem := atomicfile.Create(file, content, 0o600); problem != nil && !errors.Is(problem, fs.ErrExist) { // an existing file is kept
		c.Note("%s could not be written. This belongs in it:\n%s", cli.Clean(file), content)
		err = errors.Join(err, model.Errorf(model.KindInternal, "the node was created, but has no configuration file: %w", problem))
	}
	// Print the password even after an error: without it nobody could log in.
	printErr := printInit(c, &cfg, created, key, keyFile, content)
	return cmp.Or(err, printErr)
}

// printInit prints the new node and its one-time secrets.
func printInit(c *cli.Invocation, cfg *server.InitConfig, created server.InitResult, key backup.Key, keyFile string, content []byte) error {
	if c.JSON {
		form := InitJSON{cfg.Name, created.NodeID.String(), filepath.Join(cfg.Dir, configName), created.AdminName, created.Password, key.Reveal(), key.Recipient()}
		if keyFile != "" {
			form.Key = ""
		}
		return c.PrintJSON(form)
	}
	dir := cli.Clean(cfg.Dir)
	c.Note("Created node %s (%s) in %s. Run it with `banyan serve --dir %s`, then log in:", cli.Clean(cfg.Name), created.NodeID.Short(), dir, dir)
	c.Note("  banyan login %s --ca %s --name %s", cli.Clean(setup.LoginAddress(content, cfg.Hosts)), cli.Clean(filepath.Join(cfg.Dir, "ca.pem")), created.AdminName)
	if keyFile != "" {
		c.Note("The recovery key, which decrypts the node's backups, is in %s. Store it away from the node.", cli.Clean(keyFile))
	} else {
		c.Note("This recovery key decrypts the node's backups, and is shown only once. Store it away from the node:\n  %s", key.Reveal())
	}
	c.Note("The administrator's password is also shown only once:")
	return c.Printf("%s\n", created.Password)
}

// InitJSON is what "banyan init --json" prints.
type InitJSON struct {
	Name      string `json:"name"`
	ID        string `json:"id"`
	Config    string `json:"config"`
	User      string `json:"user"`
	Password  string `json:"password"`
	Key       string `json:"recovery_key,omitempty"`
	Recipient string `json:"recovery_recipient"`
}
