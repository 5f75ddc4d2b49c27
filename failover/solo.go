package failover

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"

	"github.com/hashicorp/go-hclog"
)

// Config is the configuration of a Solo or a Quorum.
type Config struct {
	Store *store.Store
	// Logs are the event logs; nil for one that the node does not have.
	Logs [model.Logs]*eventlog.Log
	// Retention returns how long a log's events are kept. It is called often, and its result may
	// change. If it is nil, events are kept forever.
	Retention func(model.Log) eventlog.Retention
	Numbers   Numbers // the live tree
	Logger    hclog.Logger
	// Now is the node's clock, for housekeeping; time.Now when nil.
	Now func() time.Time
	// Full is called when the disk is found full, and when it has free space again. It must not
	// block, and may be nil.
	Full func()
	// Tidy is how often expired requests and old tombstones are deleted, default 1 minute.
	Tidy time.Duration
	// Tombstones is how many tombstones are kept, default 100,000, the same as in the tree.
	Tombstones uint32
}

func (c *Config) validate() error {
	if c.Store == nil || c.Numbers == nil {
		return model.Errorf(model.KindInvalid, "a committer needs a store and a tree")
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Full == nil {
		c.Full = func() {}
	}
	if c.Retention == nil {
		c.Retention = func(model.Log) eventlog.Retention { return eventlog.Retention{} }
	}
	if c.Tidy == 0 {
		c.Tidy = time.Minute
	}
	if c.Tombstones == 0 {
		c.Tombstones = 100_000
	}
	return nil
}

// Solo is the Committer of a single node: a commit is confirmed once it is on the local disk. One
// goroutine writes the queued commits in one transaction, so that many writers share an fsync. Each
// event log has a goroutine that does the same in that log's files.
type Solo struct {
	cfg     Config
	log     hclog.Logger
	queue   *queue
	disk    *diskWatch
	writers [model.Logs]*eventWriter // nil for a log that the node does not have
	failed  chan struct{}
	once    sync.Once    // closes failed
	full    atomic.Int64 // when the disk was found full, a model.Time; 0 if it has free space
}

var _ Committer = (*Solo)(nil)

// NewSolo makes a Solo. Nothing is confirmed before Run.
func NewSolo(cfg Config) (*Solo, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	s := &Solo{cfg: cfg, log: cfg.Logger, queue: newQueue(), disk: newDiskWatch(cfg.Store.Directory(), nil), failed: make(chan struct{})}
	for kind, log := range cfg.Logs {
		if log != nil {
			s.writers[kind] = newEventWriter(s, model.Log(kind), log)
		}
	}
	return s, nil
}

// Failed implements Committer.
func (s *Solo) Failed() <-chan struct{} { return s.failed }

// Stalled returns an error while the disk hangs, so that nothing can be confirmed.
func (s *Solo) Stalled() error {
	if waiting, _ := s.disk.delay(); waiting >= soloHungAfter {
		return hungDisk(waiting)
	}
	return nil
}

// Submit implements Committer.
func (s *Solo) Submit(ctx context.Context, commit store.Commit) (store.Result, error) {
	p, err := newPending(ctx, s.cfg.Store, commit)
	if err != nil {
		return store.Result{}, s.queue.closedOr(err)
	}
	return s.queue.submit(ctx, p)
}

// newPending encrypts the secrets of a commit and validates it.
func newPending(ctx context.Context, s *store.Store, commit store.Commit) (*pending, error) {
	commit, err := s.Prepare(ctx, commit)
	if err != nil {
		return nil, err
	}
	size, err := commit.Validate()
	return &pending{commit: commit, size: size, answer: make(chan answer, 1)}, err
}

// submit queues a commit and waits for its answer.
func (q *queue) submit(ctx context.Context, p *pending) (store.Result, error) {
	if err := q.add(ctx, p); err != nil {
		return store.Result{}, err
	}
	select {
	case a := <-p.answer:
		return a.result, a.err
	case <-ctx.Done():
	}
	if p.state.CompareAndSwap(waiting, withdrawn) {
		return store.Result{}, model.Errorf(model.KindOf(ctx.Err()), "the commit was cancelled while it was queued: %w", ctx.Err())
	}
	a := <-p.answer
	return a.result, a.err
}

// Run implements Committer.
func (s *Solo) Run(ctx context.Context) error {
	defer s.disk.close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var problems [model.Logs + 1]error
	var running sync.WaitGroup
	for i, writer := range s.writers {
		if writer != nil {
			running.Go(func() {
				defer cancel()
				problems[i] = writer.run(ctx)
			})
		}
	}
	problems[model.Logs] = s.runCommits(ctx)
	cancel()
	running.Wait()
	return errors.Join(problems[:]...)
}

func (s *Solo) runCommits(ctx context.Context) error {
	tidy := time.NewTicker(s.cfg.Tidy)
	defer tidy.Stop()
	retry := time.NewTicker(diskFullRetry)
	defer retry.Stop()
	for {
		select {
		case <-retry.C:
			if s.full.Load() == 0 {
				continue
			}
			if err := s.commitGroup([]*pending{s.cfg.trimCommit()}); err != nil {
				return err
			}
		case <-ctx.Done():
			s.queue.close(errStopping)
			return nil
		case <-tidy.C:
			if err := s.commitGroup([]*pending{s.cfg.trimCommit()}); err != nil {
				return err
			}
		case <-s.queue.wake:
			// One group for each wake-up, so that a stop is noticed under any load.
			group, more := s.queue.take()
			if more {
				select {
				case s.queue.wake <- struct{}{}:
				default:
				}
			}
			if err := s.commitGroup(group); err != nil {
				return err
			}
		}
	}
}

// diskFullRetry is how often a write to a full disk is retried, so that FullSince stays accurate on
// an idle node.
const diskFullRetry = 5 * time.Second

// FullSince implements Committer.
func (s *Solo) FullSince() model.Time { return model.Time(s.full.Load()) }

// noteFull records whether the disk is full. It logs only changes, because the log may be on the
// same disk.
func (s *Solo) noteFull(err error) {
	since := s.full.Load()
	switch {
	case err != nil && since == 0:
		s.full.Store(int64(model.TimeOf(s.cfg.Now())))
		s.log.Error("the disk is full: writes are refused until space is freed", "error", err)
		s.cfg.Full()
	case err == nil && since != 0:
		s.full.Store(0)
		s.log.Info("the disk has free space again", "full_since", model.Time(since))
		s.cfg.Full()
	}
}

// trimCommit returns the commit that deletes expired requests and old tombstones.
func (c *Config) trimCommit() *pending {
	now := model.TimeOf(c.Now())
	trim := store.Trim{Tombstones: &c.Tombstones, RequestsBefore: c.Store.RequestsCutoff(now)}
	return &pending{commit: store.Commit{Class: store.ClassEvents, Time: now, Changes: []store.Change{trim}}, answer: make(chan answer, 1)}
}

// commitGroup commits a group and answers its callers. It returns only write errors, which are fatal.
func (s *Solo) commitGroup(group []*pending) error {
	if len(group) == 0 {
		return nil
	}
	defer s.disk.write()()
	answers, err := s.applyGroup(group)
	var failure *store.Failure
	if err == nil {
		s.noteFull(nil)
	}
	if errors.As(err, &failure) && (failure.Full || fault.Planted(fault.FailedWriteGoesOn)) {
		s.noteFull(err)
		full := fullDisk(err)
		for i := range answers {
			answers[i] = answer{err: full}
		}
		err = nil
	}
	if err == nil {
		err = s.reply(group, answers)
	}
	if err != nil {
		s.fail(group, err)
	}
	return err
}

// reply answers the group before it checkpoints the write-ahead log, so that no caller waits for
// that.
func (s *Solo) reply(group []*pending, answers []answer) error {
	for i, p := range group {
		p.send(answers[i])
	}
	return s.cfg.Store.KeepLogShort()
}

// send delivers the answer, unless there already is one.
func (p *pending) send(a answer) {
	select {
	case p.answer <- a:
	default:
	}
}

// applyGroup applies a group in one transaction, makes it durable, and publishes it in the tree. The
// answers are in the order of the group, and are returned even with an error.
func (s *Solo) applyGroup(group []*pending) ([]answer, error) {
	answers := make([]answer, len(group))
	tx, err := s.cfg.Store.Begin()
	if err != nil {
		return answers, err
	}
	defer tx.Rollback()
	results := make([]*store.Result, len(group))
	for i, p := range group {
		if results[i], answers[i].err = tx.Apply(&p.commit); answers[i].err != nil {
			if failure, ok := errors.AsType[*store.Failure](answers[i].err); ok {
				return answers, failure
			}
		}
	}

	first := uint64(0)
	if n := tx.Changes(); n > 0 {
		first = s.cfg.Numbers.Reserve(n)
		// If the transaction fails, its numbers stay unused.
		defer s.cfg.Numbers.Release()
	}
	if fault.Planted(fault.AnswerBeforeCommit) {
		s.answerEarly(group, results, answers)
	}

	shown, err := tx.Commit(first)
	if err != nil {
		return answers, err
	}
	s.cfg.Numbers.Apply(shown.Puts, shown.Removals)
	for i, result := range results {
		if result != nil {
			answers[i].result = *result
		}
	}
	return answers, nil
}

// answerEarly is an injected bug: it confirms the commits, and then delays the write.
func (s *Solo) answerEarly(group []*pending, results []*store.Result, answers []answer) {
	for i, p := range group {
		early := answers[i]
		if results[i] != nil {
			early.result = *results[i]
		}
		p.send(early)
	}
	time.Sleep(10 * time.Millisecond)
}

// fail stops all work after a failed write. The group's outcome is unknown: its pages may or may
// not be on disk, and a second fsync would report success either way.
func (s *Solo) fail(group []*pending, cause error) {
	unknown := s.stopWriting(cause)
	for _, p := range group {
		p.send(answer{err: unknown})
	}
}

// stopWriting closes all queues, and returns the error for the callers whose write was in progress.
func (s *Solo) stopWriting(cause error) error {
	s.log.Error("writing failed; the node must be restarted", "error", cause)
	remedy := "check the disk and restart the node"
	stopped := &model.Error{Kind: model.KindUnavailable, Detail: "the node stopped writing after its disk failed", Err: cause, Remedy: remedy}
	s.queue.close(stopped)
	for _, writer := range s.writers {
		if writer != nil {
			writer.close(stopped)
		}
	}
	s.once.Do(func() { close(s.failed) })
	return &model.Error{Kind: model.KindUnknownFate, Detail: "writing to the node's disk failed", Err: cause, Remedy: remedy}
}

// errStopping is returned for requests that arrive while the node stops.
var errStopping = &model.Error{Kind: model.KindUnavailable, Detail: "the node is stopping"}

// fullDisk returns the error for a write that found the disk full.
func fullDisk(cause error) error {
	return &model.Error{Kind: model.KindExhausted, Detail: "the disk of the node is full: nothing was written", Err: cause, Remedy: "make room on it and try again"}
}
