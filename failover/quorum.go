package failover

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
)

// quorumEventBytes is the size at which a group of events becomes an entry. Each log has one entry
// in flight, so a flood delays a commit or an alert by one such entry at most.
const quorumEventBytes = 1 << 20

// Quorum is the Committer of a cluster's leader: a write is confirmed when a majority of the voters
// has it on disk. It works for one Term.
type Quorum struct {
	cfg    Config
	term   *Term
	epoch  model.Epoch
	queue  *queue
	events [model.Logs]eventQueue
	failed chan struct{}
	once   sync.Once // closes failed
}

var _ Committer = (*Quorum)(nil)

// NewQuorum makes the committer of a term. cfg names the term's store and logs.
func NewQuorum(t *Term, cfg Config) (*Quorum, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	q := &Quorum{cfg: cfg, term: t, epoch: t.Store.Epoch(), queue: newQueue(), failed: make(chan struct{})}
	for kind := range q.events {
		q.events[kind] = newEventQueue(quorumEventBytes)
	}
	return q, nil
}

// Failed implements Committer. It is closed when the leadership was lost during a write.
func (q *Quorum) Failed() <-chan struct{} { return q.failed }

// FullSince implements Committer. It is always 0, because a member with a full disk stops.
func (*Quorum) FullSince() model.Time { return 0 }

// Stalled returns an error while hung disks keep the cluster from confirming anything: the
// leader's own, or so many of the voters' that the rest are no majority.
func (q *Quorum) Stalled() error {
	g := q.term.group
	if waiting, _ := g.disk.delay(); waiting >= g.cfg.HungAfter {
		return hungDisk(waiting)
	}
	members := q.term.Health()
	if Tolerance(members) < 0 && slices.ContainsFunc(members, func(m MemberStatus) bool { return m.State == StateDiskHung }) {
		return &model.Error{
			Kind: model.KindUnavailable, Detail: "no majority of the voters can write, because disks hang", Remedy: "`banyan cluster status` shows which",
		}
	}
	return nil
}

// Submit implements Committer.
func (q *Quorum) Submit(ctx context.Context, commit store.Commit) (store.Result, error) {
	p, err := newPending(ctx, q.cfg.Store, commit)
	if err != nil {
		return store.Result{}, q.queue.closedOr(err)
	}
	// An entry that cannot be decoded would stop every member, so it is decoded once beforehand.
	if p.raw, err = p.commit.Marshal(); err == nil {
		_, err = store.UnmarshalCommit(p.raw)
	}
	if err != nil {
		return store.Result{}, model.Errorf(model.KindInvalid, "the change cannot be replicated: %w", err)
	}
	return q.queue.submit(ctx, p)
}

// Record implements Committer.
func (q *Quorum) Record(ctx context.Context, events eventlog.Recording) (model.Position, error) {
	if events.Log >= model.Logs {
		return model.Position{}, model.Errorf(model.KindUnsupported, "this node has no %s log", events.Log)
	}
	r, err := newRecording(events)
	if err != nil {
		return model.Position{}, err
	}
	if r.raw, err = r.Marshal(); err == nil {
		_, err = eventlog.UnmarshalRecording(r.raw)
	}
	if err != nil {
		return model.Position{}, model.Errorf(model.KindInvalid, "the events cannot be replicated: %w", err)
	}
	return q.events[events.Log].submit(ctx, r)
}

// Run implements Committer.
func (q *Quorum) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var problems [model.Logs + 1]error
	var running sync.WaitGroup
	for kind := range model.Logs {
		running.Go(func() {
			defer cancel()
			defer q.events[kind].close(errStopping)
			problems[kind] = q.runEvents(ctx, kind)
		})
	}
	problems[model.Logs] = q.runCommits(ctx)
	q.queue.close(errStopping)
	cancel()
	running.Wait()
	return errors.Join(problems[:]...)
}

