package mirror

import (
	"path/filepath"

	"banyan/model"
)

// Cache is a mirror or the file of last values.
type Cache struct {
	Name   string // relative to the node's directory
	Writes uint64 // grows when the file changes within one epoch
	// CopyTo writes a consistent copy to a new file.
	CopyTo func(file string) error
}

// errCacheClosed is returned for a cache that was closed or given up since it was listed.
var errCacheClosed = model.Errorf(model.KindUnavailable, "the cache is closed")

// Lead makes the open caches those of a cluster's leader, and reports whether there is any mirror.
func (s *Set) Lead() (hasMirrors bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leading = true
	return len(s.byID) > 0
}

// Caches lists the caches of a leader. It reports false before Lead and after Close.
func (s *Set) Caches() ([]Cache, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.leading {
		return nil, false
	}
	caches := []Cache{{Name: filepath.Base(s.values.file), Writes: s.values.writes.Load(), CopyTo: s.values.copyTo}}
	for id, m := range s.byID {
		caches = append(caches, Cache{Name: filepath.Join("mirrors", mirrorFile(id)), Writes: m.writes.Load(), CopyTo: m.copyTo})
	}
	return caches, true
}

func (f *sampleFile) copyTo(file string) error {
	f.io.Lock()
	defer f.io.Unlock()
	if f.session == nil {
		return errCacheClosed
	}
	return f.session.CopyTo(file)
}

func (m *Mirror) copyTo(file string) error {
	m.io.Lock()
	defer m.io.Unlock()
	m.reopen()
	if m.session == nil {
		return errCacheClosed
	}
	return m.session.CopyTo(file)
}
