package failover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"

	"github.com/hashicorp/raft"
)

// replica is the files of a member, and the state machine that applies the log to them.
type replica struct {
	dir  string // of the node
	self identity
	lock io.Closer

	testHook func(step string) // see GroupConfig

	raftLog *raftLog
	store   *store.Store
	logs    [model.Logs]*eventlog.Log

	disk     *diskWatch
	progress [files]atomic.Pointer[progress]
	digests  digester

	proposedIn atomic.Uint64 // the last term that this member led; only its entries have a tree to update

	diverged   atomic.Pointer[divergence]         // nil unless the member differs from the cluster
	unsound    atomic.Bool                        // some stored settings failed their checksums when last verified
	holdings   atomic.Pointer[[]eventlog.Holding] // by model.Log; see noteEventFiles
	rebuilding atomic.Bool                        // it has set its files aside, and not caught up since

	retention [model.Logs]atomic.Pointer[eventlog.Retention]
	written   [model.Logs]chan struct{} // capacity 1: the log needs sealing and retention

	adopting sync.Mutex // held while the roster is replaced
	roster   atomic.Pointer[Roster]
	changed  broadcast // signalled when the roster, the leader or the term changes

	failing sync.Once
	failed  chan struct{} // closed when the member must stop
	failure error         // why; set before failed is closed
}

var _ raft.FSM = (*replica)(nil)

// openReplica opens a member's files, and first installs a snapshot that was received whole.
func openReplica(ctx context.Context, cfg store.Config, reached func(string)) (*replica, error) {
	r := &replica{dir: cfg.Dir, testHook: reached, disk: newDiskWatch(cfg.Dir, cfg.Fault), failed: make(chan struct{})}
	if err := r.open(ctx, cfg); err != nil {
		return nil, errors.Join(asDamage(err), r.close())
	}
	return r, nil
}

func (r *replica) open(ctx context.Context, cfg store.Config) error {
	self, roster, err := loadMembership(r.dir)
	if err != nil {
		return err
	}
	lock, err := store.Lock(r.path())
	if err != nil {
		return err
	}

	r.self, r.lock = self, lock
	r.roster.Store(roster)
	if err := os.RemoveAll(r.path(scratchFolder)); err != nil {
		return err
	}
	if err := os.Mkdir(r.path(scratchFolder), 0o700); err != nil {
		return err
	}
	if err := r.setAside(ctx); err != nil {
		return err
	}

	if err := r.loadDivergence(); err != nil {
		return err
	}
	if r.raftLog, err = openRaftLog(ctx, r.path(logFile), r.failOnFile); err != nil {
		return err
	}
	r.raftLog.disk = r.disk
	if err := r.install(); err != nil {
		return fmt.Errorf("installing a snapshot: %w", err)
	}
	return r.openState(ctx, cfg)
}

func (r *replica) openState(ctx context.Context, cfg store.Config) (err error) {
	cfg.Replica = true
	if r.store, err = store.Open(ctx, cfg); err != nil {
		return err
	}
	for kind := range r.logs {
		r.written[kind] = make(chan struct{}, 1)
		r.retention[kind].Store(&eventlog.Retention{})
		if r.logs[kind], err = eventlog.Open(ctx, r.store, eventlog.Config{Log: model.Log(kind)}); err != nil {
			return err
		}
		r.noteEvents(model.Log(kind), r.logs[kind].Stamp())
	}
	at, err := r.store.Stamp()
	r.noteCommits(at)
	return err
}

func (r *replica) closeState() error {
	r.digests.stop()
	var problems []error
	for kind, log := range r.logs {
		if log != nil {
			problems = append(problems, log.Close())
			r.logs[kind] = nil
		}
	}
	if r.store != nil {
		problems = append(problems, r.store.Close())
		r.store = nil
	}
	return errors.Join(problems...)
}

func (r *replica) close() error {
	r.disk.close()
	err := r.closeState()
	if r.raftLog != nil {
		err = errors.Join(err, r.raftLog.file.Close())
	}
	if r.lock != nil {
		err = errors.Join(err, r.lock.Close())
	}
	return err
}

// path names a file in the member's folder.
func (r *replica) path(names ...string) string {
	return filepath.Join(append([]string{r.dir, Folder}, names...)...)
}

// fail stops the member. The first reason counts.
func (r *replica) fail(reason error) {
	r.failing.Do(func() {
		r.failure = reason
		close(r.failed)
	})
}

// failOnFile is fail for an error of a replicated file, which a rebuild may repair.
func (r *replica) failOnFile(reason error) { r.fail(asDamage(reason)) }

// err is why the member stops, or nil.
func (r *replica) err() error {
	select {
	case <-r.failed:
		return r.failure
	default:
		return nil
	}
}

// outcome is what applying an entry returns to its proposer.
type outcome struct {
	err       error
	answers   []answer // of commits
	shown     store.Shown
	positions []model.Position // of events
}

