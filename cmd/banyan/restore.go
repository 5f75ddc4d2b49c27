package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"banyan/backup"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server"

	"github.com/spf13/cobra"
)

// maxKeyFile bounds a file with a recovery key, which may have comments.
const maxKeyFile = 4 << 10

func newRestore(c *cli) *cobra.Command {
	var dir, keyFile, api, links string
	var hosts []string
	var proxy proxyFlags
	cmd := &cobra.Command{
		Use:   "restore FILE|TOKEN --dir DIR",
		Short: "Restore a node from a backup",
		Long: `Restore a node with its ID, keys and settings. DIR must not exist, or contain only hidden
files. The source is a FILE from "banyan backup", or a TOKEN from "banyan recover" on a node
that holds a backup; - reads the token from standard input. The recovery key is read from
--key-file, a prompt or standard input, never from an argument.

Start the node with "banyan serve --dir DIR"; it begins a new epoch and its links reconnect
automatically. Changes made after the backup are lost, including revocations, so review
users, tokens and links.

The API certificate keeps its names and gains the address that the node listens on. If that is
0.0.0.0, it gains localhost: give the new machine's name or address with --host.`,
		Example: `  banyan restore berlin.banyan --dir /var/lib/banyan --key-file berlin.key
  banyan restore - --dir /var/lib/banyan --key-file berlin.key < token
  banyan restore berlin.banyan --dir new --api 127.0.0.1:8543 --links 127.0.0.1:7543 < berlin.key`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if dir == "" {
				return usagef(cmd, "give --dir DIR, the node's new directory")
			}
			if err := backup.CheckHosts(hosts); err != nil {
				return usagef(cmd, "--host: %v", err)
			}
			from := args[0]
			if from == "-" {
				if keyFile == "" {
					return usagef(cmd, "the token is read from standard input, so give the key with --key-file")
				}
				var err error
				if from, err = c.readInput(); err != nil {
					return err
				}
			}
			key, err := c.recoveryKey(keyFile)
			if err != nil {
				return err
			}
			fetch, err := proxy.fetch(c, cmd, strings.TrimSpace(from))
			if err != nil {
				return err
			}
			return c.restore(cmd, from, fetch, backup.Restoring{Dir: dir, Key: key, API: api, Links: links, Hosts: hosts, Now: func() model.Time { return model.TimeOf(time.Now()) }})
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "`DIR` to restore to; it must not exist, or contain only hidden files")
	flags.StringVar(&keyFile, "key-file", "", "`FILE` with the recovery key")
	flags.StringVar(&api, "api", "", "API listen address `HOST:PORT`, overriding the one in the backup")
	flags.StringVar(&links, "links", "", "link listen address `HOST:PORT`, overriding the one in the backup")
	flags.StringSliceVar(&hosts, "host", nil, "further name or address for the API certificate; may be repeated")
	proxy.add(cmd)
	return cmd
}

// restore restores from a file or from a token. With a token, it downloads the backup first and
// deletes it afterwards.
func (c *cli) restore(cmd *cobra.Command, file string, fetch *server.Fetch, r backup.Restoring) error {
	shown := c.progress()
	r.Tell = shown.of
	if fetch != nil {
		if err := backup.CheckBare(r.Dir); err != nil {
			return err // fail before the token is used
		}
		var err error
		if fetch.Dir, err = fetchDir(r.Dir); err != nil {
			return about("restore", err)
		}
		defer os.RemoveAll(fetch.Dir)
		fetch.Key, fetch.Tell = r.Key, shown.of
		file, err = server.FetchBackup(cmd.Context(), *fetch)
		shown.end()
		if err != nil {
			return about("fetch the backup", err)
		}
		token, _ := pki.ParseToken(fetch.Token) // it has just worked
		r.Holder, r.HolderAddresses = token.Node.String(), token.Addresses
	}
	var done backup.Restored
	err := exposed.while(cmd.Context(), func() (err error) {
		done, err = backup.Restore(cmd.Context(), file, r)
		return err
	})
	shown.end()
	if err != nil {
		return about("restore", err)
	}
	if c.json {
		return c.printJSON(struct {
			Dir      string         `json:"dir"`
			Node     model.NodeID   `json:"node"`
			Name     string         `json:"name"`
			Made     model.Time     `json:"made"`
			Revision model.Revision `json:"revision"`
			Contexts int            `json:"contexts"`
			Config   string         `json:"config"`
			Restore  string         `json:"restore"`
		}{r.Dir, done.Node, done.Name, done.Made, done.Revision, done.Contexts, done.Config, done.Restore.ID.String()})
	}
	c.note("Changes made after %s are missing, and access revoked since then is valid again: check users, tokens and links.", done.Made.Std().Format(time.RFC3339))
	return c.printf("restored %s (%s) of %s in %s; `banyan serve --dir %s` runs it\n",
		clean(done.Name), done.Node.Short(), done.Made.Std().Format(time.RFC3339), clean(r.Dir), clean(r.Dir))
}

// fetchDir creates a temporary directory for downloading a backup, on the same disk as dir. It is
// inside dir if that exists, since a service user may not write elsewhere, and otherwise beside it.
func fetchDir(dir string) (string, error) {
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

// about adds the operation to an error that names none.
func about(op string, err error) error {
	var e *model.Error
	if !errors.As(err, &e) {
		return &model.Error{Kind: model.KindOf(err), Op: op, Err: err}
	}
	told := *e
	if told.Op == "" {
		told.Op = op
	}
	return &told
}

// recoveryKey reads the recovery key from a file, from a prompt without echo, or from standard input.
func (c *cli) recoveryKey(file string) (backup.Key, error) {
	if file != "" {
		return readKeyFile(file)
	}
	var text string
	var err error
	if person := c.typist(); person != nil {
		text, err = c.askUnseen(person, "Recovery key: ")
	} else {
		text, err = c.readInput()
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

// fetch returns the download settings if from is a token, and nil if it is a file.
func (p *proxyFlags) fetch(c *cli, cmd *cobra.Command, from string) (*server.Fetch, error) {
	if _, err := os.Stat(from); err == nil || !tokenForm.MatchString(from) {
		return nil, nil //nolint:nilnil // there is nothing to fetch
	}
	f := &server.Fetch{Token: from, Proxy: peering.Proxy{URL: p.url, User: p.user}}
	if p.user == "" && p.file == "" {
		return f, nil
	}
	if p.url == "" || p.user == "" {
		return nil, usagef(cmd, "--proxy-user requires --proxy, and --proxy-password-file requires both")
	}
	var err error
	f.Proxy.Password, err = p.password(c, cmd)
	return f, err
}
