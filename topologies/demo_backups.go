package topologies

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"banyan/model"
	"banyan/server"
	"banyan/store/backup"
)

// shareRecoveryKey gives the city's nodes one recovery key, so that each sends backups to the tier above.
func shareRecoveryKey(ctx context.Context, n *Network) error {
	key, err := recoveryKeyIn(n.cfg.Dir)
	if err != nil {
		return err
	}
	for i := range n.topology.Nodes {
		client, err := n.Client(ctx, n.topology.Nodes[i].Name, server.AdminName)
		if err != nil {
			return err
		}
		_, err = client.call(ctx, model.MustPath("/system"), "set_recovery", map[string]string{"recipient": key.Recipient()})
		client.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// recoveryKeyIn returns the key that an earlier run has left in a directory, or else stores a new one there.
func recoveryKeyIn(dir string) (backup.Key, error) {
	file := filepath.Join(dir, "recovery.key")
	text, err := os.ReadFile(file)
	if err == nil {
		return backup.ParseKey(strings.TrimSpace(string(text)))
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return backup.Key{}, err
	}

	key, err := backup.NewKey()
	if err != nil {
		return key, err
	}
	return key, os.WriteFile(file, []byte(key.Reveal()+"\n"), 0o600)
}
