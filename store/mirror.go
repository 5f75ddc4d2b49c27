package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	wire "banyan/proto"
	"banyan/proto/modelv1"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"
)

// MirrorRow is a mirrored context as in the live tree, with its Path relative to the mount, and
// with both the provider's change number and this node's.
type MirrorRow struct {
	ID             model.ContextID
	Path           model.Path
	Label          string
	Schema         *model.Schema
	Settings       []model.Value
	Version        model.Version
	ProviderChange uint64
	Change         uint64
	Route          tree.Route
	Extra          string // unknown fields from a newer version, forwarded unchanged
}

// MirrorRemoval is a context that is no longer at its path.
type MirrorRemoval struct {
	ID      model.ContextID
	Path    model.Path
	Version model.Version
	Change  uint64
	// Withdrawn means that access was revoked. Nothing is stored, not even a tombstone, so
	// consumers that were away must compare.
	Withdrawn bool
}

// MirrorState is a mirror's position: it has every change of the provider's View up to Position in
// Chain. The zero value is an empty mirror.
type MirrorState struct {
	Chain    model.Chain
	Position uint64
	View     uint64
	Epoch    model.Epoch // the provider's epoch, to which its sample positions and keys belong
	Heard    model.Time  // when the provider was last confirmed alive; values are stale since then
}

// Mirror is the file of one mount. It caches the provider's data, so that the tree is complete
// after a restart even if the link is down. Keep queues changes, and Run writes each batch in one
// transaction with its position. Changes that were queued but not written at exit are resent by the
// provider, since the stored position precedes them.
type Mirror struct {
	id   model.ContextID
	file string
	log  hclog.Logger
	path atomic.Pointer[model.Path] // path of the mount in the live tree

	reported atomic.Pointer[[]tree.Overlay] // queued by KeepOutages; nil once written

	// mu guards the queued changes.
	mu           sync.Mutex
	pending      mirrorBatch
	abandoned    bool // writing has stopped after an error, until Forget or the next start
	full         bool // the disk was full at the last attempt
	wake         chan struct{}
	lastContact  model.Time // the latest contact with the provider; see Confirm
	outage       model.Time // the last contact before an outage, which is written at once
	lacksSamples bool       // the file lacks samples, so it must not claim a later contact

	reachable      bool
	outageUnsaved  bool          // the provider was lost, and its last values are yet to be saved
	nextOutageSave time.Time     // earliest time for the next such save
	outages        chan struct{} // see mirrorSet

	slots  chan struct{} // semaphore shared by all mirrors of a store; see withSlot
	loaded int           // the number of variables that Load found

	// io guards the file. Lock it before mu.
	io           sync.Mutex
	session      *session  // nil once the file is abandoned, and while it is closed for being idle
	idle         bool      // the file was closed for being idle, and is reopened on demand
	used         time.Time // when the file was last used
	created      bool      // the file did not exist before this start
	appendedOnly bool      // the file has only been appended to, so it holds no deleted data
	closed       uint64    // ordinal of the epoch in which it was last closed cleanly and complete
	state        MirrorState
	change       uint64 // highest local change number in the file
	horizon      uint64 // removals below this change number are not all known
	interned     mirrorTables

	unscrubbedSince time.Time // since when old data may linger in the file; zero if none
	withdrawn       bool      // the writes since then include a withdrawal

	writes atomic.Uint64 // counts changes of the file
}

// mirrorSet is the mirrors of a store.
type mirrorSet struct {
	mu      sync.Mutex // guards byID
	byID    map[model.ContextID]*Mirror
	lost    bool // a file was damaged at start-up, so removals below its mount are unknown
	leading bool // true between the calls of Lead and CloseCaches

	slots   chan struct{} // created along with the first mirror
	outages chan struct{} // wakes the checkpoint when a provider is lost
}

func (s *mirrorSet) all() []*Mirror {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []*Mirror
	for _, m := range s.byID {
		all = append(all, m)
	}
	return all
}

// numbers returns the highest change number in any mirror, and the lowest that a mirror may have
// lost, or 0. last is the previous epoch's ordinal. A mirror not closed cleanly in it may have lost
// everything above its own highest number.
func (s *mirrorSet) numbers(last uint64) (greatest, lost uint64) {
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

func (s *Store) mirrorOf(file string) (model.ContextID, bool) {
	text := strings.TrimSuffix(file, ".db")
	at := strings.LastIndexByte(text, '-')
	if at < 0 {
		return model.ContextID{}, false
	}
	id, err := model.ParseContextID(s.cfg.Node.String() + "/" + text[:at] + "/" + text[at+1:])
	return id, err == nil && mirrorFile(id) == file
}

// openCaches opens all existing mirrors and values.db.
func (s *Store) openCaches(ctx context.Context) error {
	s.mirrors.byID = map[model.ContextID]*Mirror{}
	s.mirrors.outages = make(chan struct{}, 1)
	entries, err := os.ReadDir(filepath.Join(s.cfg.Dir, "mirrors"))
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
		s.mirrors.byID[id] = m
		s.mirrors.lost = s.mirrors.lost || lost
	}
	s.values, err = openSampleFile(ctx, filepath.Join(s.cfg.Dir, "values.db"), s.log)
	return err
}

