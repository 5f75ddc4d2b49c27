package archive

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/fill"
)

const (
	// defaultHold is how long a late reading is valid if its sender does not say.
	defaultHold = 15 * 60_000
	// maxLate is how many late readings may wait for a commit before senders have to wait too.
	maxLate = 50_000
	// lateWithin is how soon late readings are committed if no sender waits for them.
	lateWithin = 200 * time.Millisecond
	// commitWithin bounds the wait for a slow disk.
	commitWithin = 20 * time.Second
)

// Reading is a sample that a sender has handed in.
type Reading struct {
	Key    Key
	Point  Point      // its time is that of Source
	Source model.Time // as it is published
	Timed  bool       // the time is the reading's own, and must be kept
	Hold   int64      // how long it stays valid if no other reading follows; 0 if unknown
	// Published is set if the reading also goes into the tree. Current is set if it is also recent
	// enough not to be stale there.
	Published, Current bool
	Claim              fill.Claim // of a timed reading
	// Repeat is set for a reading without a time that repeats the newest one; see IsNewest.
	Repeat bool
}

// intake groups the readings of many senders into commits.
type intake struct {
	lateMu sync.Mutex // held while late readings are fitted in and stored; taken before the disk lock
	open   *Commit    // the commit that new readings join; guarded by Archive.mu
}

// Commit is a group commit: one write to disk for the readings of many senders. Readings join it
// until the previous commit has ended.
type Commit struct {
	begin func()
	done  chan struct{}
	err   error // valid after done

	// Guarded by Archive.mu while it is open.
	late  map[Key][]fill.Reading
	count int
}

// Wait returns nil when the readings are on disk.
func (c *Commit) Wait(ctx context.Context) error {
	c.begin()
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Take accepts readings of recorded variables, and calls publish, which puts the live values into the
// tree and returns the ring's head. Unlike the recorder, Take never sheds load: it slows its caller
// down, or returns why a reading will not be stored. The commit is nil if no policy records any of
// the readings.
func (a *Archive) Take(readings []Reading, publish func() uint64) (commit *Commit, err error) {
	var lead int64
	a.mu.Lock()
	head, now := publish(), a.now()
	if slices.ContainsFunc(readings, func(r Reading) bool { return r.Repeat }) {
		readings = a.withRepeatsMarked(readings, head)
	}
	for i := range readings {
		c, refusal := a.claim(&readings[i], head, now)
		err = cmp.Or(err, refusal)
		if c.recorded {
			commit, lead = a.openCommit(), max(lead, c.lead)
		}
		if c.late.Time != 0 {
			commit.add(readings[i].Key, c.late)
		}
	}

	full := commit != nil && commit.count >= maxLate
	a.mu.Unlock()
	if full {
		err = cmp.Or(err, commit.Wait(context.Background()))
	}

	// A series has one point a millisecond, so a faster sender pushes its times ahead of the clock.
	time.Sleep(time.Duration(min(lead-maxLead/2, maxLead)) * time.Millisecond)
	return commit, err
}

func (c *Commit) add(key Key, r fill.Reading) {
	if c.late == nil {
		c.late = map[Key][]fill.Reading{}
		time.AfterFunc(lateWithin, c.begin)
	}
	c.late[key] = append(c.late[key], r)
	c.count++
}

// openCommit returns the commit that readings join. mu is held.
func (a *Archive) openCommit() *Commit {
	if a.intake.open == nil {
		c := &Commit{done: make(chan struct{})}
		c.begin = sync.OnceFunc(func() { go a.commit(c) }) // it serves many senders, so no deadline of theirs may end it
		a.intake.open = c
	}
	return a.intake.open
}

func (a *Archive) commit(c *Commit) {
	defer close(c.done)
	a.intake.lateMu.Lock()
	defer a.intake.lateMu.Unlock()
	a.mu.Lock()
	a.intake.open = nil
	a.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), commitWithin)
	defer cancel()
	if err := a.storeTaken(ctx, c.late); err != nil {
		c.err = model.Errorf(model.KindUnavailable, "history cannot store the readings now: %v", err)
		if c.count > 0 {
			a.report(context.WithoutCancel(ctx), err) // their senders may not be waiting
		}
	}
	c.late = nil
}

// storeTaken makes the buffers durable, and then inserts the late readings.
func (a *Archive) storeTaken(ctx context.Context, late map[Key][]fill.Reading) error {
	if err := a.Append(ctx, nil); err != nil { // it waits while the buffers are half full
		return err
	}
	if err := a.Sync(ctx); err != nil || len(late) == 0 {
		return err
	}

	// A sample that is appended between planning and insertion may take the millisecond that was
	// planned for a reading. The next round finds another millisecond for that reading, and treats
	// the readings that are already stored as redelivered.
	for ctx.Err() == nil {
		plans, fresh := make([]latePlan, 0, len(late)), 0
		for key, readings := range late {
			p, err := a.planAndReserve(ctx, key, readings, false)
			if err != nil {
				return err
			}
			plans = append(plans, p)
			fresh = fresh + p.Added
			for i := range readings {
				readings[i].Redelivered = true
			}
		}
		if done, err := a.executePlans(ctx, plans); err != nil || done.Added >= fresh {
			return err
		}
	}
	return ctx.Err()
}
