package ship

import (
	"context"
	"slices"

	"banyan/server/internal/timeseries/history/archive/runs"
)

const (
	// maxOfferBytes is the size of frames at which an offer is full.
	maxOfferBytes = 1 << 20
	// A leader inserts what it accepts, which has a cost for each series in each frame. If it lacks
	// more than leaderSweepsFrom milliseconds, a sweep is cheaper.
	leaderSweepsFrom = 2 * 60_000
)

// Want is a request for replication. It says what a member has, so that another can offer the rest.
type Want struct {
	Runs      runs.List
	Deletions Digest
	Leads     bool
	Sweep     *Sweep // asks for pages instead of an offer
}

// Offer answers a Want.
type Offer struct {
	Runs      runs.List
	Deletions []Deletion // all, if the two members have different ones
	Frames    []Frame
	More      bool    // ask again at once: further frames did not fit, or a deletion is to be confirmed
	Beyond    []int64 // the runs whose next frames are not in the log, and need a sweep
}

// Want returns what this member has.
func (l *Log) Want(ctx context.Context) (*Want, error) {
	err := l.Ready(ctx)
	return &Want{Runs: l.Runs(), Deletions: l.digest(), Leads: l.cfg.Role == Leader}, err
}

// Offer returns the next frames that another member lacks.
func (l *Log) Offer(ctx context.Context, want *Want) (*Offer, error) {
	if err := l.Ready(ctx); err != nil {
		return nil, err
	}
	l.gate.RLock()
	defer l.gate.RUnlock()
	offer, size := &Offer{Runs: l.Runs()}, 0
	if l.digest() != want.Deletions {
		offer.Deletions = slices.Clone(l.deletions)
	}

	for _, lack := range want.Runs.Lacks(offer.Runs) {
		run, next := lack.Offered, lack.Has.Have+1
		othersOpenRun := !run.Own && !run.Closed && offer.Runs.IsNewest(run.ID)
		betweenFollowers := !want.Leads && l.cfg.Role != Leader
		if othersOpenRun && betweenFollowers {
			continue // its leader offers the same
		}
		if run.Earlier || want.Leads && run.End-lack.Has.End > leaderSweepsFrom {
			offer.Beyond = append(offer.Beyond, run.ID)
			continue
		}
		err := l.cfg.File.Read(ctx, func(db SQL) error {
			const query = "SELECT number, cut, stamp, data FROM replica_frames WHERE run = ? AND number BETWEEN ? AND ? ORDER BY number"
			f := Frame{Run: run.ID}
			return eachRow(ctx, db, query, []any{run.ID, next, run.Have}, []any{&f.Number, &f.Cut, &f.Stamp, &f.Data}, func() bool {
				if offer.More = f.Number == next && size >= maxOfferBytes; offer.More || f.Number != next {
					return false
				}
				offer.Frames = append(offer.Frames, f)
				next = next + 1
				size = size + len(f.Data) + 64
				return true
			})
		})
		if err != nil || offer.More {
			return offer, err
		}
		if next <= run.Have {
			offer.Beyond = append(offer.Beyond, run.ID)
		}
	}
	return offer, nil
}

// Accept stores the offer of the member with the given key. It is idempotent. The run of a damaged
// frame is added to offer.Beyond, so that it is swept.
func (l *Log) Accept(ctx context.Context, member string, offer *Offer) error {
	had := l.digest()
	if err := l.acceptDeletions(ctx, offer.Deletions); err != nil {
		return err
	}
	offer.More = offer.More || l.digest() != had
	l.mu.Lock()
	hasNews := !l.heard[member] || slices.ContainsFunc(l.runs.Learn(offer.Runs), func(run runs.Run) bool {
		// The growth of a run that is still going is recorded with its frames instead.
		before, known := l.runs.Find(run.ID)
		stillRunning := known && before.Closed == run.Closed && l.runs.IsNewest(run.ID)
		fellBehind := before.Have == before.Known && len(offer.Beyond) > 0
		return !stillRunning || fellBehind
	})
	l.mu.Unlock()
	if hasNews {
		if err := l.changeRuns(ctx, member, offer.Runs, nil, nil); err != nil {
			return err
		}
	}
	if len(offer.Frames) == 0 {
		return nil
	}

	if err := l.cfg.Writable(); err != nil {
		return err
	}
	// Replay first, since new frames would push those that are to be replayed out of the log.
	if err := l.replay(ctx); err != nil {
		return err
	}
	l.accepting.Lock()
	defer l.accepting.Unlock()
	l.gate.RLock()
	defer l.gate.RUnlock()
	return l.acceptFrames(ctx, member, offer)
}

// acceptFrames applies the frames that continue a run. It logs them only once their content is durable.
func (l *Log) acceptFrames(ctx context.Context, member string, offer *Offer) error {
	var frames []Frame
	var contents []content
	var cursors []Cursor
	reached := l.Runs()
	for _, f := range offer.Frames {
		run, known := reached.Find(f.Run)
		if !known || f.Number != run.Have+1 {
			continue
		}
		c, err := decodeContent(f.Data)
		if err != nil {
			offer.Beyond = append(offer.Beyond, f.Run)
			offer.More = false
			continue
		}
		had := len(c.Parts)
		if c.Parts = l.dropDeleted(c.Parts, f.Stamp); len(c.Parts) < had { // the log must not have erased series either
			if f.Data, err = encodeContent(&c); err != nil {
				return err
			}
		}
		if err := l.cfg.Series.Store(ctx, c.Parts, l.cfg.Role == Follower && reached.IsNewest(run.ID)); err != nil {
			return err
		}
		run.Have, run.End = f.Number, f.Cut
		reached = reached.With(run)
		frames = append(frames, f)
		contents = append(contents, c)
		cursors = append(cursors, c.Cursors...)
	}
	if len(frames) == 0 {
		return nil
	}

	if err := l.cfg.Series.Sync(ctx); err != nil {
		return err
	}
	if err := l.raiseCursors(ctx, cursors); err != nil {
		return err
	}
	return l.changeRuns(ctx, member, offer.Runs, reached, func(ctx context.Context, tx SQL) error {
		for i := range frames {
			l.mu.Lock()
			l.stamp = max(l.stamp, frames[i].Stamp)
			l.mu.Unlock()
			if err := l.logFrame(ctx, tx, &frames[i]); err != nil {
				return err
			}
			if err := l.noteLateIn(ctx, tx, contents[i].Parts, frames[i].Cut); err != nil {
				return err
			}
		}
		return nil
	})
}

// raiseCursors advances cursors. A leader leaves its own unchanged: its sinks have already read them,
// and an older cursor only repeats samples.
func (l *Log) raiseCursors(ctx context.Context, cursors []Cursor) error {
	if l.cfg.Role == Leader {
		return nil
	}
	return l.cfg.Series.AcceptCursors(ctx, cursors)
}
