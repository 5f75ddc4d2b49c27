package admin

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server"
	"banyan/store/backup"

	"github.com/spf13/cobra"
)

// maxKeyFile bounds a file with a recovery key, which may have comments.
const maxKeyFile = 4 << 10

func newRestore(c *cli.Invocation) *cobra.Command {
	var dir, keyFile, api, links string
	var hosts []string
	var proxy cli.ProxyFlags
	var access server.RestoredAccess
	cmd := &cobra.Command{
		Use:   "restore FILE|TOKEN --dir DIR",
		Short: "Restore a node from a backup",
		Long: `Restore a node with its ID, keys and settings. DIR must not exist, or contain only hidden
files. The source is a FILE from "banyan backup", or a TOKEN from "banyan recover" on a node
that holds a backup; - reads the token from standard input. The recovery key is read from
--key-file, a prompt or standard input, never from an argument.

Start the node with "banyan serve --dir DIR"; it begins a new epoch and its links reconnect
automatically. Changes made after the backup are lost, but revocations are applied from the
node's record of them: a *.revocations file from its backup_dir, which must be beside FILE.
A TOKEN needs none. Without a record, the command lists the users, tokens and links that would
return, and needs --credentials: keep lets them all work, and hold makes users and tokens wait
for "banyan users release". Held tokens still deliver readings and events.

The API certificate keeps its names and gains the address that the node listens on. If that is
0.0.0.0, it gains localhost: give the new machine's name or address with --host.`,
		Example: `  banyan restore berlin.banyan --dir /var/lib/banyan --key-file berlin.key
  banyan restore - --dir /var/lib/banyan --key-file berlin.key < token
  banyan restore berlin.banyan --dir new --api 127.0.0.1:8543 --links 127.0.0.1:7543 < berlin.key
  banyan restore old.banyan --dir new --key-file berlin.key --credentials hold --release admin`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if dir == "" {
				return cli.Usagef(cmd, "give --dir DIR, the node's new directory")
			}
			if err := backup.CheckHosts(hosts); err != nil {
				return cli.Usagef(cmd, "--host: %v", err)
			}
			if err := checkAccessFlags(cmd, &access); err != nil {
				return err
			}
			from := args[0]
			if from == "-" {
				if keyFile == "" {
					return cli.Usagef(cmd, "the token is read from standard input, so give the key with --key-file")
				}
				var err error
				if from, err = c.ReadInput(); err != nil {
					return err
				}
			}
			key, err := recoveryKey(c, keyFile)
			if err != nil {
				return err
			}
			fetch, err := fetchSettings(&proxy, c, cmd, strings.TrimSpace(from))
			if err != nil {
				return err
			}
			return restore(c, cmd, from, fetch, &access, backup.Restoring{Dir: dir, Key: key, API: api, Links: links, Hosts: hosts, Now: func() model.Time { return model.TimeOf(time.Now()) }})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "`DIR` to restore to; it must not exist, or contain only hidden files")
	flags.StringVar(&keyFile, "key-file", "", "`FILE` with the recovery key")
	flags.StringVar(&api, "api", "", "API listen address `HOST:PORT`, overriding the one in the backup")
	flags.StringVar(&links, "links", "", "link listen address `HOST:PORT`, overriding the one in the backup")
	flags.StringSliceVar(&hosts, "host", nil, "further name or address for the API certificate; may be repeated")
	addAccessFlags(cmd, &access)
	proxy.Add(cmd)
	return cmd
}

