package failover

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/model"

	"github.com/hashicorp/raft"
)

// A member's files are durable and record which entries they contain, so a snapshot has no content:
// it only states that the files contain every entry up to an index. A member that is offered a
// snapshot beyond its own refuses it, fetches the leader's files in the background, and restarts
// with them.

const (
	databaseFile = "node.db"
	snapshotFile = "snapshot.json" // written last into incomingFolder
)

// Snapshot implements raft.FSM.
func (r *replica) Snapshot() (raft.FSMSnapshot, error) {
	if r.diverged.Load() != nil {
		return nil, errDiverged // Apply has skipped entries
	}
	return ownSnapshot{}, r.err()
}

// Restore implements raft.FSM. It is reached only when the files contain the snapshot already.
func (*replica) Restore(io.ReadCloser) error { return nil }

type ownSnapshot struct{}

// Persist implements raft.FSMSnapshot.
func (ownSnapshot) Persist(to raft.SnapshotSink) error {
	if sink, ours := to.(*snapshotSink); ours {
		sink.own = true
	}
	return nil
}

// Release implements raft.FSMSnapshot.
func (ownSnapshot) Release() {}

// snapshots is the raft.SnapshotStore of a member.
type snapshots struct{ *Group }

// Create implements raft.SnapshotStore.
func (s snapshots) Create(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration, serversIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &snapshotSink{Writer: io.Discard, group: s.Group, meta: raft.SnapshotMeta{
		Version: version, ID: strconv.FormatUint(index, 10), Index: index, Term: term, Configuration: servers, ConfigurationIndex: serversIndex,
	}}, nil
}

// List implements raft.SnapshotStore.
func (s snapshots) List() ([]*raft.SnapshotMeta, error) {
	meta, err := s.raftLog.snapshot()
	if err != nil || meta.Index == 0 {
		return nil, err
	}
	return []*raft.SnapshotMeta{&meta}, nil
}

// Open implements raft.SnapshotStore.
func (s snapshots) Open(string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, err := s.raftLog.snapshot()
	return &meta, io.NopCloser(strings.NewReader("")), err
}

type snapshotSink struct {
	io.Writer
	group *Group
	meta  raft.SnapshotMeta
	own   bool // this member took it
}

// ID implements raft.SnapshotSink.
func (s *snapshotSink) ID() string { return s.meta.ID }

// Cancel implements raft.SnapshotSink.
func (*snapshotSink) Cancel() error { return nil }

// Close accepts the snapshot if the member's files contain it.
func (s *snapshotSink) Close() error {
	g := s.group
	if s.own {
		defer g.testHook("snapshot taken")
		if err := g.storeFloor(); err != nil {
			return err
		}
		return g.raftLog.setSnapshot(&s.meta)
	}

	have, err := g.raftLog.snapshot()
	if err != nil {
		return err
	}
	if have.Index < s.meta.Index {
		select {
		case g.snapshotWanted <- s.meta:
		default: // a fetch is running
		}
		return errors.New("the leader's files are being fetched")
	}

	// The library is about to clear the log, but keeps its cached last index. If that lies beyond the
	// snapshot, it would reject every append (hashicorp/raft#697).
	if last, err := g.raftLog.LastIndex(); err == nil && last > s.meta.Index {
		defer g.fail(ErrRestart)
	}
	return g.raftLog.setSnapshot(&s.meta)
}

// fetchSnapshots fetches the leader's files when the log no longer reaches back far enough.
func (g *Group) fetchSnapshots(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case meta := <-g.snapshotWanted:
			err := g.fetchSnapshot(ctx, &meta)
			if err == nil {
				g.testHook("snapshot complete")
				g.fail(ErrRestart)
				return
			}
			if ctx.Err() == nil {
				g.log.Warn("the leader's files could not be fetched; retrying", "error", errors.Join(err, os.RemoveAll(g.path(incomingFolder))))
			}
		}
	}
}

func (g *Group) fetchSnapshot(ctx context.Context, meta *raft.SnapshotMeta) error {
	leader := g.leader()
	if leader == nil {
		return errNoLeader
	}

	// The files that are about to be replaced may hold writes that the leader lacks.
	if err := g.compareHistory(ctx, leader); err != nil {
		return err
	}
	source, err := g.reporters.ask(ctx, g.network, leader)
	if err := cmp.Or(err, checkSource(&source, new(g.report()))); err != nil {
		return err
	}
	g.log.Info("fetching the leader's files", "leader", leader.Name, "index", meta.Index)
	ctx, cancel := g.untilReplaced(ctx, leader)
	defer cancel()
	conn, answer, err := g.network.call(ctx, leader, &request{Kind: kindSnapshot, Index: meta.Index})
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	incoming := g.path(incomingFolder)
	if err := os.RemoveAll(incoming); err != nil {
		return err
	}

	if err := atomicfile.MakeDirs(incoming, 0o700); err != nil {
		return err
	}
	err = receiveFiles(conn, incoming, func(*fileHeader, string) error {
		g.testHook("snapshot file received")
		return nil
	})
	if err != nil {
		return err
	}
	if answer.Roster == nil {
		return errBadMessage
	}
	if err := g.adopt(answer.Roster); err != nil {
		return err
	}
	g.testHook("snapshot fetched")
	return saveJSON(filepath.Join(incoming, snapshotFile), meta)
}

