package ship

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"banyan/internal/backoff"
	"banyan/server/internal/timeseries/history/archive/runs"
)

// Deletion is a deleted range of one series or of all series below a path, or an Erasure. Members
// store deletions permanently and exchange them before any points, so that no member brings back
// what another has deleted.
type Deletion struct {
	Stamp       int64 // identifies it; points in frames with a higher stamp came later, and stay
	Key, Below  string
	From, Until int64
}

// Digest is equal on members that have the same deletions.
type Digest struct{ Count, Sum int64 }

func (l *Log) digest() (d Digest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, deletion := range l.deletions {
		d.Count, d.Sum = d.Count+1, d.Sum+deletion.Stamp
	}
	return d
}

// confirmWithin is how long a deletion waits for the other members.
const confirmWithin = 10 * time.Second

// Asker represents another member that is connected and asks this one for offers.
type Asker struct {
	log *Log
	// What that member has. Both are nil until it has asked.
	has  atomic.Pointer[Digest]
	runs atomic.Pointer[runs.List]
}

// NewAsker registers a connected member. Deletions wait for it until Close is called.
func (l *Log) NewAsker() *Asker {
	a := &Asker{log: l}
	l.askers.Store(a, true)
	return a
}

// Asked notes what the member has.
func (a *Asker) Asked(want *Want) {
	a.has.Store(&want.Deletions)
	a.runs.Store(&want.Runs)
}

// Close says that the connection has ended.
func (a *Asker) Close() { a.log.askers.Delete(a) }

// Delete calls perform to apply a deletion here. A leader then waits until the connected members
// have it. Otherwise the next leader would show the deleted samples until this one returns.
func (l *Log) Delete(ctx context.Context, d Deletion, perform func() error) error {
	if l.cfg.Role != Leader {
		return perform()
	}
	if err := l.deleteHere(ctx, d, perform); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, confirmWithin)
	defer cancel()
	count := l.digest().Count
	for asker := range l.askers.Range {
		for waits := true; waits; waits = waits && backoff.Sleep(ctx, 20*time.Millisecond) {
			_, connected := l.askers.Load(asker)
			has := asker.(*Asker).has.Load()
			waits = connected && has != nil && has.Count < count
		}
	}
	return nil
}

func (l *Log) deleteHere(ctx context.Context, d Deletion, perform func() error) error {
	l.gate.Lock()
	defer l.gate.Unlock()
	// An empty write cuts a frame, which then holds all that came before the deletion.
	if err := l.cfg.File.Write(ctx, func(context.Context, SQL) error { return nil }); err != nil {
		return err
	}
	now := l.cfg.Now()
	l.mu.Lock()
	d.Stamp = l.nextStamp(now)
	d.Until = min(d.Until, now+1)
	l.mu.Unlock()
	if d.IsErasure() { // recorded first, so that the erasure can be completed after a crash
		if err := l.noteDeletion(ctx, &d); err != nil {
			return err
		}
		return perform()
	}
	if err := perform(); err != nil || d.From >= d.Until {
		return err
	}
	return l.noteDeletion(context.WithoutCancel(ctx), &d)
}

func (l *Log) noteDeletion(ctx context.Context, d *Deletion) error {
	err := l.cfg.File.Write(ctx, func(ctx context.Context, tx SQL) error {
		const insert = "REPLACE INTO replica_deletions (stamp, key, below, first, until) VALUES (?, ?, ?, ?, ?)"
		_, err := tx.ExecContext(ctx, insert, d.Stamp, d.Key, d.Below, d.From, d.Until)
		if err == nil && d.IsErasure() {
			err = l.eraseFromLog(ctx, tx, d)
		}
		return err
	})
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.deletions {
		if l.erases(d, l.deletions[i].Key) {
			l.deletions[i].Key = ""
		}
	}
	l.deletions = append(l.deletions, *d)
	l.stamp = max(l.stamp, d.Stamp)
	return nil
}

// acceptDeletions applies the deletions that are new to this member.
func (l *Log) acceptDeletions(ctx context.Context, deletions []Deletion) error {
	if len(deletions) == 0 {
		return nil
	}
	l.gate.Lock()
	defer l.gate.Unlock()
	known := map[int64]bool{}
	for _, d := range l.deletions {
		known[d.Stamp] = true
	}
	for _, d := range deletions {
		if known[d.Stamp] {
			continue
		}
		if err := l.cfg.Series.Delete(ctx, &d); err != nil {
			return err
		}
		if err := l.noteDeletion(ctx, &d); err != nil {
			return err
		}
	}
	return nil
}

// dropDeleted removes from the parts of a frame what was deleted after the frame was cut. The gate
// is held.
func (l *Log) dropDeleted(parts []Part, stamp int64) []Part {
	for _, d := range l.deletions {
		if d.IsErasure() && d.Stamp >= stamp {
			parts = l.withoutErased(&d, parts)
			continue
		}
		for i := 0; i < len(parts) && d.Stamp >= stamp; i++ {
			if l.cfg.Series.Covers(&d, parts[i].Key) {
				parts[i].Points = slices.DeleteFunc(parts[i].Points, func(p Point) bool { return p.Time >= d.From && p.Time < d.Until })
			}
		}
	}
	return parts
}
