package failover

import (
	"context"
	"errors"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/store"

	"github.com/hashicorp/raft"
)

const (
	handOverTimeout = 2 * time.Second
	// maxFailedTerms is how often in a row a leader may fail to commit in one term. An interrupted
	// transfer can block the library for good (hashicorp/raft#696).
	maxFailedTerms = 20
	indexEvery     = time.Second
)

// lead runs the node during each leadership, until ctx ends or the member fails. memberCtx ends after
// ctx, so that the leadership can still be handed over.
func (g *Group) lead(ctx, memberCtx context.Context) error {
	var last uint64
	failures := 0
	for g.awaitLeadership(ctx) {
		t := newTerm(g)
		if t.number != last {
			last, failures = t.number, 0
		}
		if err := g.serveTerm(ctx, memberCtx, t); err != nil {
			// The node has other files too, so only a check tells whether a rebuild would help.
			if store.IsCorrupt(err) && !errors.Is(err, ErrStuck) {
				err = errors.Join(err, g.checkDatabase(ctx))
			}
			return err
		}
		if to, asked := t.successor(); asked || ctx.Err() != nil {
			g.handOver(memberCtx, to)
			if g.leads() && g.report().Damaged { // it is about to become leader and step down again
				backoff.Sleep(ctx, g.Roster().Timeout)
			}
			continue
		}

		failures++
		if failures > maxFailedTerms {
			return ErrRestart
		}
		if failures > 1 {
			backoff.Sleep(ctx, g.Roster().Timeout)
		}
	}
	return g.err()
}

// awaitLeadership compacts and indexes events until this member is the leader. It reports false
// if the member is to stop instead.
func (g *Group) awaitLeadership(ctx context.Context) bool {
	following, stop := g.while(ctx, func() bool { return !g.leads() })
	defer stop()
	for backoff.Sleep(following, indexEvery) {
		for _, log := range g.logs {
			if err := log.Maintain(following); err != nil && following.Err() == nil {
				g.log.Warn("events cannot be compacted or indexed", "error", err)
				backoff.Sleep(following, time.Minute)
			}
		}
	}
	return ctx.Err() == nil && g.err() == nil
}

// serveTerm applies the rest of the log, begins an epoch, and runs the node until the term ends.
func (g *Group) serveTerm(ctx, memberCtx context.Context, t *Term) (err error) {
	held, release := g.while(memberCtx, t.isCurrent)
	defer release()
	running, stop := context.WithCancel(held)
	defer stop()
	defer context.AfterFunc(ctx, stop)()
	t.lost = held.Done()
	t.stop = stop
	t.ending = running.Done()
	g.leading.Lock()
	defer g.leading.Unlock()
	if await(running, func() raft.Future { return g.raft.Barrier(0) }) != nil || g.err() != nil || !t.isCurrent() {
		return nil //nolint:nilerr // the leadership is over, and the caller sees why
	}
	if t.yieldIfDamaged(running) || t.yieldIfOutdated(running) {
		return nil
	}
	defer func() {
		if !errors.Is(err, ErrStuck) {
			err = errors.Join(err, g.store.CloseCaches())
		}
	}()
	if err = t.beginEpoch(held); err == nil {
		var work sync.WaitGroup
		work.Go(func() { t.confirmRounds(held) })
		work.Go(func() { t.reconcileMembers(running) })
		work.Go(func() { t.requestDigests(running) })
		g.historyChecked.Store(true)
		g.term.Store(t)
		err = g.cfg.Lead(running, t)
		g.term.Store(nil)
		g.changed.notify()
		over := running.Err() != nil
		release()
		work.Wait()
		if over && !errors.Is(err, ErrStuck) {
			err = nil
		}
	}

	switch {
	case errors.Is(err, errDeposed):
		return nil
	case err == nil && t.dissolved.Load():
		return ErrDissolved
	}
	return err
}

// beginEpoch commits the epoch of this leadership. To peers, a new leader looks like a restart of the
// node.
func (t *Term) beginEpoch(ctx context.Context) error {
	commit, err := t.Store.Lead(ctx)
	if ctx.Err() != nil {
		return errDeposed
	}
	if err != nil {
		return err
	}
	raw, err := commit.Marshal()
	if err != nil {
		return err
	}
	out, err := t.propose(&entry{kind: entryCommits, items: [][]byte{raw}})
	if err != nil {
		return err
	}
	if err := out.answers[0].err; err != nil {
		return model.Errorf(model.KindInternal, "beginning an epoch: %w", err)
	}
	return nil
}

// handOver transfers the leadership to a voter, or to the most up-to-date one if to is nil.
func (g *Group) handOver(ctx context.Context, to *Member) {
	if !g.leads() || countVoters(g.servers()) < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, max(handOverTimeout, 3*g.Roster().Timeout))
	defer cancel()
	err := await(ctx, func() raft.Future {
		if to == nil {
			return g.raft.LeadershipTransfer()
		}
		return g.raft.LeadershipTransferToServer(to.id(), raft.ServerAddress(to.id()))
	})
	if err != nil {
		g.log.Warn("the leadership was not transferred", "error", err)
	}
}

func countVoters(servers map[raft.ServerID]bool) (voters int) {
	for _, votes := range servers {
		if votes {
			voters++
		}
	}
	return voters
}
