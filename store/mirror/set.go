package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"banyan/model"
	"banyan/store/internal/sqlite"

	"github.com/hashicorp/go-hclog"
)

// Set is the caches in a node's directory: a mirror for each mount, and values.db.
type Set struct {
	dir    string
	node   model.NodeID
	log    hclog.Logger
	values *sampleFile

	mu      sync.Mutex // guards byID
	byID    map[model.ContextID]*Mirror
	lost    bool // a file was damaged at start-up, so removals below its mount are unknown
	leading bool // true between the calls of Lead and Close

	slots   chan struct{} // created along with the first mirror
	outages chan struct{} // wakes the checkpoint when a provider is lost
}

// NewSet returns the caches in a node's directory, and opens none of them.
func NewSet(dir string, node model.NodeID, log hclog.Logger) *Set {
	return &Set{dir: dir, node: node, log: log}
}

func (s *Set) all() []*Mirror {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []*Mirror
	for _, m := range s.byID {
		all = append(all, m)
	}
	return all
}

// Numbers returns the highest change number in any mirror, and the lowest that a mirror may have
// lost, or 0. last is the previous epoch's ordinal. A mirror not closed cleanly in it may have lost
// everything above its own highest number.
func (s *Set) Numbers(last uint64) (greatest, lost uint64) {
	for _, m := range s.all() {
		greatest = max(greatest, m.change)
		unclean := m.closed != last && !m.created
		if unclean && (lost == 0 || m.change+1 < lost) {
			lost = m.change + 1
		}
	}
	return greatest, lost
}

// mirrorFile returns the file name for a mount, from the ID of its local context.
func mirrorFile(id model.ContextID) string { return fmt.Sprintf("%s-%d.db", id.Epoch, id.Number) }

func (s *Set) mirrorOf(file string) (model.ContextID, bool) {
	text := strings.TrimSuffix(file, ".db")
	at := strings.LastIndexByte(text, '-')
	if at < 0 {
		return model.ContextID{}, false
	}
	id, err := model.ParseContextID(s.node.String() + "/" + text[:at] + "/" + text[at+1:])
	return id, err == nil && mirrorFile(id) == file
}

// Open opens all existing mirrors and values.db.
func (s *Set) Open(ctx context.Context) error {
	s.byID = map[model.ContextID]*Mirror{}
	s.outages = make(chan struct{}, 1)
	entries, err := os.ReadDir(filepath.Join(s.dir, "mirrors"))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		id, ours := s.mirrorOf(entry.Name())
		if !ours {
			continue
		}
		m, lost, err := s.openMirror(ctx, id)
		if err != nil {
			return err
		}
		s.byID[id] = m
		s.lost = s.lost || lost
	}
	s.values, err = openSampleFile(ctx, filepath.Join(s.dir, "values.db"), s.log)
	return err
}

// Mirror returns a mount's mirror, creating it if needed.
func (s *Set) Mirror(ctx context.Context, mount model.ContextID, path model.Path) (*Mirror, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.byID[mount]
	if m == nil {
		var err error
		if m, _, err = s.openMirror(ctx, mount); err != nil {
			return nil, err
		}
		s.byID[mount] = m
	}
	m.path.Store(&path)
	return m, nil
}

// Drop closes and deletes the mirror of a removed mount, after its Run has returned. Its
// tombstones go too, so commit a Trim with a Horizon above their change numbers.
func (s *Set) Drop(mount model.ContextID) error {
	s.mu.Lock()
	m := s.byID[mount]
	delete(s.byID, mount)
	s.mu.Unlock()
	if m == nil {
		return nil
	}
	return errors.Join(m.close(0), m.remove())
}

// openMirror opens a mirror's file. A damaged one is set aside and replaced, which lost reports.
func (s *Set) openMirror(ctx context.Context, id model.ContextID) (m *Mirror, lost bool, err error) {
	if s.slots == nil {
		s.slots = make(chan struct{}, maxBusyMirrors)
	}
	m = &Mirror{
		id: id, file: filepath.Join(s.dir, "mirrors", mirrorFile(id)), log: s.log.Named("mirror").With("mount", id.Number),
		wake: make(chan struct{}, 1), slots: s.slots, outages: s.outages,
	}
	path := model.Root
	m.path.Store(&path)
	m.pending.reset()
	if _, err := os.Stat(m.file); errors.Is(err, os.ErrNotExist) {
		m.created, m.appendedOnly = true, true
	}
	m.session, lost, err = sqlite.OpenCache(ctx, m.file, "mirror", m.log, m.load)
	if !m.created { // the previous process may not have scrubbed it
		m.noteWritten()
		m.withdrawn = m.horizon > 0
	}
	return m, lost, err
}

func (s *Set) byPath() map[model.Path]*Mirror {
	mounts := map[model.Path]*Mirror{}
	for _, m := range s.all() {
		mounts[*m.path.Load()] = m
	}
	return mounts
}

// Close closes the mirrors and the file of last values. epoch is the ordinal of the current epoch, or
// 0 if none has started.
func (s *Set) Close(epoch uint64) error {
	s.mu.Lock()
	s.leading, s.lost = false, false
	s.mu.Unlock()
	var problems []error
	for _, m := range s.all() {
		problems = append(problems, m.close(epoch))
	}
	if s.values != nil {
		problems = append(problems, s.values.close())
	}
	return errors.Join(problems...)
}
