package segment

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sort"
	"sync"
	"sync/atomic"
	"syscall"

	"banyan/server/internal/timeseries/history/archive/codec"
)

const (
	crcSize = 4
	// maxOpen is enough for three weeks of one series. Each file has its directory and a page in memory.
	maxOpen = 512
	// maxCachedPage keeps the large pages of single series with very many samples out of the cache.
	maxCachedPage = 4 * pageSize
)

// Store is a directory of files. It is safe for concurrent use. A file that is missing, unreadable or
// altered gives codec.ErrDamaged.
type Store struct {
	Dir string
	// Damaged is called each time that a file gives that error.
	Damaged func(ID)

	made atomic.Bool // the directory's name is durable

	mu   sync.Mutex // guards open
	open map[ID]*file
}

type file struct {
	*os.File
	id    ID
	size  int64
	pages []directoryEntry
	last  atomic.Pointer[page] // the last page read, since queries and sweeps visit adjacent series in turn
}

// Path returns where a file is.
func (s *Store) Path(id ID) string { return filepath.Join(s.Dir, id.Name()) }

// Lookup appends the blocks that a file has of a series, in order.
func (s *Store) Lookup(to []Block, id ID, series int64) (found []Block, err error) {
	found = to
	err = s.withFile(id, func(f *file) error {
		i := sort.Search(len(f.pages), func(i int) bool { return f.pages[i].first > series }) - 1
		if i < 0 {
			return nil
		}
		p, err := f.page(f.pages[i])
		if err == nil {
			found, err = p.appendBlocks(to, id, series)
		}
		return err
	})
	return found, err
}

// Verify compares every record of a file with its checksum.
func (s *Store) Verify(id ID) error {
	return s.withFile(id, func(f *file) error {
		verified := map[extent]bool{{}: true}
		for _, at := range f.pages {
			record, err := f.record(at.extent)
			if err != nil {
				return err
			}
			for _, h := range parsePage(record, at).headers {
				if verified[h.times] {
					continue
				}
				if _, err := f.record(h.times); err != nil {
					return err
				}
				verified[h.times] = true
			}
		}
		return nil
	})
}

func (s *Store) record(id ID, at extent) (data []byte, err error) {
	err = s.withFile(id, func(f *file) (err error) {
		data, err = f.record(at)
		return err
	})
	return data, err
}

// withFile calls use with an open file, and retries if the file was evicted from the cache meanwhile.
func (s *Store) withFile(id ID, use func(*file) error) error {
	for {
		f, err := s.file(id)
		if err == nil {
			err = use(f)
		}
		switch {
		case errors.Is(err, os.ErrClosed):
		case isDamage(err):
			s.Damaged(id)
			return codec.ErrDamaged
		default:
			return err
		}
	}
}

// isDamage is false for errors that say nothing about the file, such as a lack of descriptors.
func isDamage(err error) bool {
	for _, damage := range []error{codec.ErrDamaged, fs.ErrNotExist, io.EOF, syscall.EIO, syscall.EBADMSG} {
		if errors.Is(err, damage) {
			return true
		}
	}
	return false
}

func (s *Store) file(id ID) (*file, error) {
	s.mu.Lock()
	f := s.open[id]
	s.mu.Unlock()
	if f != nil {
		return f, nil
	}

	opened, err := os.Open(s.Path(id))
	if err != nil {
		return nil, err
	}
	f = &file{File: opened, id: id}
	if err := f.readDirectory(); err != nil {
		_ = f.Close()
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		s.open = map[ID]*file{}
	}
	s.close(id) // another reader may have opened it at the same time

	// Evict a random file. The least recently used one is the next that a long query needs.
	for other := range s.open {
		if len(s.open) < maxOpen {
			break
		}
		s.close(other)
	}
	s.open[id] = f
	return f, nil
}

// close closes a file if it is open. mu is held.
func (s *Store) close(id ID) {
	if f := s.open[id]; f != nil {
		_ = f.Close() // it was only read
		delete(s.open, id)
	}
}

// Close closes all files.
func (s *Store) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.open {
		s.close(id)
	}
}

// Remove deletes a file if it exists. The caller must sync the directory to make that durable.
func (s *Store) Remove(id ID) error {
	s.mu.Lock()
	s.close(id)
	s.mu.Unlock()
	if err := os.Remove(s.Path(id)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (f *file) readDirectory() error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	f.size = info.Size()

	var trailer [trailerSize]byte
	if _, err := f.ReadAt(trailer[:], max(0, f.size-trailerSize)); err != nil {
		return err
	}
	record, err := f.record(extent{binary.LittleEndian.Uint32(trailer[:]), binary.LittleEndian.Uint32(trailer[4:])})
	if err == nil {
		f.pages, err = parseDirectory(record)
	}
	return err
}

func (f *file) record(at extent) ([]byte, error) {
	if at.length < crcSize || int64(at.offset)+int64(at.length) > f.size {
		return nil, codec.ErrDamaged
	}
	data := make([]byte, at.length)
	if _, err := f.ReadAt(data, int64(at.offset)); err != nil {
		return nil, err
	}

	data, sum := data[:len(data)-crcSize], data[len(data)-crcSize:]
	if checksum(f.id, at.offset, data) != binary.LittleEndian.Uint32(sum) {
		return nil, codec.ErrDamaged
	}
	return data, nil
}

func (f *file) page(at directoryEntry) (*page, error) {
	if p := f.last.Load(); p != nil && p.extent == at.extent {
		return p, nil
	}
	record, err := f.record(at.extent)
	if err != nil {
		return nil, err
	}

	p := parsePage(record, at)
	if len(record) <= maxCachedPage {
		f.last.Store(p)
	}
	return p, nil
}