// restore restores from a file or from a token. With a token, it downloads the backup first and
// deletes it afterwards.
func restore(c *cli.Invocation, cmd *cobra.Command, file string, fetch *server.Fetch, access *server.RestoredAccess, r backup.Restoring) error {
	progress := c.Progress()
	r.Tell = progress.Of
	r.Prepare = access.Prepare
	locateRecords(access, file, fetch != nil)
	if fetch != nil {
		if err := backup.CheckBare(r.Dir); err != nil {
			return err // fail before the token is used
		}
		var err error
		if fetch.Dir, err = FetchDir(r.Dir); err != nil {
			return cli.WithOp("restore", err)
		}
		defer os.RemoveAll(fetch.Dir)
		fetch.Key, fetch.Tell = r.Key, progress.Of
		file, err = server.FetchBackup(cmd.Context(), *fetch)
		progress.End()
		if err != nil {
			return cli.WithOp("fetch the backup", err)
		}
		token, _ := pki.ParseToken(fetch.Token) // it has just worked
		r.Holder = token.Node.String()
		r.HolderAddresses = token.Addresses
	}
	var done backup.Restored
	err := cli.ExposedKeys.While(cmd.Context(), func() (err error) {
		done, err = backup.Restore(cmd.Context(), file, r)
		return err
	})
	progress.End()
	if err != nil {
		listReturning(c, access)
		return cli.WithOp("restore", err)
	}
	if c.JSON {
		return c.PrintJSON(struct {
			Dir      string         `json:"dir"`
			Node     model.NodeID   `json:"node"`
			Name     string         `json:"name"`
			Made     model.Time     `json:"made"`
			Revision model.Revision `json:"revision"`
			Contexts int            `json:"contexts"`
			Config   string         `json:"config"`
			Restore  string         `json:"restore"`
			Access   any            `json:"access"`
		}{r.Dir, done.Node, done.Name, done.Made, done.Revision, done.Contexts, done.Config, done.Restore.ID.String(), access.Outcome})
	}
	noteAccess(c, access, done.Made)
	return c.Printf("restored %s (%s) of %s in %s; `banyan serve --dir %s` runs it\n",
		cli.Clean(done.Name), done.Node.Short(), done.Made.Std().Format(time.RFC3339), cli.Clean(r.Dir), cli.Clean(r.Dir))
}

// FetchDir creates a temporary directory for downloading a backup, on the same disk as dir. It is
// inside dir if that exists, since a service user may not write elsewhere, and otherwise beside it.
func FetchDir(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(dir); err != nil {
		dir = filepath.Dir(dir)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return "", err
		}
	}
	return os.MkdirTemp(dir, ".banyan-fetched-*")
}

// recoveryKey reads the recovery key from a file, from a prompt without echo, or from standard input.
func recoveryKey(c *cli.Invocation, file string) (backup.Key, error) {
	if file != "" {
		return readKeyFile(file)
	}
	var text string
	var err error
	if terminal := c.Typist(); terminal != nil {
		text, err = c.AskUnseen(terminal, "Recovery key: ")
	} else {
		text, err = c.ReadInput()
	}
	if err != nil {
		return backup.Key{}, err
	}
	return backup.ParseKey(text)
}

func readKeyFile(name string) (backup.Key, error) {
	file, err := os.Open(name)
	if err != nil {
		return backup.Key{}, &model.Error{Kind: model.KindNotFound, Op: "read the recovery key", Err: err}
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxKeyFile+1))
	if err != nil || len(text) > maxKeyFile {
		return backup.Key{}, errors.Join(err, model.Errorf(model.KindInvalid, "%s does not contain a recovery key", filepath.Base(name)))
	}
	return backup.ParseKey(strings.TrimSpace(string(text)))
}

var tokenForm = regexp.MustCompile(`^banyan[0-9]+\.`)

// fetchSettings returns the download settings if from is a token, and nil if it is a file.
func fetchSettings(p *cli.ProxyFlags, c *cli.Invocation, cmd *cobra.Command, from string) (*server.Fetch, error) {
	if _, err := os.Stat(from); err == nil || !tokenForm.MatchString(from) {
		return nil, nil //nolint:nilnil // there is nothing to fetch
	}
	f := &server.Fetch{Token: from, Proxy: peering.Proxy{URL: p.URL, User: p.User}}
	if p.User == "" && p.File == "" {
		return f, nil
	}
	if p.URL == "" || p.User == "" {
		return nil, cli.Usagef(cmd, "--proxy-user requires --proxy, and --proxy-password-file requires both")
	}
	var err error
	f.Proxy.Password, err = p.Password(c, cmd)
	return f, err
}
