package admin

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"
	"banyan/server"

	"github.com/spf13/cobra"
)

func newIdentityReset(c *cli.Invocation) *cobra.Command {
	var cfg server.InitConfig
	cmd := &cobra.Command{
		Use:   "reset --dir DIR --name NAME",
		Short: "Turn a copy of a node into a new node",
		Long: `Turn a stopped copy of a node, such as a copied SD card, into a new, empty node with its own
ID, keys, administrator's password and recovery key. These are printed as by "banyan init".

node.yaml gets the new name, and the folders of profiles, programs and MIB modules stay. All
else, including devices, users, links and history, is moved to a folder .before-reset-TIME
in DIR. It holds the original's keys, so delete it once you are sure that this was the copy.`,
		Example: "  sudo -u banyan banyan identity reset --dir /var/lib/banyan --name bremen",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cfg.Dir == "" || cfg.Name == "" {
				return cli.Usagef(cmd, "the new node needs --dir DIR and --name NAME")
			}
			if err := model.CheckName(cfg.Name); err != nil {
				return cli.Usagef(cmd, "--name: %v", err)
			}
			for _, host := range cfg.Hosts {
				if err := pki.CheckHost(host); err != nil {
					return cli.Usagef(cmd, "--host: %v", err)
				}
			}
			return resetIdentity(c, cmd, cfg)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&cfg.Dir, "dir", "", "data directory of the copy")
	flags.StringVar(&cfg.Name, "name", "", "name of the new node")
	flags.StringSliceVar(&cfg.Hosts, "host", nil, "further name or address for the API certificate; may be repeated")
	return cmd
}

func resetIdentity(c *cli.Invocation, cmd *cobra.Command, cfg server.InitConfig) error {
	path := filepath.Join(cfg.Dir, configName)
	file, err := server.LoadFile(path)
	if err != nil {
		return err
	}
	if !sameDirectory(file.Data, cfg.Dir) { // it may still name the original's
		return &model.Error{Kind: model.KindInvalid, Detail: path + " names another data directory, " + file.Data, Remedy: "if the copy's data is in " + cfg.Dir + ", set `data: .` there"}
	}
	content := regexp.MustCompile(`(?m)^name:.*$`).ReplaceAllLiteral([]byte(file.Source), []byte("name: "+strconv.Quote(cfg.Name)))
	if renamed, err := server.ParseFile(path, content); err != nil || renamed.Name != cfg.Name {
		return &model.Error{Kind: model.KindInvalid, Detail: "the name in " + path + " cannot be replaced", Remedy: "set it to " + cfg.Name + ", and repeat the command"}
	}

	aside, err := server.SetAside(cfg.Dir)
	if err != nil {
		return err
	}
	c.Note("The keys and data of %s are now in %s. Delete it once you are sure that this was the copy.", cli.Clean(file.Name), cli.Clean(aside))
	if err := atomicfile.Replace(filepath.Join(aside, configName), []byte(file.Source), 0o600); err != nil {
		return err
	}
	if err := atomicfile.Replace(path, content, 0o600); err != nil {
		return err
	}
	if err := setup.MarkReset(cfg.Dir); err != nil {
		return err
	}

	cfg.Hosts = setup.CertificateHosts(file.Listeners.API, cfg.Hosts)
	return initNode(c, cmd, cfg, "", content)
}

func sameDirectory(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}
