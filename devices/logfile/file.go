package logfile

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"syscall"
	"time"

	"banyan/model"
)

// identity identifies a file on this machine for as long as it exists.
type identity struct{ device, inode uint64 }

func identityOf(info os.FileInfo) identity {
	s := info.Sys().(*syscall.Stat_t)
	return identity{device: uint64(s.Dev), inode: s.Ino} //nolint:unconvert // the type of Dev differs from system to system
}

func linksOf(info os.FileInfo) uint64 {
	return uint64(info.Sys().(*syscall.Stat_t).Nlink) //nolint:unconvert // its type differs from system to system
}

// checksumBytes is how many bytes at each end of the part already read are checksummed, to detect a
// reused inode.
const checksumBytes = 256

// fingerprint identifies the content of a file that was read up to offset, by checksums of up to 256
// bytes at its start and before offset.
type fingerprint struct {
	offset     int64 // the end of the last event that was read
	head, tail uint32
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func sum(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }

// matches reports whether a file matches the fingerprint, as the original or a copy.
func (v fingerprint) matches(file io.ReaderAt) bool {
	n := min(v.offset, checksumBytes)
	var buffer [checksumBytes]byte
	if _, err := file.ReadAt(buffer[:n], 0); err != nil && !errors.Is(err, io.EOF) || sum(buffer[:n]) != v.head {
		return false
	}
	got, err := file.ReadAt(buffer[:n], v.offset-n)
	readOK := err == nil || errors.Is(err, io.EOF)
	return readOK && int64(got) == n && sum(buffer[:n]) == v.tail
}

// fingerprintAt computes a file's fingerprint for a read position.
func fingerprintAt(file io.ReaderAt, offset int64) (fingerprint, error) {
	v := fingerprint{offset: offset}
	n := min(offset, checksumBytes)
	var buffer [checksumBytes]byte
	if _, err := file.ReadAt(buffer[:n], 0); err != nil {
		return v, err
	}
	v.head = sum(buffer[:n])
	_, err := file.ReadAt(buffer[:n], offset-n)
	v.tail = sum(buffer[:n])
	return v, err
}

// file is an open log file. It stays open after being renamed or deleted, because its writer may
// still have it open.
type file struct {
	handle *os.File
	id     identity
	fingerprint
	start        []byte      // the first bytes read, up to checksumBytes
	part         int64       // parts already read of an unfinished overlong text; otherwise 0
	first        model.Event // time, source and severity of the first part
	modTime      int64       // modification time, in nanoseconds
	size         int64
	verifiedSize int64 // its size when it last matched its fingerprint

	changed     time.Time // when it was last seen to change
	links       uint64    // number of hard links; 0 if deleted
	listed      bool      // the file has a name that matches the path setting
	drained     bool      // no complete event is left to read
	drainedWith flushMode // the mode in which it was drained
}

// openFile opens a regular file for reading. It does not block on a named pipe.
func openFile(path string) (*file, error) {
	handle, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	f := &file{handle: handle, changed: time.Now()}
	info, err := handle.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("it is not a regular file")
	}
	if err != nil {
		_ = handle.Close() // the file was only read, so a close error loses nothing
		return nil, err
	}
	f.id = identityOf(info)
	f.modTime = info.ModTime().UnixNano()
	f.size = info.Size()
	f.links = linksOf(info)
	return f, nil
}

func (f *file) close() { _ = f.handle.Close() } // the file was only read, so a close error loses nothing

// errReplaced means that a file no longer contains what was read from it.
var errReplaced = errors.New("the file was truncated or rewritten")

// refresh updates the file's size, and clears drained if it has changed.
func (f *file) refresh(now time.Time) error {
	info, err := f.handle.Stat()
	if err != nil {
		return err
	}
	written, size := info.ModTime().UnixNano(), info.Size()
	f.links = linksOf(info)
	if written != f.modTime || size != f.size {
		f.changed, f.drained = now, false
	}
	if size < f.offset {
		return errReplaced
	}
	f.modTime, f.size = written, size
	return nil
}

// read returns the next chunk in a new buffer, preceded by up to checksumBytes that were already
// read. before is their number.
func (f *file) read() (data []byte, before int, err error) {
	before = int(min(f.offset, checksumBytes))
	data = make([]byte, before+int(min(f.size-f.offset, chunkBytes)))
	n, err := f.handle.ReadAt(data, f.offset-int64(before))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	}
	if n < before || sum(data[:before]) != f.tail {
		return nil, 0, errReplaced
	}
	if f.offset > checksumBytes {
		var head [checksumBytes]byte
		if _, err := f.handle.ReadAt(head[:], 0); err != nil || sum(head[:]) != f.head {
			return nil, 0, errReplaced
		}
	}
	f.verifiedSize = f.size
	return data[:n], before, nil
}

// advance consumes the n bytes of data that follow the first before bytes.
func (f *file) advance(data []byte, before, n int) {
	if f.offset < checksumBytes {
		f.start = bytes.Clone(data[:min(before+n, checksumBytes)])
		f.head = sum(f.start)
	}
	f.offset += int64(n)
	f.tail = sum(data[before+n-int(min(f.offset, checksumBytes)) : before+n])
}

// skipToEnd moves the read position to the end of the last complete line.
func (f *file) skipToEnd() error {
	tail := make([]byte, min(f.size, maxText))
	if _, err := f.handle.ReadAt(tail, f.size-int64(len(tail))); err != nil {
		return err
	}
	offset := f.size
	if at := bytes.LastIndexByte(tail, '\n'); at >= 0 || f.size <= maxText {
		offset += int64(at + 1 - len(tail))
	}
	read, err := fingerprintAt(f.handle, offset)
	if err != nil {
		return err
	}
	return f.adopt(read)
}

// adopt sets the read position from a fingerprint that the file matches.
func (f *file) adopt(read fingerprint) error {
	f.fingerprint = read
	f.start = make([]byte, min(read.offset, checksumBytes))
	_, err := f.handle.ReadAt(f.start, 0)
	return err
}

// startsLike reports whether another file begins like this one, as far as both go.
func (f *file) startsLike(other *file) bool {
	begin := make([]byte, min(other.size, int64(len(f.start))))
	_, err := other.handle.ReadAt(begin, 0)
	return err == nil && bytes.HasPrefix(f.start, begin)
}
