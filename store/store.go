package store

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store/internal/extent"
	"banyan/store/internal/sqlite"
	"banyan/store/mirror"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Config of a Store.
type Config struct {
	// Dir is the node's directory, created with mode 0700 if missing. Only one process may have it
	// open.
	Dir string
	// Node is the node's ID. A directory that belongs to another node is refused.
	Node model.NodeID
	// Name is the node's display name, stored for anyone who inspects the file.
	Name string
	// Sealer encrypts secret settings. Without one, secrets cannot be set.
	Sealer Sealer
	// Logger is optional.
	Logger hclog.Logger
	// Random generates the 64 bits that make an epoch unique; crypto/rand if nil. Fix it only in
	// tests, since equal epochs hide that a directory was copied.
	Random func() uint64
	// Now gives the time of the commit that starts the epoch; no time if nil.
	Now func() model.Time
	// Forked says that the last epoch has used change numbers twice, so that peers must compare.
	Forked bool
	// WatchClock makes retention count only the time that the node has run; see Store.Cutoff.
	WatchClock bool
	// Fault is called before each write step on node.db, and its error is treated as a disk error.
	// It is nil outside tests.
	Fault func(step string) error
	// LongLog is the WAL size in bytes at which node.db is checkpointed alongside readers, default
	// 16 MiB. At four times that, the writer waits for readers. A smaller value rewrites pages more
	// often; a larger one slows recovery after a crash.
	LongLog int64
	// ReaderConnections is how many readers may read at once, default 4. Each takes about 1 MiB when
	// busy.
	ReaderConnections int
	// Replica opens the files of a cluster member: no epoch begins and no cache is opened before Lead.
	Replica bool
}