// Apply applies a committed entry. A member cannot refuse one, so it stops if it cannot write, and
// applies nothing after that.
func (r *replica) Apply(l *raft.Log) any {
	out := &outcome{err: r.err()}
	if out.err == nil && r.diverged.Load() != nil {
		out.err = errDeposed
	}
	if out.err != nil {
		return out
	}
	defer r.disk.write()()
	if err := r.apply(l, out); err != nil {
		r.failOnFile(fmt.Errorf("applying entry %d: %w", l.Index, err))
		out.err = err
	}
	return out
}

func (r *replica) apply(l *raft.Log, out *outcome) error {
	e, err := parseEntry(l.Data)
	switch {
	case err != nil:
		return err
	case e.term != l.Term:
		out.err = errDeposed
		return nil
	case e.kind == entryCommits:
		return r.applyCommits(stampOf(l), e, out)
	case e.kind == entryEvents:
		return r.applyEvents(stampOf(l), e, out)
	}
	roster := &Roster{}
	if len(e.items) != 1 || json.Unmarshal(e.items[0], roster) != nil {
		return errBadEntry
	}
	roster.Index = l.Index
	return r.adopt(roster)
}

func (r *replica) applyCommits(at store.Stamp, e *entry, out *outcome) error {
	if at.Index <= r.applied(fileNode) {
		return nil
	}
	tx, err := r.store.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	results := make([]*store.Result, len(e.items))
	out.answers = make([]answer, len(e.items))
	for i, raw := range e.items {
		commit, err := store.UnmarshalCommit(raw)
		if err != nil {
			return err
		}
		if commit.Erases() {
			if err := r.raftLog.eraseThrough(at.Index); err != nil {
				return err
			}
		}
		var failure *store.Failure
		if results[i], out.answers[i].err = tx.Apply(commit); errors.As(out.answers[i].err, &failure) {
			return failure
		}
	}

	if err := tx.SetStamp(at); err != nil {
		return err
	}
	if e.term == r.proposedIn.Load() {
		out.shown, err = tx.Commit(e.firstChange)
	} else {
		err = tx.CommitUnseen(e.firstChange)
	}
	if err != nil {
		return err
	}

	r.noteCommits(at)
	if len(e.items) == 0 {
		r.startDigest(at.Index)
	}
	for i, result := range results {
		if result != nil {
			out.answers[i].result = *result
		}
	}
	return r.store.KeepLogShort()
}

func (r *replica) applyEvents(at store.Stamp, e *entry, out *outcome) (err error) {
	retention := e.retention
	r.retention[e.log].Store(&retention)
	defer signal(r.written[e.log])
	if len(e.items) == 0 || at.Index <= r.applied(int(e.log)) {
		return nil
	}
	group := make([]*eventlog.Recording, len(e.items))
	for i, raw := range e.items {
		if group[i], err = eventlog.UnmarshalRecording(raw); err != nil {
			return err
		}
	}
	if out.positions, err = r.logs[e.log].ApplyEntry(at, e.epoch, group); err == nil {
		r.noteEvents(e.log, at)
	}
	return err
}

// maintainLog seals and drops the segments of a log until ctx ends. Each member does so by itself, with
// the retention that the leader sent last.
func (r *replica) maintainLog(ctx context.Context, kind model.Log, now func() model.Time) {
	ticker := time.NewTicker(retentionEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-r.written[kind]:
		}
		if r.diverged.Load() != nil {
			return // retention would drop events that only this member has
		}
		if err := r.logs[kind].Tend(context.WithoutCancel(ctx), now(), *r.retention[kind].Load()); err != nil && !store.IsFull(err) {
			r.failOnFile(err)
			return
		}
	}
}

// adopt stores a committed roster, unless the member has a newer one.
func (r *replica) adopt(roster *Roster) error {
	r.adopting.Lock()
	defer r.adopting.Unlock()
	if roster.Index <= r.roster.Load().Index {
		return nil
	}
	if roster.replacesKey(r.roster.Load()) {
		if err := r.raftLog.eraseThrough(roster.Index); err != nil {
			return err
		}
	}
	if err := roster.writeFiles(r.dir); err != nil {
		return err
	}
	if err := saveJSON(r.path(rosterFile), roster); err != nil {
		return err
	}
	r.roster.Store(roster)
	r.changed.notify()
	if roster.Format > format {
		r.fail(errTooOld)
	}
	if roster.byKey(r.self.public()) == nil {
		r.fail(errRemoved)
	}
	return nil
}

var errRemoved = &model.Error{
	Kind: model.KindUnavailable, Detail: "this member was removed from its cluster",
	Remedy: "delete its directory, which holds the node's keys; to add the machine again, use `banyan cluster join`",
}

// broadcast wakes all goroutines that wait for a change.
type broadcast struct {
	mu     sync.Mutex // guards signal
	signal chan struct{}
}

// next returns a channel that the next notify closes. Call it before reading the state.
func (b *broadcast) next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.signal == nil {
		b.signal = make(chan struct{})
	}
	return b.signal
}

func (b *broadcast) notify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.signal != nil {
		close(b.signal)
		b.signal = nil
	}
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
