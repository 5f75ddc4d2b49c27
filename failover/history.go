package failover

import (
	"context"
	"errors"
	"hash/crc32"
	"io/fs"
	"net"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/store"

	"github.com/hashicorp/raft"
)

// Raft assumes that a member never loses its state. One that is reverted to a disk snapshot does,
// and can help to elect a leader that lacks confirmed writes. A member that has applied those writes
// then has a different history than the cluster. This file detects that; digest.go detects members
// with the same history and different content.

// The replicated files of a member are the event logs, numbered as in model.Log, and node.db.
const (
	fileNode = int(model.Logs)
	files    = fileNode + 1
)

const (
	divergedFile = "diverged.json"
	historyEvery = time.Minute
)

// progress is the position of one file: its last entry, and its last revision or own event number.
type progress struct {
	store.Stamp
	Number  uint64 `json:"number"`
	Ordinal uint64 `json:"ordinal"` // of that number's epoch
	Random  uint64 `json:"random"`
}

func (p *progress) epoch() model.Epoch { return model.Epoch{Ordinal: p.Ordinal, Random: p.Random} }

func stampOf(l *raft.Log) store.Stamp {
	return store.Stamp{Index: l.Index, Term: l.Term, Sum: crc32.ChecksumIEEE(l.Data)}
}

func (r *replica) noteCommits(at store.Stamp) {
	revision := r.store.Revision()
	r.progress[fileNode].Store(&progress{Stamp: at, Ordinal: revision.Epoch.Ordinal, Random: revision.Epoch.Random, Number: revision.Number})
}

func (r *replica) noteEvents(kind model.Log, at store.Stamp) {
	epochs, last := r.logs[kind].Numbering()
	epoch := epochs.Last().Epoch
	r.progress[kind].Store(&progress{Stamp: at, Ordinal: epoch.Ordinal, Random: epoch.Random, Number: last})
}

// applied returns the index of the last entry in a file.
func (r *replica) applied(file int) uint64 { return r.progress[file].Load().Index }

func (r *replica) appliedIndexes() (indexes [files]uint64) {
	for file := range indexes {
		indexes[file] = r.applied(file)
	}
	return indexes
}

func (r *replica) allProgress() []progress {
	all := make([]progress, files)
	for file := range all {
		all[file] = *r.progress[file].Load()
	}
	return all
}

// divergence says why a member takes no part in the cluster. It is stored, so it outlasts a restart.
type divergence struct {
	Reason string    `json:"reason"`
	Found  time.Time `json:"found"`
}

var errDiverged = model.Errorf(model.KindConflict, "this member differs from the cluster")

