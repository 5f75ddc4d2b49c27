package failover

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store"
)

// A member is rebuilt by moving its replicated files aside and starting empty, so that it copies the
// leader's as a new member does. It has lost the entries that it acknowledged, so it does not vote
// until it has caught up: otherwise it could elect a leader that lacks confirmed writes.

const (
	// ReplacedFolder, in the node's directory, holds the files that a member had before a rebuild.
	ReplacedFolder = "replaced"
	damagedFolder  = "damaged" // in ReplacedFolder; each automatic rebuild overwrites it
	rebuildFile    = "rebuild.json"

	// restartAfter lets the answer reach an administrator who is connected through the member that
	// is to be rebuilt.
	restartAfter = 3 * time.Second
	// repairTimeout is how long a damaged member waits for the others to elect a leader.
	repairTimeout = 20 * time.Second
	// The minimum times between two automatic repairs. A member that is damaged again sooner has a bad
	// disk, or has copied the damage.
	minRepairInterval      = time.Hour
	minEventRepairInterval = 24 * time.Hour
)

// rebuild is the content of rebuildFile, which exists from the decision to rebuild until the member
// has caught up.
type rebuild struct {
	Folder string `json:"folder"` // in ReplacedFolder
	Term   uint64 `json:"term"`   // no lower than any in which the member has voted
	Moved  bool   `json:"moved"`  // the files have been set aside
}

// damage wraps an error of a replicated file that a copy from another member would repair.
type damage struct{ error }

// Unwrap returns the cause.
func (d *damage) Unwrap() error { return d.error }

func asDamage(err error) error {
	if store.IsCorrupt(err) {
		return &damage{err}
	}
	return err
}

// checkDatabase returns an error only if node.db is damaged.
func (r *replica) checkDatabase(ctx context.Context) error {
	err := r.store.QuickCheck(ctx)
	if err == nil || ctx.Err() != nil {
		return nil
	}
	if store.IsCorrupt(err) || model.KindOf(err) == model.KindCorrupt {
		return &damage{fmt.Errorf("node.db is damaged: %w", err)}
	}
	return nil
}

// checkFloor detects a single file that was deleted or replaced with an older copy, by comparing each
// file's applied index with the floor, the indexes that storeFloor last saved. The log replays only
// what follows its snapshot, so such a file would silently lack the entries before that.
func (r *replica) checkFloor() error {
	snapshot, err := r.raftLog.snapshot()
	if err != nil {
		return asDamage(err)
	}
	raw, err := r.raftLog.file.Value(floorKey)
	if err != nil {
		return asDamage(err)
	}
	var floor [files]uint64
	_ = json.Unmarshal(raw, &floor) // there is none before the first start of this version
	for file, applied := range r.appliedIndexes() {
		if applied < min(floor[file], snapshot.Index) || applied > 0 && snapshot.Index == 0 {
			return &damage{model.Errorf(model.KindCorrupt, "some of the member's files are missing, or older than the others")}
		}
	}
	return r.storeFloor()
}

func (r *replica) storeFloor() error {
	raw, err := json.Marshal(r.appliedIndexes())
	if err != nil {
		return err
	}
	return r.raftLog.failOn(r.raftLog.file.Put(floorKey, raw))
}

func repairedWithin(dir string, d time.Duration) bool {
	info, err := os.Stat(filepath.Join(dir, ReplacedFolder, damagedFolder))
	return err == nil && time.Since(info.ModTime()).Abs() < d
}