// serveSnapshot sends copies of the files that contain at least the entries up to index.
func (g *Group) serveSnapshot(ctx context.Context, conn net.Conn, index uint64) error {
	g.snapshotsSending.Add(1)
	defer func() {
		g.heldUntil.Store(time.Now().Add(catchUpTime).UnixNano())
		g.snapshotsSending.Add(-1)
	}()
	if have, err := g.raftLog.snapshot(); err != nil || have.Index < index || g.diverged.Load() != nil {
		return errors.Join(err, refuse(conn, errNoLeader))
	}
	if g.betterVoter(ctx) != nil {
		return refuse(conn, errLeaderDamaged)
	}

	if err := send(conn, &reply{Roster: g.Roster()}); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(g.path(scratchFolder), "snapshot")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	// node.db comes last, so that it knows every epoch that the events have.
	for kind, log := range g.logs {
		if err := log.CopyTo(ctx, filepath.Join(dir, logFolder(model.Log(kind)))); err != nil {
			return err
		}
	}

	if err := g.store.CopyTo(ctx, filepath.Join(dir, databaseFile)); err != nil {
		return err
	}
	g.testHook("snapshot copied")
	files, err := listFiles(dir, ".")
	if err != nil {
		return err
	}
	for i := range files {
		if err := sendFile(conn, filepath.Join(dir, files[i].Name), files[i]); err != nil {
			return err
		}
	}
	return send(conn, &fileHeader{})
}

func logFolder(kind model.Log) string { return kind.String() + "s" }

// install replaces the member's files by those of a snapshot that was received whole, and discards
// one that was not. After a crash at any step, it can be run again.
func (r *replica) install() error {
	incoming := r.path(incomingFolder)
	var meta raft.SnapshotMeta
	if err := loadJSON(filepath.Join(incoming, snapshotFile), &meta); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	have, err := r.raftLog.snapshot()
	if err != nil {
		return err
	}
	if meta.Index == 0 || meta.Index < have.Index || r.diverged.Load() != nil {
		return discard(incoming)
	}

	if err := r.raftLog.file.Put(floorKey, nil); err != nil {
		return err
	}
	if err := r.installFiles(incoming); err != nil {
		return err
	}
	if err := r.raftLog.setSnapshot(&meta); err != nil {
		return err
	}

	r.testHook("snapshot recorded")
	// A log that agrees with the snapshot stays, because a leader may have counted its later entries.
	if e, found, _ := r.raftLog.file.Entry(meta.Index); !found || e.Term != meta.Term {
		if err := r.raftLog.DeleteRange(0, math.MaxInt64); err != nil {
			return err
		}
	}
	r.testHook("snapshot log cleared")
	return discard(incoming)
}

func discard(folder string) error {
	if err := os.RemoveAll(folder); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(folder))
}

func (r *replica) installFiles(incoming string) error {
	names := []string{databaseFile}
	for kind := range model.Logs {
		names = append(names, logFolder(kind))
	}
	for _, name := range names {
		from := filepath.Join(incoming, name)
		to := filepath.Join(r.dir, name)
		if _, err := os.Stat(from); errors.Is(err, fs.ErrNotExist) {
			continue // moved before a crash
		}
		if err := removeDatabase(to); err != nil {
			return err
		}
		r.testHook("snapshot replaces " + name)
		if err := os.Rename(from, to); err != nil {
			return err
		}
		if err := atomicfile.SyncDir(r.dir); err != nil {
			return err
		}
		if err := atomicfile.SyncDir(incoming); err != nil {
			return err
		}
	}
	return nil
}

// Compaction of the log. A member that falls behind by more than the tail needs a snapshot.
const (
	compactEvery = 5 * time.Second
	catchUpTime  = 2 * time.Minute // how long the log is held after the files were sent
	heldFactor   = 16              // a held log grows to this many times the tail's bytes
)

// compact takes a snapshot and drops the start of the log when it is twice as long as its tail, or has
// something that was erased.
func (g *Group) compact(ctx context.Context) {
	var erase uint64
	for backoff.Sleep(ctx, min(compactEvery, 10*g.Roster().Timeout)) {
		first, last, err := g.raftLog.file.Bounds()
		entries, bytes := g.cfg.TailEntries, g.cfg.TailBytes
		isHeld := g.snapshotsSending.Load() > 0 || time.Now().UnixNano() < g.heldUntil.Load()
		if isHeld {
			entries, bytes = math.MaxInt32, heldFactor*bytes
		}
		tail, problem := g.raftLog.file.Tail(entries, bytes)

		// An erasure waits for one round, in which the other members get the entries before it.
		due := erase
		erase, _ = g.raftLog.GetUint64([]byte(eraseKey)) // 0 if it is damaged
		switch {
		case g.raftLog.failOn(errors.Join(err, problem)) != nil:
		case due != 0 && erase != 0 && !isHeld:
			err = g.eraseLog(ctx, due)
		case last-first >= 2*max(tail, 1):
			err = g.dropAllBut(ctx, max(tail, 1))
		}
		if err != nil && ctx.Err() == nil {
			g.log.Debug("the log was not compacted", "error", err)
		}
	}
}

// dropAllBut takes a snapshot, and keeps only that many of the entries.
func (g *Group) dropAllBut(ctx context.Context, tail uint64) error {
	if err := g.reload(func(c *raft.ReloadableConfig) { c.TrailingLogs = tail }); err != nil {
		return err
	}
	if err := await(ctx, func() raft.Future { return g.raft.Snapshot() }); err != nil {
		return err
	}
	g.testHook("log compacted")
	return nil
}
