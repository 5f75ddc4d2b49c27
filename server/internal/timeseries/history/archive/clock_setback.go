package archive

import (
	"context"
	"errors"
	"math"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
)

const (
	// Config.SetBackFrom misses a backward step of up to smallStep, or after a crash up to crashStep.
	smallStep = 2 * 60_000
	crashStep = 2 * Hour
	// maxRestoreStretch is the most points that a stretch may have for the earlier value to be
	// restored after it. A variable with more is sampled so often that its next sample follows soon.
	maxRestoreStretch = 10_000
	// restoreTimeout is how long restoring values may delay a stop.
	restoreTimeout = 2 * time.Second
)

// setBackTracker tracks the points that are recorded after the clock was set back, until the clock
// has caught up. Those points land among older ones, at times that copies and sinks have already
// read. The tracker therefore reports them as revisions, which make those readers fetch the range
// again. Archive.mu guards it.
type setBackTracker struct {
	setBackFrom  int64   // the time from which the clock was set back; 0 while it is not behind
	steppedFrom  int64   // the same, for steps that the archive detected by itself
	lastObserved int64   // the time of the last call of observe
	futureGaps   []int64 // the times of gaps that are still ahead of the clock

	open      map[*series]*stretch
	ended     []*stretch // stretches that ended with a gap, for restoreCoveredValues
	revisions []Revision // for the next flush
	revised   time.Time  // when the open stretches last became revisions
}

// stretch is a run of consecutive points of one series that were recorded while the clock was behind.
type stretch struct {
	key         Key
	first, last int64
	count       int
	unrevised   int64 // the first point that no revision covers; 0 if there is none
}

// start initializes the tracker. alive is the last time at which the previous run was recording.
func (b *setBackTracker) start(now, alive, setBack int64) {
	if alive-now <= crashStep || setBack > now {
		b.steppedFrom = alive
	}
	b.observe(now, setBack)
}

// observe checks whether the clock is behind, and closes the stretches once it has caught up.
func (b *setBackTracker) observe(now, setBack int64) {
	if back := b.lastObserved - now; back > maxLead && back <= smallStep {
		b.steppedFrom = max(b.steppedFrom, b.lastObserved)
	}
	b.lastObserved, b.setBackFrom = now, max(b.steppedFrom, setBack)
	if b.setBackFrom <= now {
		b.closeAll()
		b.setBackFrom, b.steppedFrom = 0, 0
	}
}

// note adds a point to the stretch of its series, if the point is from a clock that is behind.
func (b *setBackTracker) note(s *series, p Point) {
	if p.Time >= b.setBackFrom || p.Code == codec.MarkUnit || s.key.received {
		return
	}

	st := b.open[s]
	if st != nil && p.Time < st.last {
		b.revise(st)
		st = nil
	}
	if st == nil {
		if st = (&stretch{key: s.key.unpack(), first: p.Time}); st.key.IsCopy() {
			return
		}
		if b.open == nil {
			b.open = map[*series]*stretch{}
		}
		b.open[s] = st
	}

	st.last = p.Time
	st.count++
	if st.unrevised == 0 {
		st.unrevised = p.Time
	}
}

// revise queues a revision for the points of a stretch that no revision covers yet.
func (b *setBackTracker) revise(st *stretch) {
	if st.unrevised != 0 {
		b.revisions = append(b.revisions, Revision{Number: b.setBackFrom * 1000, Key: st.key, From: st.unrevised, Until: st.last + 1})
		st.unrevised = 0
	}
}

func (b *setBackTracker) closeAll() {
	for _, st := range b.open {
		b.revise(st)
	}
	b.open = nil
}

// endStretches closes the open stretches, and queues them for restoreCoveredValues. The caller has
// ended each of them with a gap.
func (b *setBackTracker) endStretches() {
	for _, st := range b.open {
		if st.count <= maxRestoreStretch {
			b.ended = append(b.ended, st)
		}
	}
	b.closeAll()
}

// takeRevisions returns the revisions that the next flush must store. A large node revises its
// open stretches only once per compactEvery, to avoid a row for each series in each flush.
func (b *setBackTracker) takeRevisions() (taken []Revision) {
	if len(b.open) <= fewSeries || time.Since(b.revised) >= compactEvery {
		b.revised = time.Now()
		for _, st := range b.open {
			b.revise(st)
		}
	}
	taken, b.revisions = b.revisions, nil
	return taken
}

// finish does the last flush. It ends the open stretches, because the next run will not know them.
func (a *Archive) finish(ctx context.Context) error {
	a.mu.Lock()
	for s, st := range a.setBack.open {
		a.buffer(s, Point{Time: max(a.now(), st.last+1), Code: GapClock})
	}
	a.setBack.endStretches()
	a.mu.Unlock()
	if err := a.flush(ctx, true); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	a.report(ctx, a.restoreCoveredValues(ctx, a.now()+1)) // the next start may put its gap there
	return nil
}

// restoreCoveredValues repeats, after each ended stretch, the value that held before the stretch.
// Otherwise the gap that ends a stretch would hide a value that rarely changes, for as long as the
// clock was behind. The repeated points get times later than after.
func (a *Archive) restoreCoveredValues(ctx context.Context, after int64) error {
	for {
		a.mu.Lock()
		batch := a.setBack.ended[:min(len(a.setBack.ended), batchSeries)]
		a.mu.Unlock()
		if len(batch) == 0 {
			return nil
		}

		var additions []Addition
		for _, st := range batch {
			points, err := a.continuation(ctx, st, max(st.last, after)+1)
			if err != nil && !errors.Is(err, codec.ErrDamaged) { // a retry would not cure damage
				return err
			} else if len(points) > 0 {
				additions = append(additions, Addition{Key: &st.key, Points: points})
			}
		}
		if err := a.InsertCopied(ctx, additions); err != nil {
			return err
		}

		a.mu.Lock()
		for _, add := range additions {
			if p := add.Points[0]; p.IsGap() { // Insert revises only samples
				a.setBack.revisions = append(a.setBack.revisions, Revision{Key: *add.Key, From: p.Time, Until: p.Time + 1})
			}
		}
		if a.setBack.ended = a.setBack.ended[len(batch):]; len(a.setBack.ended) == 0 {
			a.setBack.ended = nil
		}
		a.mu.Unlock()
	}
}

// continuation returns the point to store at a time after a stretch, or nothing if the right value
// cannot be determined.
func (a *Archive) continuation(ctx context.Context, st *stretch, at int64) ([]Point, error) {
	const maxCost = 1 + MaxText/32
	got, err := a.Read(ctx, st.key, Range{From: st.first, Until: at + 1, Limit: (st.count + 1) * maxCost})
	older := codec.FirstFrom(got.Points, st.first)
	switch {
	case err != nil || len(got.Points)-older != st.count: // older points are mixed into the stretch
		return nil, err
	case older > 0 && got.Points[0].IsGap():
		return nil, nil
	case older > 0:
		got.Points[0].Time = at
		return got.Points[:1], nil
	}

	// The series did not exist yet at that time. A second gap, just before its first older point,
	// marks the time in between as skipped.
	got, err = a.Read(ctx, st.key, Range{From: at, Until: math.MaxInt64, Limit: 1})
	next := got.Points[codec.FirstFrom(got.Points, at):]
	if len(next) == 0 || next[0].IsGap() {
		return nil, err
	}
	return []Point{{Time: next[0].Time - 1, Code: GapClock}}, nil
}