func (r *replica) loadDivergence() error {
	d := &divergence{}
	err := loadJSON(r.path(divergedFile), d)
	if err == nil {
		r.diverged.Store(d)
	} else if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// diverge stops the member from leading, voting and changing its files. It still reports its state
// and passes its clients to the leader.
func (g *Group) diverge(reason string) {
	d := &divergence{Reason: reason, Found: g.cfg.Store.Now().Std()}
	if !g.diverged.CompareAndSwap(nil, d) {
		return
	}
	g.changed.notify()
	if err := saveJSON(g.path(divergedFile), d); err != nil {
		g.fail(err)
	}
	g.logDivergence(d)
}

func (g *Group) logDivergence(d *divergence) {
	g.log.Error("this member differs from the cluster and has stopped serving; it keeps its files, which may hold confirmed writes",
		"difference", d.Reason, "hint", "run `banyan cluster rebuild "+g.member.Name+"`")
}

const lostWrites = "it has applied writes that the leader lacks"

// checkEntries looks for a contradiction between what a leader sends and what this member has
// applied. It needs nothing from the leader but Raft, so it works with older versions too.
func (g *Group) checkEntries(term, prevIndex, prevTerm uint64, entries []*raft.Log) {
	for file := range files {
		// Only a leader of the newest term is guaranteed to have every committed entry.
		have := g.progress[file].Load().Stamp
		if have.Term == 0 || term < max(have.Term, g.raft.CurrentTerm()) {
			continue
		}
		differs := contradicts(have, prevIndex, prevTerm)
		for _, l := range entries {
			otherEntry := l.Index == have.Index && stampOf(l) != have
			differs = differs || contradicts(have, l.Index, l.Term) || otherEntry
		}
		if differs {
			g.diverge(lostWrites)
		}
	}
}

// contradicts reports whether one log cannot hold both entries. Terms never fall along a log. Later
// indexes prove nothing, since a file may have its stamp from an earlier cluster.
func contradicts(have store.Stamp, index, term uint64) bool {
	termFalls := index < have.Index && term > have.Term
	termsConflict := index == have.Index && term != have.Term
	return termFalls || termsConflict
}

// compareHistory asks the leader whether its history includes all that this member has applied. It
// returns nil if so, and also if the leader's version cannot tell.
func (g *Group) compareHistory(ctx context.Context, leader *Member) error {
	if g.diverged.Load() != nil {
		return errDiverged
	}
	if g.appliedIndexes() == [files]uint64{} {
		g.historyChecked.Store(true)
		return nil
	}
	q := &request{Kind: kindHistory, Progress: g.allProgress()}
	q.Term = g.raft.CurrentTerm() // after the progress, so that all of that was committed by this term
	answer, err := g.network.ask(ctx, leader, q)
	switch {
	case err != nil && model.KindOf(err) == model.KindUnsupported:
	case err != nil:
		return err
	case answer.Diverged != "":
		g.diverge(answer.Diverged)
		return errDiverged
	}
	g.historyChecked.Store(true)
	return nil
}

// watchHistory compares this member with each new leader, and again at intervals, until ctx ends.
// It also drives the repairs that need a leader.
func (g *Group) watchHistory(ctx context.Context) {
	var compared sender
	var at time.Time
	for backoff.Sleep(ctx, watchEvery) {
		g.noteEventFiles()
		if t := g.term.Load(); t != nil && t.isServing() {
			g.copyAge.reset()
			t.yieldIfDamaged(ctx)
		}
		leader := g.leader()
		if leader == nil || leader.id() == g.id {
			continue
		}
		now := sender{leader.id(), g.raft.CurrentTerm()}
		if now != compared || time.Since(at) > historyEvery {
			if g.compareHistory(ctx, leader) != nil {
				continue
			}
			compared, at = now, time.Now()
		}
		g.finishRebuild(ctx, leader)
		g.repairEvents(ctx, leader)
	}
}

func (g *Group) serveHistory(ctx context.Context, conn net.Conn, q *request) error {
	if len(q.Progress) < files {
		return refuse(conn, errBadMessage)
	}
	term, t := g.raft.CurrentTerm(), g.term.Load()
	if t != nil && t.number != term {
		t = nil
	}
	// A caller from a later term either knows a later leader, or belongs to a history that the
	// majority has lost. Confirming the leadership with the majority rules out the former.
	confirmed := func() bool { return t != nil && t.Confirm(ctx) == nil }
	if !g.leads() || q.Term > term && !confirmed() {
		return refuse(conn, errNoLeader)
	}
	included, err := g.includes(q.Progress[:files], t != nil)
	if err != nil || !g.leads() || g.raft.CurrentTerm() != term {
		return errors.Join(err, refuse(conn, errNoLeader))
	}
	if !included {
		return send(conn, &reply{Diverged: lostWrites})
	}
	return send(conn, &reply{})
}

// includes reports whether the leader's history includes a member's files. It compares with the Raft
// log as far as that reaches back, and with the epochs for all that the leader has applied, which is
// at least its snapshot. So the answer does not wait for a commit, which may need the vote of the
// member that asks.
func (g *Group) includes(all []progress, appliedAll bool) (bool, error) {
	snapshot, err := g.raftLog.snapshot()
	if err != nil {
		return false, err
	}
	for file, p := range all {
		if (appliedAll || p.Index <= snapshot.Index) && g.shared(file, &p) < p.Number {
			return false, nil
		}
		if p.Term == 0 {
			continue
		}
		var l raft.Log
		err := g.raftLog.GetLog(p.Index, &l)
		if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
			return false, err
		}
		if p.Index > g.raft.LastIndex() || err == nil && stampOf(&l) != p.Stamp {
			return false, nil
		}
	}
	return true, nil
}

// shared returns the last revision or event number up to which the leader's history includes a
// member's file. Each leadership has an epoch with random bits, so equal numbers in the same epoch
// are the same write.
func (g *Group) shared(file int, p *progress) uint64 {
	if p.epoch() == g.store.Epoch() {
		return p.Number // the member may have applied an entry just before the leader
	}
	epochs := g.store.RevisionChain()
	last := g.store.Revision().Number
	if file != fileNode {
		epochs, last = g.logs[file].Numbering()
	}
	return sharedThrough(epochs, last, p.epoch(), p.Number)
}

// sharedThrough compares a position with a history that has these epochs and ends at last. For an
// epoch that the history lacks, it returns the end of the epochs with lower ordinals, or less.
func sharedThrough(epochs model.Chain, last uint64, epoch model.Epoch, number uint64) uint64 {
	if number == 0 {
		return 0
	}
	known := false
	for _, begin := range epochs {
		if begin.Epoch == epoch {
			known = true
		} else if begin.Epoch.Ordinal >= epoch.Ordinal {
			last = begin.First - 1
			break
		}
	}
	if !known {
		return min(last, number-1)
	}
	return min(last, number)
}