func (q *Quorum) runCommits(ctx context.Context) (err error) {
	tidy := time.NewTicker(q.cfg.Tidy)
	defer tidy.Stop()
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-tidy.C:
			p := q.cfg.trimCommit()
			if p.raw, err = p.commit.Marshal(); err == nil {
				err = q.commit([]*pending{p})
			}
		case <-q.queue.wake:
			group, more := q.queue.take()
			if more {
				signal(q.queue.wake)
			}
			if len(group) > 0 {
				err = q.commit(group)
			}
		}
	}
	return err
}

// commit replicates a group as one entry, publishes it in the tree, and answers its callers.
func (q *Quorum) commit(group []*pending) error {
	for _, p := range group {
		if fault.Planted(fault.ConfirmBeforeQuorum) && slices.ContainsFunc(p.commit.Changes, isSet) {
			p.send(answer{})
		}
	}
	answers, err := q.replicate(group)
	if err != nil {
		q.once.Do(func() { close(q.failed) })
	}
	for i, p := range group {
		if err != nil {
			p.send(answer{err: errDeposed})
		} else {
			p.send(answers[i])
		}
	}
	return err
}

func isSet(c store.Change) bool {
	_, is := c.(store.Set)
	return is
}

func (q *Quorum) replicate(group []*pending) ([]answer, error) {
	e := &entry{kind: entryCommits}
	for _, p := range group {
		e.items = append(e.items, p.raw)
	}
	count, err := q.changesOf(group)
	if err != nil {
		return nil, err
	}
	if count > 0 {
		e.firstChange = q.cfg.Numbers.Reserve(count)
		defer q.cfg.Numbers.Release()
	}
	out, err := q.term.propose(e)
	if err != nil {
		return nil, err
	}
	q.cfg.Numbers.Apply(out.shown.Puts, out.shown.Removals)
	return out.answers, nil
}

// changesOf returns how many change numbers a group needs at most. The entry carries them, because
// followers have no tree that could allocate them.
func (q *Quorum) changesOf(group []*pending) (count int, err error) {
	for _, p := range group {
		for _, change := range p.commit.Changes {
			switch c := change.(type) {
			case store.Create, store.Set, store.Rebind:
				count++
			case store.Move:
				count++
				if !c.Path.IsRoot() {
					return q.dryRun(group)
				}
			case store.Remove:
				count++
				if c.Below {
					return q.dryRun(group)
				}
			}
		}
	}
	return count, nil
}

// dryRun counts the changes of a group that affects whole subtrees. The count is exact, because all
// earlier commits have been applied.
func (q *Quorum) dryRun(group []*pending) (int, error) {
	tx, err := q.cfg.Store.Begin()
	if err != nil {
		return 0, err
	}
	defer tx.Rollback()
	for _, p := range group {
		var failure *store.Failure
		if _, err := tx.Apply(&p.commit); errors.As(err, &failure) {
			return 0, failure
		}
	}
	return tx.Changes(), nil
}

func (q *Quorum) runEvents(ctx context.Context, kind model.Log) error {
	// A periodic entry without events carries the retention settings to the members of an idle log.
	remind := time.NewTicker(q.cfg.Tidy)
	defer remind.Stop()
	queue := &q.events[kind]
	for {
		var group []*recording
		select {
		case <-ctx.Done():
			return nil
		case <-remind.C:
		case <-queue.wake:
			if group = queue.take(); len(group) == 0 {
				continue
			}
		}
		e := &entry{kind: entryEvents, log: kind, epoch: q.epoch, retention: q.cfg.Retention(kind)}
		for _, r := range group {
			e.items = append(e.items, r.raw)
		}
		out, err := q.term.propose(e)
		for i, r := range group {
			if err != nil {
				r.answer <- recorded{err: err}
			} else {
				r.answer <- recorded{first: out.positions[i]}
			}
			queue.capacity.Release(int64(r.size))
		}
		if err != nil {
			q.once.Do(func() { close(q.failed) })
			return err
		}
	}
}
