package failover

import (
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"banyan/durable"
	"banyan/internal/diskspace"
)

// fileHeader precedes the bytes of a file. One without a name ends a series.
type fileHeader struct {
	Name string    `json:"name,omitempty"` // relative to the node's directory
	Size int64     `json:"size,omitempty"`
	Time time.Time `json:"time,omitzero"` // of the last modification
	// Writes identifies the state of a cache within one term, and is 0 for other files.
	Writes uint64 `json:"writes,omitempty"`
}

const (
	filePiece   = 1 << 20
	pieceWithin = time.Minute
	// prepareWithin is how long the sender may take to copy a database before sending it.
	prepareWithin = 10 * time.Minute
)

// listFiles lists a file, or the files below a folder. Hidden and partial ones are left out.
func listFiles(dir, name string) (files []fileHeader, err error) {
	err = fs.WalkDir(os.DirFS(dir), name, func(name string, e fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = e.Info()
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		hiddenOrPartial := strings.HasPrefix(e.Name(), ".") || filepath.Ext(name) == ".part"
		if info.Mode().IsRegular() && !hiddenOrPartial {
			files = append(files, fileHeader{Name: name, Size: info.Size(), Time: info.ModTime()})
		}
		return nil
	})
	return files, err
}

func sendFile(conn net.Conn, path string, header fileHeader) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	header.Size, header.Time = info.Size(), info.ModTime()
	if err := errors.Join(conn.SetDeadline(time.Now().Add(pieceWithin)), send(conn, &header)); err != nil {
		return err
	}
	return copyPieces(conn, conn, file, header.Size)
}

// copyPieces copies size bytes, and gives up only when the connection stalls.
func copyPieces(conn net.Conn, to io.Writer, from io.Reader, size int64) error {
	for ; size > 0; size -= filePiece {
		if err := conn.SetDeadline(time.Now().Add(pieceWithin)); err != nil {
			return err
		}
		if _, err := io.CopyN(to, from, min(size, filePiece)); err != nil {
			return err
		}
	}
	return nil
}

// receiveFiles writes a series of files durably below dir, and calls done after each.
func receiveFiles(conn net.Conn, dir string, done func(header *fileHeader, path string) error) error {
	for {
		var header fileHeader
		if err := errors.Join(conn.SetDeadline(time.Now().Add(prepareWithin)), receive(conn, &header)); err != nil || header.Name == "" {
			return err
		}
		if !filepath.IsLocal(header.Name) {
			return errBadMessage
		}
		path := filepath.Join(dir, header.Name)
		if err := durable.MakeDirs(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := diskspace.Check(dir, header.Size, diskspace.ForAlerts); err != nil {
			return err
		}
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		err = copyPieces(conn, file, conn, header.Size)
		if err == nil {
			err = os.Chtimes(path, header.Time, header.Time) // which marks the copy as current
		}
		if err = errors.Join(err, durable.Sync(file), file.Close(), durable.SyncDir(filepath.Dir(path))); err != nil {
			return err
		}
		if err := done(&header, path); err != nil {
			return err
		}
	}
}

// removeDatabase durably removes a SQLite file with its write-ahead log, or a folder of such files.
// The log goes only after the file, which would lack its latest commits without it.
func removeDatabase(name string) error {
	for _, suffix := range []string{"", "-wal", "-shm"} {
		if err := os.RemoveAll(name + suffix); err != nil {
			return err
		}
	}
	return durable.SyncDir(filepath.Dir(name))
}
