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

	"banyan/internal/sys/atomicfile"
	"banyan/internal/sys/diskspace"
)

// fileHeader precedes the bytes of a file. A header without a name ends a series of files.
type fileHeader struct {
	Name string    `json:"name,omitempty"` // relative to the node's directory
	Size int64     `json:"size,omitempty"`
	Time time.Time `json:"time,omitzero"` // of the last modification
	// Writes identifies the state of a cache within one term, and is 0 for other files.
	Writes uint64 `json:"writes,omitempty"`
}

const (
	chunkBytes   = 1 << 20
	chunkTimeout = time.Minute
	// prepareTimeout is how long the sender may take to copy a database before sending it.
	prepareTimeout = 10 * time.Minute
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
	if err := errors.Join(conn.SetDeadline(time.Now().Add(chunkTimeout)), send(conn, &header)); err != nil {
		return err
	}
	return copyChunks(conn, conn, file, header.Size)
}

// copyChunks copies size bytes. It renews the deadline for each chunk, so it gives up only when the
// connection stalls.
func copyChunks(conn net.Conn, to io.Writer, from io.Reader, size int64) error {
	for ; size > 0; size -= chunkBytes {
		if err := conn.SetDeadline(time.Now().Add(chunkTimeout)); err != nil {
			return err
		}
		if _, err := io.CopyN(to, from, min(size, chunkBytes)); err != nil {
			return err
		}
	}
	return nil
}

// receiveFiles writes a series of files durably below dir, and calls done after each.
func receiveFiles(conn net.Conn, dir string, done func(header *fileHeader, path string) error) error {
	for {
		var header fileHeader
		if err := errors.Join(conn.SetDeadline(time.Now().Add(prepareTimeout)), receive(conn, &header)); err != nil || header.Name == "" {
			return err
		}
		if !filepath.IsLocal(header.Name) {
			return errBadMessage
		}
		path := filepath.Join(dir, header.Name)
		if err := atomicfile.MakeDirs(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := diskspace.Check(dir, header.Size, diskspace.ForAlerts); err != nil {
			return err
		}
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		err = copyChunks(conn, file, conn, header.Size)
		if err == nil {
			err = os.Chtimes(path, header.Time, header.Time) // which marks the copy as current
		}
		if err = errors.Join(err, atomicfile.Sync(file), file.Close(), atomicfile.SyncDir(filepath.Dir(path))); err != nil {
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
	return atomicfile.SyncDir(filepath.Dir(name))
}
