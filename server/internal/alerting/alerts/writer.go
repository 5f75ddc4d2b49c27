package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"
)

const (
	// maxBacklog is how many transitions may wait for their commit before evaluation pauses.
	maxBacklog = 50_000
	// maxJournal is how many committed transitions wait for an event log that cannot be written.
	maxJournal = 200_000
	// Limits of one commit, and of one write to the event log.
	batchCount = 1000
	batchBytes = 4 << 20
	retryPause = time.Second
	// shutdownCommitTimeout is how long a stopping node tries to commit what is left.
	shutdownCommitTimeout = 2 * time.Second
)

// logPosition is stored with the transitions in the event log. State and events are in different
// files, so after a crash it tells which transitions of the stored timelines still have to be
// logged.
type logPosition struct {
	Serial  uint64                     `json:"serial"`
	Cursors [model.Logs]model.EventKey `json:"cursors"`
}

// flushRound is one round of the writer. done is closed once its commit has succeeded or failed.
type flushRound struct {
	done chan struct{}
	err  error
}

// backlog is how many transitions are not committed yet.
func (e *engine) backlog() int { return int(e.serial - e.committed) }

// unlockAndFlush releases the lock and waits until everything changed so far is committed.
func (e *engine) unlockAndFlush(ctx context.Context) error {
	f := e.next
	e.mu.Unlock()
	controller.Signal(e.write)
	select {
	case <-f.done:
		if f.err != nil {
			return &model.Error{Kind: model.KindUnknownFate, Detail: "it cannot be stored now, and the node keeps trying", Err: f.err}
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// runWriter commits changed alerts and logs their transitions, until ctx ends.
func (e *engine) runWriter(ctx context.Context) error {
	for failing := false; ; {
		select {
		case <-e.write:
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownCommitTimeout)
			defer cancel()
			if err := e.flush(last); err != nil {
				e.Log.Warn("the latest changes of alerts were not stored", "error", err)
			}
			return nil
		}
		err := e.flush(ctx)
		// A definition that was removed meanwhile fails a commit once; that is no reason to wait.
		if kind := model.KindOf(err); err != nil && ctx.Err() == nil {
			if kind == model.KindConflict || kind == model.KindNotFound {
				backoff.Sleep(ctx, evaluationPause)
			} else {
				if !failing {
					e.Log.Error("alerts cannot be stored now", "error", err)
				}
				backoff.Sleep(ctx, retryPause)
			}
			controller.Signal(e.write)
		}
		failing = err != nil
	}
}

// snapshot is the state of an instance at the start of a round.
type snapshot struct {
	in     *instance
	at     model.Path        // of its context
	record *lifecycle.Record // nil removes the context
}

// superseded reports whether a disposed instance has a successor with a record. The two share a
// context, and the later one counts.
func (in *instance) superseded() bool {
	current := in.def.instances[in.key]
	if current == nil || current == in {
		return false
	}
	return current.Record != nil && current.path == in.path
}

// flush commits all dirty instances, and then appends their transitions to the event log.
func (e *engine) flush(ctx context.Context) error {
	e.lock()
	e.sync()
	f := e.next
	position := logPosition{e.serial, e.cursors}
	marked := e.cursorsDirty
	e.next = &flushRound{done: make(chan struct{})}
	e.cursorsDirty = false

	batch := make([]snapshot, 0, len(e.dirty))
	for _, in := range e.dirty {
		in.dirty = false
		switch {
		case in.def.removed, in.superseded():
		case in.Record == nil:
			batch = append(batch, snapshot{in: in, at: in.context()})
		default:
			record := *in.Record
			batch = append(batch, snapshot{in, in.context(), &record})
		}
	}
	e.dirty = nil
	journal := e.journal
	e.mu.Unlock()

	e.commitHealth.begin()
	failed, err := e.commit(ctx, batch)
	e.commitHealth.end(err)
	f.err = err
	close(f.done)

	e.lock()
	for _, s := range failed {
		e.markDirty(s.in)
	}
	if err == nil {
		e.committed = position.Serial
	}
	e.mu.Unlock()
	if err != nil {
		return err
	}

	controller.Signal(e.actionDue)
	if len(journal) == 0 && !marked {
		return nil
	}
	return e.log(ctx, journal, position)
}

// commit writes the snapshots and returns those that failed. New contexts have commits of their
// own, so that a node at its limit of contexts can still update the alerts it has.
func (e *engine) commit(ctx context.Context, batch []snapshot) (failed []snapshot, err error) {
	type part struct {
		store.Commit
		of    []snapshot
		bytes int
	}
	schema := e.Kinds[KindOpen].Schema
	var updates, creations part
	send := func(p *part) {
		if len(p.of) == 0 {
			return
		}
		if p == &creations {
			p.Changes = slices.Insert(p.Changes, 0, store.Change(store.PutSchema{Schema: schema}))
		}
		if _, commitErr := e.Commits.Do(ctx, p.Commit); commitErr != nil {
			failed = append(failed, p.of...)
			err = commitErr
		} else {
			for _, s := range p.of {
				s.in.storedAt = s.at
			}
		}
		*p = part{}
	}

	for _, s := range batch {
		at, to := s.at, &updates
		c, there := e.Tree.Lookup(at)
		// If the alert has followed its subject to a new path, move its context first.
		if former, left := e.Tree.Lookup(s.in.storedAt); left && s.in.storedAt != at && former.Schema.Kind == KindOpen {
			if there {
				to.Changes = append(to.Changes, store.Remove{Target: store.ByID(c.ID)})
			}
			to.Changes = append(to.Changes, store.Move{Target: store.ByID(former.ID), Path: at})
			c = former
			there = true
		}

		state, _ := json.Marshal(s.record) // a record always encodes
		settings := []store.Setting{{Name: lifecycle.SettingState, Value: model.String(string(state))}}
		switch {
		case s.record == nil && !there:
			continue
		case s.record == nil:
			to.Changes = append(to.Changes, store.Remove{Target: store.ByID(c.ID)})
		case there:
			to.Changes = append(to.Changes, store.Set{Target: store.ByID(c.ID), Settings: settings})
		default:
			to = &creations
			to.Changes = append(to.Changes, store.Create{ID: e.Commits.NewID(), Path: at, Schema: schema.Hash, Settings: settings})
			if parent := (store.Condition{Target: store.ByID(s.in.def.id)}); !slices.Contains(to.Conditions, parent) {
				to.Conditions = append(to.Conditions, parent)
			}
		}

		to.of = append(to.of, s)
		to.bytes += len(state)
		if len(to.of) >= batchCount || to.bytes >= batchBytes {
			send(to)
		}
	}

	send(&updates)
	send(&creations)
	return failed, err
}

// log writes committed transitions to the event log.
func (e *engine) log(ctx context.Context, journal []transition, position logPosition) error {
	system, _ := e.Tree.Lookup(controller.SystemPath)
	for first := true; first || len(journal) > 0; first = false {
		n := min(len(journal), batchCount)
		events := make([]model.Event, n)
		for i := range events {
			events[i] = e.eventOf(&journal[i])
		}
		reached := position
		if n < len(journal) {
			reached.Serial = journal[n-1].Serial
		}
		encoded, _ := json.Marshal(reached) // numbers always encode
		_, err := e.Logs.All[model.LogEvent].Append(ctx, eventlog.Recording{Events: events, MarkOf: system.ID, Mark: encoded})
		if err != nil && len(journal) <= maxJournal && model.KindOf(err) != model.KindInvalid {
			return err
		}
		if err != nil {
			e.Log.Error("transitions of alerts are missing in the event log", "count", n, "error", err)
		}

		journal = journal[n:]
		e.lock()
		e.journal = e.journal[n:]
		e.logged = reached.Serial
		if len(e.journal) == 0 {
			e.journal = nil
		}
		e.mu.Unlock()
	}
	return nil
}

// load restores the own alerts, and queues what a crash kept from the event log.
func (e *engine) load(ctx context.Context) error {
	system, _ := e.Tree.Lookup(controller.SystemPath)
	stored, err := e.Logs.All[model.LogEvent].Mark(ctx, system.ID)
	if err != nil {
		return err
	}

	e.lock()
	defer e.mu.Unlock()
	var position logPosition
	if json.Unmarshal(stored, &position) != nil { // the first start: the past raises no alerts
		for log := range position.Cursors {
			position.Cursors[log] = e.Logs.All[log].Before
		}
		e.cursorsDirty = true
		controller.Signal(e.write)
	}

	e.serial = position.Serial
	e.logged = position.Serial
	for log := range e.cursors {
		e.cursors[log] = min(position.Cursors[log], e.Logs.All[log].Kept.Last())
	}

	var own []tree.Context
	e.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if controller.Own(c) && (c.Schema.Kind == KindDefinition || c.Schema.Kind == KindOpen) {
			own = append(own, *c)
		}
		return true
	})
	for i := range own { // a definition comes before its alerts
		if e.configure(&own[i]) == nil {
			e.restore(&own[i])
		}
	}

	e.started = e.now
	e.swept = e.now
	if err := e.loadTimers(ctx); err != nil {
		return err
	}
	if err := e.loadRemoved(ctx); err != nil {
		return err
	}
	if err := e.blind.Load(ctx, e.now); err != nil {
		return err
	}

	slices.SortFunc(e.journal, func(a, b transition) int { return cmp.Compare(a.Serial, b.Serial) })
	e.committed = e.serial
	e.start = e.Tree.Head()
	e.followSubjects()
	e.sync()
	controller.Signal(e.write)
	return nil
}