// repair schedules the rebuild of a damaged member whose files are closed, and returns ErrRestart.
// It changes nothing unless the others work without this member.
func repair(ctx context.Context, cfg *GroupConfig, cause error) error {
	dir := cfg.Store.Dir
	refused := func(why, remedy string) error {
		return &model.Error{Kind: model.KindCorrupt, Detail: "this member is damaged, and " + why, Err: cause, Remedy: remedy}
	}
	if _, err := os.Stat(filepath.Join(dir, Folder, divergedFile)); err == nil {
		return refused("may hold writes that the cluster lacks", "keep a copy of its directory, and use `banyan cluster replace`")
	}
	if repairedWithin(dir, minRepairInterval) {
		return refused("was already rebuilt within the last hour", "check its disk, and use `banyan cluster replace`")
	}

	cfg.Logger.Error("this member is damaged; it is rebuilt from the others if they have a leader", "error", cause)
	for began := time.Now(); time.Since(began) < repairTimeout && backoff.Sleep(ctx, reconcileEvery); {
		roster, reports, err := askFrom(ctx, dir, cfg.Dial)
		if err != nil || len(roster.Members) < 2 {
			return errors.Join(cause, err)
		}
		serving := slices.ContainsFunc(reports, func(r *report) bool {
			isLeader := r != nil && r.Leader
			return isLeader && (r.Serving || !r.Compares)
		})
		if !serving || Tolerance(surveyOf(roster, reports)) < 0 {
			continue
		}
		plan := rebuild{Folder: damagedFolder}
		for _, r := range reports {
			if r != nil && r.Diverged == "" {
				plan.Term = max(plan.Term, r.Term)
			}
		}
		if err := os.RemoveAll(filepath.Join(dir, ReplacedFolder, damagedFolder)); err != nil {
			return err
		}
		return cmp.Or(saveJSON(filepath.Join(dir, Folder, rebuildFile), plan), ErrRestart)
	}
	return refused("the others have no leader to rebuild it from", "start the other members, then this one again")
}

