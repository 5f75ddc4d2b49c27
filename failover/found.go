package failover

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store"

	"github.com/hashicorp/raft"
)

// Election timeouts. A failure is noticed after one to three of them.
const (
	DefaultTimeout = 400 * time.Millisecond
	MinTimeout     = 100 * time.Millisecond
	MaxTimeout     = 10 * time.Second
)

// Founding holds the settings with which a single node becomes the first member of a cluster.
type Founding struct {
	Member  Member
	Listen  string        // address of the cluster listener
	Timeout time.Duration // election timeout; DefaultTimeout when 0
	Shared  []string      // files of the node's directory that every member gets, if they exist
}

// Validate checks the administrator's input.
func (f *Founding) Validate() error {
	if f.Timeout != 0 && (f.Timeout < MinTimeout || f.Timeout > MaxTimeout) {
		return model.Errorf(model.KindInvalid, "the election timeout is %s to %s, not %s", MinTimeout, MaxTimeout, f.Timeout)
	}
	return f.Member.Validate()
}

// Found makes a stopped node the only member of a new cluster. Its files become the first snapshot.
func Found(ctx context.Context, cfg store.Config, f Founding) (err error) {
	if err := f.Validate(); err != nil {
		return err
	}
	r := &replica{dir: cfg.Dir}
	defer func() { err = errors.Join(err, r.closeState()) }()
	if err := r.openState(ctx, cfg); err != nil {
		return err
	}

	// The files may hold applied indexes of an earlier cluster.
	applied := r.appliedIndexes()
	index := slices.Max(applied[:]) + 1
	self, m := newIdentity(f.Listen), f.Member
	m.Number, m.Key = 1, self.public()
	roster := &Roster{Index: index, Format: format, Timeout: cmp.Or(f.Timeout, DefaultTimeout), Numbered: 1, Members: []Member{m}, Files: map[string][]byte{}}
	for _, name := range f.Shared {
		if content, err := os.ReadFile(filepath.Join(cfg.Dir, name)); err == nil {
			roster.Files[name] = content
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return createFolder(cfg.Dir, self, roster, func(folder string) error {
		log, err := openRaftLog(ctx, filepath.Join(folder, logFile), func(error) {})
		if err != nil {
			return err
		}
		if err := log.file.Put(termKey, binary.BigEndian.AppendUint64(nil, 1)); err != nil {
			return errors.Join(err, log.file.Close())
		}
		return errors.Join(log.setSnapshot(&raft.SnapshotMeta{
			Version: raft.SnapshotVersionMax, ID: strconv.FormatUint(index, 10), Index: index, Term: 1, ConfigurationIndex: index,
			Configuration: raft.Configuration{Servers: []raft.Server{{ID: m.id(), Address: raft.ServerAddress(m.id())}}},
		}), log.file.Close())
	})
}

// Recovery describes the member that Recover turns into a single node.
type Recovery struct {
	Member string
	// Through is when the leader wrote the last entry that the member has; zero if that is unknown.
	Through time.Time
	// Ahead are running members that have more of the log.
	Ahead []string
	// Silent are the other members that did not answer. They may be serving behind a network fault.
	Silent []string
	// WithoutLog says that the member has lost Folder, so that the others could not be asked.
	WithoutLog bool
}

// Recover turns a stopped member of a cluster without a majority into a single node with everything
// in its log, confirmed or not. It counts as a restore, so peers that have connected to the new node
// refuse the former members. Without apply, it is a dry run.
func Recover(ctx context.Context, cfg store.Config, apply bool) (plan Recovery, err error) {
	if name, lost := lostMember(cfg.Dir); lost {
		return recoverLost(ctx, cfg, name, apply)
	}
	r, err := openReplica(ctx, cfg, func(string) {})
	if err != nil {
		return plan, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	snapshot, err := r.raftLog.snapshot()
	if err != nil {
		return plan, err
	}

	self := r.roster.Load().byKey(r.self.public())
	if self == nil || snapshot.Index == 0 {
		return plan, model.Errorf(model.KindConflict, "this member was removed, or never received the node's data: recover another one")
	}
	last, err := r.raftLog.LastIndex()
	if err != nil {
		return plan, err
	}
	plan.Member = self.Name
	if e, found, _ := r.raftLog.file.Entry(last); found {
		plan.Through = e.Time.Std()
	}
	if plan.Ahead, plan.Silent, err = r.askOthers(ctx, max(last, snapshot.Index)); err != nil || !apply {
		return plan, err
	}

	if err := atomicfile.Replace(r.path(recoveringFile), nil, 0o600); err != nil {
		return plan, err
	}
	r.diverged.Store(nil) // its history is now the authoritative one
	for index := snapshot.Index + 1; index <= last && r.err() == nil; index++ {
		var l raft.Log
		if err := r.raftLog.GetLog(index, &l); err != nil {
			return plan, err
		}
		if l.Type == raft.LogCommand {
			r.Apply(&l)
		}
	}

	restore := store.Restore{Time: cfg.Now(), Backup: model.TimeOf(cmp.Or(plan.Through, cfg.Now().Std())), After: r.store.Epoch()}
	_, _ = rand.Read(restore.ID[:]) // it never fails
	if err := errors.Join(r.err(), r.closeState()); err != nil {
		return plan, err
	}
	if err := store.MarkRestored(ctx, filepath.Join(r.dir, databaseFile), restore); err != nil {
		return plan, err
	}
	err, r.raftLog = r.raftLog.file.Close(), nil
	if err != nil {
		return plan, err
	}
	return plan, removeFolder(r.dir)
}

// askOthers lists the other members that have a longer log, and those that do not answer. It fails if
// one is a leader.
func (r *replica) askOthers(ctx context.Context, last uint64) (ahead, silent []string, err error) {
	roster, reports, err := askFrom(ctx, r.dir, nil)
	if err != nil {
		return nil, nil, err
	}
	members := roster.Members
	for i, report := range reports {
		switch {
		case members[i].Key == r.self.public():
		case report == nil:
			silent = append(silent, members[i].Name)
		case report.Leader:
			return nil, nil, &model.Error{
				Kind: model.KindConflict, Detail: "the cluster is working, with " + members[i].Name + " as its leader",
				Remedy: "start this member again; use `banyan cluster transfer` or `banyan cluster remove` on a working cluster",
			}
		case report.Last > last:
			ahead = append(ahead, members[i].Name)
		}
	}
	return ahead, silent, nil
}
