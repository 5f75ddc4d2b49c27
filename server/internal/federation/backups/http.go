package backups

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"

	"banyan/internal/rest"
	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/store/backup"
)

// serveBackup serves GET /backup: it makes an encrypted backup and sends it. The headers have the
// length and digest, so the client can detect truncation.
func (b *Backups) serveBackup(w http.ResponseWriter, r *http.Request) {
	dir, err := os.MkdirTemp(b.Config.Dir, backup.ScratchPrefix+"*")
	if err != nil {
		b.refuse(w, model.Errorf(model.KindInternal, "temporary storage for the backup cannot be created: %w", err))
		return
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, b.Config.Name+BackupSuffix)
	with := contentsAskedFor(r.URL.Query())
	m, size, err := b.MakeForDownload(r.Context(), file, with)
	if refusal, is := errors.AsType[*model.Error](err); is && refusal.Kind == model.KindExhausted && with != (Contents{}) {
		refusal.Remedy += "; or leave out events and history with `banyan backup --settings-only`"
	}
	if err != nil {
		b.refuse(w, rest.Interrupted(r.Context(), err))
		return
	}
	sum, err := digestOf(file)
	if err != nil {
		b.refuse(w, err)
		return
	}
	made, err := diskspace.Consume(file) // the client may write to the same disk
	if err != nil {
		b.refuse(w, err)
		return
	}
	defer made.Close()
	setHeaders(w, b.Config.Name+"-"+m.Made.Std().Format("20060102T150405Z")+BackupSuffix, size, sum)
	if _, err := io.Copy(w, made); err != nil {
		b.Log.Warn("a backup download was interrupted", "error", err)
	}
}

// ServeBytes sends a small file in the way of a backup.
func ServeBytes(w http.ResponseWriter, name string, content []byte) {
	sum := sha256.Sum256(content)
	setHeaders(w, name, int64(len(content)), sum[:])
	_, _ = w.Write(content) // the client notices what is missing
}

func setHeaders(w http.ResponseWriter, name string, size int64, sum []byte) {
	header := w.Header()
	header.Set("Content-Type", "application/octet-stream")
	header.Set("Content-Length", strconv.FormatInt(size, 10))
	header.Set("Content-Disposition", `attachment; filename="`+name+`"`)
	header.Set("Cache-Control", "no-store")
	header.Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(sum)+":") // RFC 9530
}

// contentsAskedFor reads the query of a download. It has events and history, unless settings_only
// is given. The parameters events and history override that for one part.
func contentsAskedFor(query url.Values) Contents {
	option := func(name string, otherwise bool) bool {
		if !query.Has(name) {
			return otherwise
		}
		return query.Get(name) != "false"
	}
	whole := !option("settings_only", false)
	return Contents{Events: option("events", whole), History: option("history", whole)}
}

func digestOf(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return sum.Sum(nil), err
}

func (b *Backups) refuse(w http.ResponseWriter, err error) {
	if model.KindOf(err) == model.KindInternal {
		b.Log.Error("a backup cannot be sent", "error", err)
		err = model.Errorf(model.KindInternal, "an internal error; the log of %s has the detail", b.Config.Name)
	}
	rest.Refuse(w, err)
}