// setAside carries out a scheduled rebuild, before any file is opened. After a crash at any step, it
// can be run again.
func (r *replica) setAside(ctx context.Context) error {
	var plan rebuild
	if err := loadJSON(r.path(rebuildFile), &plan); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	r.rebuilding.Store(true)
	if plan.Moved {
		return nil
	}

	aside := filepath.Join(r.dir, ReplacedFolder, filepath.Base(plan.Folder))
	if err := atomicfile.MakeDirs(aside, 0o700); err != nil {
		return err
	}
	if err := os.RemoveAll(r.path(incomingFolder)); err != nil {
		return err
	}
	moved := []string{r.path(divergedFile)}
	for kind := range model.Logs {
		moved = append(moved, filepath.Join(r.dir, logFolder(kind)))
	}

	for _, database := range []string{filepath.Join(r.dir, databaseFile), r.path(logFile)} {
		moved = append(moved, database+"-shm", database+"-wal", database)
	}
	for _, from := range moved {
		to := filepath.Join(aside, filepath.Base(from))
		if _, err := os.Lstat(to); err == nil {
			continue // moved before a crash; what is at from now is the new log
		}
		if err := os.Rename(from, to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	if err := errors.Join(atomicfile.SyncDir(aside), atomicfile.SyncDir(r.dir), atomicfile.SyncDir(r.path())); err != nil {
		return err
	}
	r.testHook("files set aside")
	log, err := store.OpenRaftLog(ctx, r.path(logFile))
	if err != nil {
		return err
	}
	if err := errors.Join(log.Put(termKey, binary.BigEndian.AppendUint64(nil, max(plan.Term, 1))), log.Close()); err != nil {
		return err
	}
	plan.Moved = true
	return saveJSON(r.path(rebuildFile), plan)
}

// finishRebuild gives the member its vote back once it has all that the leader had a moment ago,
// which includes every entry that it acknowledged before the rebuild.
func (g *Group) finishRebuild(ctx context.Context, leader *Member) {
	if !g.rebuilding.Load() || g.restarting.Load() {
		return
	}
	r, err := g.reporters.ask(ctx, g.network, leader)
	if err != nil || !r.Leader || !backoff.Sleep(ctx, reconcileEvery) {
		return
	}
	caughtUp := g.raft.CurrentTerm() == r.Term && g.raft.CommitIndex() >= r.Last
	if !caughtUp {
		return
	}

	// The events of a damaged member would double its disk usage for good. Its database stays.
	damaged := filepath.Join(g.dir, ReplacedFolder, damagedFolder, logFolder(model.LogEvent))
	if err := os.RemoveAll(damaged); err != nil {
		g.fail(err)
		return
	}
	if err := errors.Join(os.Remove(g.path(rebuildFile)), atomicfile.SyncDir(g.path())); err != nil {
		g.fail(err)
		return
	}
	g.rebuilding.Store(false)
	g.changed.notify()
	g.log.Info("this member was rebuilt", "former_files", filepath.Join(g.dir, ReplacedFolder))
}

// Rebuild makes a follower set its files aside and copy the leader's. It returns where the former
// files are, relative to that member's directory.
func (t *Term) Rebuild(ctx context.Context, name string) (folder string, err error) {
	m, err := t.follower(name)
	if err != nil {
		return "", err
	}
	t.changing.Lock() // two rebuilds at once could each count on the other member
	defer t.changing.Unlock()
	status := t.Status(ctx)
	for i := range status {
		if s := &status[i]; s.Key == m.Key && s.State == StateRebuilding {
			return "", model.Errorf(model.KindConflict, "member %s is already being rebuilt", name)
		} else if s.Key == m.Key {
			s.State = StateRebuilding
		}
	}
	if Tolerance(status) < 0 {
		return "", &model.Error{
			Kind: model.KindConflict, Detail: "without " + name + ", the cluster would have no majority of working voters", Remedy: "first start the members that are down",
		}
	}
	if r, err := t.group.reporters.ask(ctx, t.group.network, m); err != nil {
		return "", memberError(m, err)
	} else if r.Diverged == "" && checkSource(new(t.group.report()), &r) != nil || t.group.betterVoter(ctx) != nil {
		return "", errLeaderDamaged
	}
	folder = t.now().UTC().Format("20060102-150405.000")
	if _, err := t.group.network.ask(ctx, m, &request{Kind: kindRebuild, Term: t.number, Folder: folder}); err != nil {
		return "", memberError(m, err)
	}
	return filepath.Join(ReplacedFolder, folder), nil
}

func (t *Term) follower(name string) (*Member, error) {
	if name == t.group.member.Name {
		return nil, &model.Error{Kind: model.KindConflict, Detail: "member " + name + " is the leader", Remedy: "first run `banyan cluster transfer`"}
	}
	return t.group.Roster().named(name)
}

// memberError explains why a member did not do what the leader asked. Its kind is not unavailable,
// which would mean that the leader itself did not answer.
func memberError(m *Member, err error) error {
	remedy := "start it; if it does not start, use `banyan cluster replace " + m.Name + "`"
	if model.KindOf(err) == model.KindUnsupported {
		return &model.Error{Kind: model.KindConflict, Detail: "member " + m.Name + " runs an older version", Remedy: "upgrade it first"}
	}
	return &model.Error{Kind: model.KindConflict, Detail: "member " + m.Name + " did not answer", Err: err, Remedy: remedy}
}

func (g *Group) serveRebuild(conn *memberConn, q *request) error {
	if leader := g.leader(); leader == nil || leader.Key != conn.key || g.rebuilding.Load() {
		return refuse(conn, errNoLeader)
	}
	if !filepath.IsLocal(q.Folder) || filepath.Base(q.Folder) != q.Folder {
		return refuse(conn, errBadMessage)
	}
	plan := rebuild{Folder: q.Folder, Term: q.Term}
	if g.diverged.Load() == nil { // the terms of another history would only depose the leader
		plan.Term = max(plan.Term, g.raft.CurrentTerm())
	}
	if err := saveJSON(g.path(rebuildFile), plan); err != nil {
		return refuse(conn, err)
	}
	g.restarting.Store(true)
	g.rebuilding.Store(true)
	g.log.Warn("this member is being rebuilt at an administrator's request")
	time.AfterFunc(restartAfter, func() { g.fail(ErrRestart) })
	return send(conn, &reply{})
}