// restore loads one stored alert or drill, and queues its unlogged transitions and due actions.
func (e *engine) restore(c *tree.Context) {
	r := &lifecycle.Record{}
	err := json.Unmarshal([]byte(c.SettingNamed(lifecycle.SettingState).Text()), r)
	d := e.definitions[r.Definition]
	if err != nil || d == nil {
		e.Log.Error("a stored alert cannot be read", "path", c.Path, "error", err)
		return
	}
	if lifecycle.IsDrill(r.ID) {
		e.drills.Restore(c.Path, r)
		return
	}

	in := &instance{Machine: lifecycle.Machine{Record: r}, def: d, key: r.Key, path: r.Path, variable: r.Variable, restored: true, labels: r.Labels}
	in.identity = r.Identity
	in.storedAt = c.Path
	if subject, there := e.Tree.Lookup(r.Path); there && r.Subject.IsZero() { // stored by an older release
		r.Subject = subject.ID
	}
	r.Stray = r.Stray || e.Subjects.IsStray(r.Path)
	if r.Series != nil {
		in.labels = r.Series
	}
	in.missing = r.Open() && r.Active && r.Missing

	d.instances[r.Key] = in
	e.records[c.Path] = in
	for _, entry := range r.Timeline {
		e.serial = max(e.serial, entry.Serial)
		if entry.Serial > e.logged {
			e.journal = append(e.journal, transition{entry, d.id, *r})
		}
	}
	for _, due := range r.Due {
		e.due = append(e.due, dueAction{in: in, Due: due})
	}
	in.Timer.Paused = r.Updated // unless a checkpoint knows better
	e.schedule(in)
}

// Serial returns the number of the node's latest transition.
func (s *Service) Serial() uint64 {
	s.engine.lock()
	defer s.engine.mu.Unlock()
	return s.engine.serial
}

// SkipSerials prepares a stopped engine for alerts that another node has numbered up to a serial. Their
// transitions then count as logged, and later ones get higher numbers, as the tiers above expect. The events
// that have come with them count as evaluated.
func (s *Service) SkipSerials(ctx context.Context, serial uint64) error {
	e := s.engine
	system, _ := e.Tree.Lookup(controller.SystemPath)
	log := e.Logs.All[model.LogEvent]
	var position logPosition
	_ = json.Unmarshal(log.Kept.Mark(system.ID), &position) // a node without one has logged nothing

	e.lock()
	position.Serial = max(position.Serial, serial)
	for i, cursor := range e.cursors {
		position.Cursors[i] = max(position.Cursors[i], cursor)
	}
	e.mu.Unlock()
	encoded, _ := json.Marshal(position) // numbers always encode
	_, err := log.Append(ctx, eventlog.Recording{MarkOf: system.ID, Mark: encoded})
	return err
}