func (c *Config) validate() error {
	if c.Dir == "" || c.Node.IsZero() {
		return model.Errorf(model.KindInvalid, "a store needs a directory and the node's ID")
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.Random == nil {
		c.Random = func() uint64 {
			var bits [8]byte
			rand.Read(bits[:]) // never returns an error: it crashes the program instead
			return binary.LittleEndian.Uint64(bits[:])
		}
	}
	if c.Now == nil {
		c.Now = func() model.Time { return 0 }
	}
	if c.Fault == nil {
		c.Fault = func(string) error { return nil }
	}
	if c.LongLog == 0 {
		c.LongLog = 16 << 20
	}
	if c.ReaderConnections == 0 {
		c.ReaderConnections = 4
	}
	return nil
}

// counters holds the highest numbers assigned.
type counters struct {
	revision, change, context, horizon uint64
	audit, auditTrimmed                AuditHead // the last row of the audit log, and the last one trimmed
}

// Store is one node's files, opened by this process. It is safe for concurrent use. There is one
// Transaction at a time, which only one goroutine may use.
type Store struct {
	cfg    Config
	log    hclog.Logger
	lock   *os.File
	clock  *clockWatch     // nil without Config.WatchClock
	writer *sqlite.Session // used only by the single open Transaction
	reader *sql.DB

	// state is what the next Transaction starts from.
	state struct {
		counters
		chains chains
	}
	writing    sync.Mutex // held by the single open Transaction
	diskFullAt time.Time  // when a checkpoint last found the disk full; guarded by writing

	firstChange uint64
	nextContext atomic.Uint64
	epoch       atomic.Pointer[model.Epoch]
	published   atomic.Pointer[chains]
	auditHead   atomic.Pointer[auditEnds]
	newest      atomic.Pointer[model.Revision]

	schemasMu sync.Mutex
	schemas   map[model.SchemaHash]*model.Schema

	lacksChecksums bool       // the file is a read-only copy without their columns
	scanning       sync.Mutex // held by readOwn, which needs two of the readers' connections
	damaged        atomic.Pointer[map[model.ContextID]Damage]
	quarantine     atomic.Pointer[func(*tree.Put, []string)]

	mirrors *mirror.Set

	restores []Restore    // history of restores, as read at start-up
	copying  atomic.Int32 // copies of node.db in progress
	erasing  atomic.Bool  // the WAL has not been emptied since an Erasure
}

// Open opens a node's directory, creating it if needed, and durably starts a new epoch. It also
// opens all existing mirrors, since new change numbers must be above theirs.
func Open(ctx context.Context, cfg Config) (*Store, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if err := sqlite.CheckVersion(); err != nil {
		return nil, err
	}
	s := &Store{cfg: cfg, log: cfg.Logger, mirrors: mirror.NewSet(cfg.Dir, cfg.Node, cfg.Logger), schemas: map[model.SchemaHash]*model.Schema{}}
	if err := s.open(ctx); err != nil {
		full := sqlite.IsFullAt(cfg.Dir, err) // check before closing, which frees inodes
		problem := s.Close()
		return nil, errors.Join(sqlite.CannotOpen(cfg.Dir, err, full), problem)
	}
	return s, nil
}

func (s *Store) open(ctx context.Context) error {
	if err := atomicfile.MakeDirs(filepath.Join(s.cfg.Dir, "mirrors"), 0o700); err != nil {
		return err
	}
	lock, err := lockDirectory(s.cfg.Dir)
	if err != nil {
		return err
	}
	s.lock = lock
	if s.cfg.WatchClock {
		s.clock = newClockWatch(s.cfg.Dir, s.cfg.Now, s.log)
	}

	if err := sqlite.RewriteLog(s.logFile()); err != nil {
		return fmt.Errorf("rewriting the write-ahead log: %w", err)
	}
	file := s.nodeFile()
	if s.writer, err = sqlite.OpenSession(ctx, file, sqlite.Authoritative, "node"); err != nil {
		return err
	}
	s.reader = sqlite.Authoritative.Open(file, s.cfg.ReaderConnections, true)
	if err := atomicfile.SyncDir(s.cfg.Dir); err != nil {
		return err
	}

	if err := s.checkOwner(ctx); err != nil {
		return err
	}
	if err := s.loadState(ctx); err != nil {
		return err
	}
	if err := s.addChecksums(ctx); err != nil {
		return err
	}
	if s.restores, err = readRestores(ctx, s.writer.Conn); err != nil {
		return err
	}
	if s.cfg.Replica {
		s.publish()
		return nil
	}

	if err := s.mirrors.Open(ctx); err != nil {
		return err
	}
	if err := s.beginEpoch(); err != nil {
		return err
	}
	extent.Renew(s.cfg.Dir, s.RevisionChain())
	return nil
}

// Directory returns the node's directory.
func (s *Store) Directory() string { return s.cfg.Dir }

// Node returns the node's ID.
func (s *Store) Node() model.NodeID { return s.cfg.Node }

// IsReplica returns Config.Replica.
func (s *Store) IsReplica() bool { return s.cfg.Replica }

// Logger returns the logger for the node's files.
func (s *Store) Logger() hclog.Logger { return s.log }

// Mirrors returns the node's caches. Those of a replica are open only while it leads.
func (s *Store) Mirrors() *mirror.Set { return s.mirrors }

func (s *Store) nodeFile() string { return filepath.Join(s.cfg.Dir, "node.db") }

// checkOwner verifies that the directory belongs to this node.
func (s *Store) checkOwner(ctx context.Context) error {
	var owner []byte
	err := s.writer.Conn.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = 'node'").Scan(&owner)
	switch {
	case errors.Is(err, sql.ErrNoRows):
	case err != nil:
		return err
	case string(owner) != string(s.cfg.Node[:]):
		return &model.Error{
			Kind: model.KindConflict, Detail: fmt.Sprintf("the database belongs to the node %.6x, not to %s", owner, s.cfg.Node.Short()),
			Remedy: "start it with the keys that it was made with, or give this node a directory of its own",
		}
	}
	_, err = s.writer.Conn.ExecContext(ctx, "INSERT INTO meta (key, value) VALUES ('node', ?1), ('name', ?2) ON CONFLICT (key) DO UPDATE SET value = excluded.value",
		s.cfg.Node[:], []byte(s.cfg.Name))
	return err
}

// Close closes the files. Call it after everything that uses the store has returned.
func (s *Store) Close() error {
	s.clock.save(true)
	problems := []error{s.CloseCaches()}
	if s.reader != nil {
		problems = append(problems, s.reader.Close())
	}
	if s.writer != nil {
		problems = append(problems, sqlite.UnlessFull(s.writer.CheckpointWAL(true)), s.writer.Close())
	}
	if s.lock != nil {
		problems = append(problems, s.lock.Close())
	}
	return errors.Join(problems...)
}

// Check reads all of node.db and reports any corruption. It takes about a second per GB.
func (s *Store) Check(ctx context.Context) error {
	rows, err := s.reader.QueryContext(ctx, "PRAGMA integrity_check")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var line string
		if err := rows.Scan(&line); err != nil {
			return err
		}
		if line != "ok" {
			return model.Errorf(model.KindCorrupt, "node.db: %s", line)
		}
	}
	return rows.Err()
}
