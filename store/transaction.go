package store

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// Failure is an error of the database itself, not of one commit. The file's state is unknown until
// it is read again, unless Full is set: then the disk was full and nothing was written.
type Failure struct {
	File  string // the file that failed; empty means node.db
	Doing string
	Full  bool
	Err   error
}

func (f *Failure) Error() string {
	file := cmp.Or(f.File, "node.db")
	if f.Full {
		return fmt.Sprintf("%s: %s: the disk is full: %v", file, f.Doing, f.Err)
	}
	return fmt.Sprintf("%s: %s: %v", file, f.Doing, f.Err)
}

// Unwrap returns the cause.
func (f *Failure) Unwrap() error { return f.Err }

// DiskFull returns Full, which IsFull prefers to the cause.
func (f *Failure) DiskFull() bool { return f.Full }

// IsFull reports whether an operation failed for lack of blocks, inodes or quota. It then had no
// effect, and may be retried. A failed fsync never counts.
func IsFull(err error) bool { return sqlite.IsFull(err) }

// failure wraps an SQLite error in a Failure. An fsync error never counts as Full; see IsFull.
func failure(doing string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*Failure](err); ok {
		return err
	}
	return &Failure{Doing: doing, Full: IsFull(err), Err: err}
}

// Transaction is a group of commits that become durable together. Apply each, then call Commit or
// Rollback.
type Transaction struct {
	store *Store
	ended bool
	counters
	chains  chains
	now     model.Revision // revision of the commit being applied
	time    model.Time     // that commit's time
	ops     []op
	results []*Result // one result per commit; Commit fills in their Change

	// revised holds the revisions that ops give to rows, by key. Commit writes them together with
	// the change numbers.
	revised map[int64]model.Revision
	// schemas are those that this transaction has found in the file.
	schemas map[model.SchemaHash]*model.Schema
	// damaged replaces Store.Damaged, unless it is nil.
	damaged map[model.ContextID]Damage
	// auditRows are inserted together, by Commit or before a trim. The first auditWritten of them are
	// in the file already.
	auditRows    []AuditRow
	auditWritten int
}

// Begin starts a transaction, waiting for the previous one to end.
func (s *Store) Begin() (*Transaction, error) {
	s.writing.Lock()
	t := &Transaction{store: s, counters: s.state.counters, chains: s.state.chains}
	t.revised = map[int64]model.Revision{}
	t.schemas = map[model.SchemaHash]*model.Schema{}
	err := s.retryCheckpoint()
	if err == nil {
		s.writer.ReleasePageCache()
		err = failure("beginning a transaction", t.step("begin", "BEGIN IMMEDIATE"))
	}
	if err != nil {
		s.writing.Unlock()
		return nil, err
	}
	return t, nil
}

// Rollback undoes what was applied. After Commit it does nothing.
func (t *Transaction) Rollback() {
	if t.ended {
		return
	}
	t.ended = true
	// This fails harmlessly if SQLite has already rolled back.
	_ = t.store.writer.Exec("ROLLBACK")
	t.store.writing.Unlock()
}

// Apply applies a commit, or refuses it with a model error, in which case it has no effect and the
// transaction continues. After a *Failure the transaction must be rolled back. Result.Change is set
// only once Commit has returned.
func (t *Transaction) Apply(c *Commit) (*Result, error) {
	if _, err := c.Validate(); err != nil {
		return nil, err
	}
	before, err := t.save(c)
	if err != nil {
		return nil, err
	}

	result, err := t.apply(c)
	if err != nil {
		if _, ok := errors.AsType[*Failure](err); ok {
			return nil, err
		}
		return nil, cmp.Or(t.undo(&before), err)
	}

	t.results = append(t.results, result)
	for i := before.ops; i < len(t.ops); i++ {
		t.ops[i].result = result
	}
	return result, t.release(&before)
}

func (t *Transaction) apply(c *Commit) (*Result, error) {
	if c.Start != nil {
		known, err := t.knownRequest(c.Start)
		if err != nil || known != nil {
			return known, err
		}
	}
	for i := range c.Conditions {
		if err := t.checkCondition(&c.Conditions[i]); err != nil {
			return nil, err
		}
	}

	// Open the epoch first, so that this commit's own revision belongs to it.
	for _, change := range c.Changes {
		if open, ok := change.(OpenEpoch); ok {
			if err := t.openEpoch(open); err != nil {
				return nil, err
			}
		}
	}
	t.revision++
	t.now = model.Revision{Epoch: t.chains.revision.Last().Epoch, Number: t.revision}
	t.time = c.Time
	for _, change := range c.Changes {
		if err := t.applyChange(change); err != nil {
			return nil, err
		}
	}
	result := &Result{Revision: t.now}
	if c.Done != nil {
		result.Done, result.Recorded = true, c.Done.Result
	}
	return result, t.recordRequest(c)
}

