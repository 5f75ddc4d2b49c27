package backups

import (
	"crypto/sha256"
	"encoding/base64"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"

	"banyan/backup"
	"banyan/internal/diskspace"
	"banyan/model"
	"banyan/rest"
)

// serveBackup serves GET /backup: it makes an encrypted backup and sends it. ?events adds the event
// logs, and ?history the history. The headers have the length and digest, so the client can detect
// truncation.
func (b *Backups) serveBackup(w http.ResponseWriter, r *http.Request) {
	dir, err := os.MkdirTemp(b.Config.Dir, backup.ScratchPrefix+"*")
	if err != nil {
		b.refuse(w, model.Errorf(model.KindInternal, "temporary storage for the backup cannot be created: %w", err))
		return
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, b.Config.Name+BackupSuffix)
	why := ForDownload
	if r.URL.Query().Has("events") {
		why = ForDownloadWithEvents
	}
	if r.URL.Query().Has("history") {
		why |= withHistory
	}
	m, size, err := b.Make(r.Context(), file, why)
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
	header := w.Header()
	header.Set("Content-Type", "application/octet-stream")
	header.Set("Content-Length", strconv.FormatInt(size, 10))
	header.Set("Content-Disposition", `attachment; filename="`+b.Config.Name+"-"+m.Made.Std().Format("20060102T150405Z")+BackupSuffix+`"`)
	header.Set("Cache-Control", "no-store")
	header.Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(sum)+":") // RFC 9530
	if _, err := io.Copy(w, made); err != nil {
		b.Log.Warn("a backup download was interrupted", "error", err)
	}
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