// Mirror returns a mount's mirror, creating it if needed.
func (s *Store) Mirror(ctx context.Context, mount model.ContextID, path model.Path) (*Mirror, error) {
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	m := s.mirrors.byID[mount]
	if m == nil {
		var err error
		if m, _, err = s.openMirror(ctx, mount); err != nil {
			return nil, err
		}
		s.mirrors.byID[mount] = m
	}
	m.path.Store(&path)
	return m, nil
}

// DropMirror closes and deletes the mirror of a removed mount, after its Run has returned. Its
// tombstones go too, so commit a Trim with a Horizon above their change numbers.
func (s *Store) DropMirror(mount model.ContextID) error {
	s.mirrors.mu.Lock()
	m := s.mirrors.byID[mount]
	delete(s.mirrors.byID, mount)
	s.mirrors.mu.Unlock()
	if m == nil {
		return nil
	}
	return errors.Join(m.close(0), m.remove())
}

// remove deletes the closed file, and any damaged one set aside earlier.
func (m *Mirror) remove() (err error) {
	for _, suffix := range []string{"", "-wal", "-shm", ".damaged"} {
		if problem := os.Remove(m.file + suffix); problem != nil && !errors.Is(problem, os.ErrNotExist) {
			err = errors.Join(err, problem)
		}
	}
	return err
}

// openMirror opens a mirror's file. A damaged one is set aside and replaced, which lost reports.
func (s *Store) openMirror(ctx context.Context, id model.ContextID) (m *Mirror, lost bool, err error) {
	if s.mirrors.slots == nil {
		s.mirrors.slots = make(chan struct{}, maxBusyMirrors)
	}
	m = &Mirror{
		id: id, file: filepath.Join(s.cfg.Dir, "mirrors", mirrorFile(id)), log: s.log.Named("mirror").With("mount", id.Number),
		wake: make(chan struct{}, 1), slots: s.mirrors.slots, outages: s.mirrors.outages,
	}
	path := model.Root
	m.path.Store(&path)
	m.pending.reset()
	if _, err := os.Stat(m.file); errors.Is(err, os.ErrNotExist) {
		m.created, m.appendedOnly = true, true
	}
	m.session, lost, err = openCache(ctx, m.file, "mirror", m.log, m.load)
	if !m.created { // the previous process may not have scrubbed it
		m.noteWritten()
		m.withdrawn = m.horizon > 0
	}
	return m, lost, err
}

// load reads the mirror's position and lookup tables.
func (m *Mirror) load(s *session) error {
	m.state = MirrorState{}
	m.change = 0
	m.horizon = 0
	var ordinal, random int64
	err := s.decode(func(rows *sql.Rows) error {
		var chain sql.RawBytes
		var view int64
		if err := rows.Scan(&chain, &m.state.Position, &view, &ordinal, &random, &m.state.Heard, &m.change, &m.horizon, &m.closed); err != nil {
			return err
		}
		m.state.View = uint64(view)
		m.state.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		var encoded modelv1.Chain
		if err := proto.Unmarshal(chain, &encoded); err != nil {
			return err
		}
		var err error
		m.state.Chain, err = wire.ToChain(&encoded)
		return err
	}, "SELECT chain, position, view, ordinal, random, heard, change, horizon, closed FROM state WHERE key = 1")
	if err != nil {
		return err
	}
	return m.interned.load(s)
}

// State returns the position of the last batch written.
func (m *Mirror) State() MirrorState {
	m.io.Lock()
	defer m.io.Unlock()
	return m.state
}

// close closes the file, and marks it complete if it has everything that was applied. Without that
// mark, peers may have change numbers that this node has lost, and the next epoch's chain says from
// where. Epoch 0 means that none has started, and leaves the mark unchanged.
func (m *Mirror) close(epoch uint64) error {
	m.io.Lock()
	defer m.io.Unlock()
	m.mu.Lock()
	complete := !m.abandoned && m.pending.state == nil
	m.mu.Unlock()
	m.reopen()
	if m.session == nil {
		return nil
	}
	var err error
	if complete && epoch != 0 {
		err = m.session.exec("UPDATE state SET closed = ?1 WHERE key = 1", epoch)
	}
	err = errors.Join(unlessFull(err), unlessFull(m.writeContact()), unlessFull(m.session.checkpointWAL(true)), m.session.close())
	m.session = nil
	return err
}