func (t *Transaction) applyChange(change Change) error {
	switch c := change.(type) {
	case PutSchema:
		return t.putSchema(c.Schema)
	case Create:
		return withOperation(t.create(&c), "create", c.Path)
	case Set:
		return withOperation(t.set(&c), "set", c.Target.Path)
	case Move:
		return withOperation(t.move(&c), "move", c.Target.Path)
	case Rebind:
		return withOperation(t.rebind(&c), "rebind", c.Target.Path)
	case Remove:
		return withOperation(t.remove(&c), "remove", c.Target.Path)
	case Trim:
		return t.trim(&c)
	case Audit:
		t.addAudit(&c)
		return nil
	case TrimAudit:
		return t.trimAudit(c)
	case Ledger:
		return t.writeLedger(&c)
	case ForgetLedger:
		return t.forgetLedger(&c)
	case PutRecord:
		return t.putRecord(&c)
	case DeleteRecord:
		return t.deleteRecord(c)
	case OpenEpoch:
		return nil // already handled by apply
	}
	return model.Errorf(model.KindInvalid, "a commit cannot do %T", change)
}

// checkCondition checks a condition.
func (t *Transaction) checkCondition(c *Condition) error {
	row, err := t.find(c.Target)
	switch {
	case model.KindOf(err) == model.KindNotFound && c.Absent:
		return nil
	case model.KindOf(err) == model.KindNotFound:
		return conflict(c.Target, "is not there")
	case err != nil:
		return err
	case c.Absent:
		return conflict(c.Target, "is there")
	}
	return row.expect(c.Revision)
}

func conflict(t Target, what string) error {
	return &model.Error{Kind: model.KindConflict, Path: t.Path, Detail: t.text() + " " + what}
}

// exec runs a statement; its error is a Failure.
func (t *Transaction) exec(query string, arguments ...any) error {
	return failure("writing", t.step("write", query, arguments...))
}

func (t *Transaction) step(name, query string, arguments ...any) error {
	if err := t.store.cfg.Fault(name); err != nil {
		return err
	}
	return t.store.writer.Exec(query, arguments...)
}

// query calls scan for each row that a statement returns.
func (t *Transaction) query(scan func(*sql.Rows) error, query string, arguments ...any) error {
	return failure("reading", t.store.writer.Query(scan, query, arguments...))
}

// Changes returns how many change numbers Commit needs.
func (t *Transaction) Changes() int { return len(t.ops) }

// Commit assigns change numbers from first, makes everything durable, and returns the effect on the
// live tree. After an error, nothing may be shown and those numbers must not be reused. The caller
// rolls back, and exits unless the error is a Failure with Full.
func (t *Transaction) Commit(first uint64) (Shown, error) { return t.commit(first, true) }

// CommitUnseen is Commit for a replica without a live tree. It does not read the effect back.
func (t *Transaction) CommitUnseen(first uint64) error {
	_, err := t.commit(first, false)
	return err
}

func (t *Transaction) commit(first uint64, show bool) (shown Shown, err error) {
	if len(t.ops) > 0 && first <= t.change {
		return Shown{}, model.Errorf(model.KindInternal, "change number %d was given before: the greatest is %d", first, t.change)
	}
	if err := t.assignNumbers(first); err != nil {
		return Shown{}, err
	}
	if err := t.writeAudit(); err != nil {
		return Shown{}, err
	}
	if show {
		if shown, err = t.treeEffect(); err != nil {
			return Shown{}, err
		}
	}

	err = t.exec(`UPDATE counters SET revision = ?1, change = ?2, context = ?3, horizon = ?4, audit = ?5, audit_hash = ?6, audit_trimmed = ?7,
		audit_trimmed_hash = ?8 WHERE key = 1`, t.revision, t.change, t.context, t.horizon, t.audit.Seq, t.audit.Hash[:], t.auditTrimmed.Seq, t.auditTrimmed.Hash[:])
	if err != nil {
		return Shown{}, err
	}
	if err := t.step("commit", "COMMIT"); err != nil {
		return Shown{}, t.failedCommit(err)
	}
	s := t.store
	s.state.counters, s.state.chains = t.counters, t.chains
	s.publish()
	if t.damaged != nil {
		s.damaged.Store(&t.damaged)
	}
	t.ended = true
	s.writing.Unlock()
	return shown, nil
}

// failedCommit returns the Failure for a failed COMMIT.
func (t *Transaction) failedCommit(err error) error {
	if !sqlite.IsIndexFull(err) {
		return failure("committing", err)
	}
	_ = t.store.writer.Exec("ROLLBACK") // fails harmlessly if SQLite has already rolled back
	if problem := t.store.writer.EraseFailedCommit(); problem != nil {
		return &Failure{Doing: "committing", Err: errors.Join(err, problem)} // a restart may or may not find the transaction
	}
	return failure("committing", err)
}

// publish makes the epoch, the chains and the ends of the audit log visible to readers.
func (s *Store) publish() {
	s.auditHead.Store(&auditEnds{s.state.audit, s.state.auditTrimmed})
	s.newest.Store(&model.Revision{Epoch: s.state.chains.revision.Last().Epoch, Number: s.state.revision})
	last := s.state.chains.context.Last()
	if now := s.epoch.Load(); now != nil && *now == last.Epoch {
		return
	}
	published := s.state.chains.clone()
	s.published.Store(&published)
	s.nextContext.Store(max(s.state.context, last.First-1))
	s.epoch.Store(&last.Epoch)
}
