package mirror

import (
	"database/sql"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	wire "banyan/proto"
	"banyan/proto/modelv1"
	"banyan/store/internal/sqlite"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"
)

// Row is a mirrored context as in the live tree, with its Path relative to the mount, and
// with both the provider's change number and this node's.
type Row struct {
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

// Removal is a context that is no longer at its path.
type Removal struct {
	ID      model.ContextID
	Path    model.Path
	Version model.Version
	Change  uint64
	// Withdrawn means that access was revoked. Nothing is stored, not even a tombstone, so
	// consumers that were away must compare.
	Withdrawn bool
}

// State is a mirror's position: it has every change of the provider's View up to Position in
// Chain. The zero value is an empty mirror.
type State struct {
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
	outages        chan struct{} // see Set

	slots  chan struct{} // semaphore shared by all mirrors of a store; see withSlot
	loaded int           // the number of variables that Load found

	// io guards the file. Lock it before mu.
	io           sync.Mutex
	session      *sqlite.Session // nil once the file is abandoned, and while it is closed for being idle
	idle         bool            // the file was closed for being idle, and is reopened on demand
	used         time.Time       // when the file was last used
	created      bool            // the file did not exist before this start
	appendedOnly bool            // the file has only been appended to, so it holds no deleted data
	closed       uint64          // ordinal of the epoch in which it was last closed cleanly and complete
	state        State
	change       uint64 // highest local change number in the file
	horizon      uint64 // removals below this change number are not all known
	interned     mirrorTables

	unscrubbedSince time.Time // since when old data may linger in the file; zero if none
	withdrawn       bool      // the writes since then include a withdrawal

	writes atomic.Uint64 // counts changes of the file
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

// load reads the mirror's position and lookup tables.
func (m *Mirror) load(s *sqlite.Session) error {
	m.state = State{}
	m.change = 0
	m.horizon = 0
	if err := s.AddColumns("contexts", checksumColumn); err != nil {
		return err
	}
	var ordinal, random int64
	err := s.Decode(func(rows *sql.Rows) error {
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
func (m *Mirror) State() State {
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
		err = m.session.Exec("UPDATE state SET closed = ?1 WHERE key = 1", epoch)
	}
	err = errors.Join(sqlite.UnlessFull(err), sqlite.UnlessFull(m.writeContact()), sqlite.UnlessFull(m.session.CheckpointWAL(true)), m.session.Close())
	m.session = nil
	return err
}
