package enrolment

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"time"

	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/peering"
	"banyan/peering/dialing"
	"banyan/pki"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/links"
	"banyan/store/backup"

	"github.com/hashicorp/go-hclog"
)

// Fetch says which stored backup to fetch.
type Fetch struct {
	Token string // issued by the node that stores it
	Proxy peering.Proxy
	Key   backup.Key
	// Dir is a directory with enough free space for the backup. On failure, new files in it are
	// removed.
	Dir  string
	Tell backup.Tell
}

// FetchBackup downloads a backup stored on another node, using that node's token and the recovery
// key, and returns the file's path. It connects with a temporary identity, since the node's real
// one is inside the backup.
func FetchBackup(ctx context.Context, f Fetch) (file string, err error) {
	token, err := pki.ParseToken(f.Token)
	if err != nil {
		return "", err
	}
	if !token.Recovery {
		return "", &model.Error{
			Kind: model.KindInvalid, Detail: "this is an invitation to a link, not a token for a backup", Remedy: "create one with `banyan recover LINK` on the node that stores the backup",
		}
	}
	if err := token.CheckExpiry(time.Now()); err != nil {
		return "", err
	}
	if err := links.CheckProxy(f.Proxy.URL, f.Proxy.User); err != nil {
		return "", err
	}
	scratch, err := os.MkdirTemp("", "banyan-fetch-*")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(scratch)
	authority, err := pki.Create(scratch, "recovery", time.Now())
	if err != nil {
		return "", err
	}
	leaf, err := authority.LinkLeaf(pki.LeafConfig{Lifetime: time.Hour})
	if err != nil {
		return "", err
	}
	hub := peering.NewHub(peering.HubConfig{Certificate: leaf.Current, Dial: dialing.New(dialing.Config{}), Logger: hclog.NewNullLogger()})
	file = filepath.Join(f.Dir, ".fetched"+backups.BackupSuffix)
	err = backup.PutFile(file, func(to *os.File) error {
		return hub.Fetch(ctx, peering.Fetching{
			Token: token, Proxy: f.Proxy, Self: authority.ID(), Answer: f.Key.Answer,
			Begin: func(size int64) (io.Writer, error) {
				return &progressWriter{to: to, total: size, report: f.Tell}, diskspace.Check(f.Dir, size, diskspace.ForEvents)
			},
			Done: to.Sync,
		})
	})
	return file, err
}

// progressWriter reports how many bytes have been written.
type progressWriter struct {
	to          io.Writer
	done, total int64
	report      backup.Tell
}

// Write implements io.Writer.
func (f *progressWriter) Write(b []byte) (int, error) {
	n, err := f.to.Write(b)
	f.done += int64(n)
	if f.report != nil {
		f.report(backup.Progress{Doing: "fetching", Done: f.done, Total: f.total})
	}
	return n, err
}
