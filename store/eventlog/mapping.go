package eventlog

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// mapping is read-only data in an unlinked file, mapped into memory. The kernel pages it in and out,
// and the garbage collector unmaps it, which frees the file. A slice of data does not keep the
// mapping alive: after reading one, call done or runtime.KeepAlive.
type mapping struct{ data []byte }

// longRead is the number of bytes from which a read is a scan, whose pages need not stay resident.
const longRead = 256 << 10

// newMapping writes parts to a file with the given name, which is unlinked at once, and maps it.
func newMapping(name string, parts ...[]byte) (*mapping, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	if err := os.Remove(name); err != nil {
		return nil, err
	}

	size := 0
	for _, part := range parts {
		if _, err := file.Write(part); err != nil {
			return nil, err
		}
		size += len(part)
	}

	// A write that fails in the background would otherwise read back as zeros.
	if err := file.Sync(); err != nil {
		return nil, err
	}
	data, err := unix.Mmap(int(file.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	m := &mapping{data}
	runtime.AddCleanup(m, func(data []byte) { _ = unix.Munmap(data) }, data)
	return m, nil
}

// done ends a read of the given number of bytes. After a long read the pages leave the process's
// resident set; they stay in the page cache, and concurrent readers are not affected. m may be nil.
func (m *mapping) done(read int) {
	if m != nil && read >= longRead {
		_ = unix.Madvise(m.data, unix.MADV_DONTNEED)
	}
	runtime.KeepAlive(m)
}
