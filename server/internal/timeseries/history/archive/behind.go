package archive

import (
	"context"
	"errors"
	"math"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
)

const (
	// Config.SetBackFrom misses a step back of up to smallStep, and after a crash of up to crashStep.
	smallStep = 2 * 60_000
	crashStep = 2 * Hour
	// maxCovering is the longest stretch after which a value is restored. A variable with more points
	// is sampled so often that its next sample does that.
	maxCovering = 10_000
	// uncoverWithin is how long that may delay a stop.
	uncoverWithin = 2 * time.Second
)

// behind follows what is recorded while the clock is behind. Those points go among older ones, at
// times that copies and sinks have passed. Archive.mu guards it.
type behind struct {
	passed  int64 // the time from which the clock fell behind; 0 while it is not
	stepped int64 // the same, as far as the archive has seen it by itself
	looked  int64
	ends    []int64 // the times of gaps that the clock has yet to pass

	open      map[*series]*stretch
	left      []*stretch // those that a gap ends, for uncover
	revisions []Revision // for the next flush
	revised   time.Time  // when the open stretches last became revisions
}

// stretch is the consecutive points of one series from a clock that is behind.
type stretch struct {
	key         Key
	first, last int64
	count       int
	unrevised   int64 // the first point that no revision covers; 0 if there is none
}

// start takes the last time of the previous run.
func (b *behind) start(now, alive, setBack int64) {
	if alive-now <= crashStep || setBack > now {
		b.stepped = alive
	}
	b.look(now, setBack)
}

// look notes whether the clock is behind.
func (b *behind) look(now, setBack int64) {
	if back := b.looked - now; back > maxLead && back <= smallStep {
		b.stepped = max(b.stepped, b.looked)
	}
	b.looked, b.passed = now, max(b.stepped, setBack)
	if b.passed <= now {
		b.closeAll()
		b.passed, b.stepped = 0, 0
	}
}

// note adds a point to the stretch of its series, if it is behind.
func (b *behind) note(s *series, p Point) {
	if p.Time >= b.passed || p.Code == codec.MarkUnit || s.key.received {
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

func (b *behind) revise(st *stretch) {
	if st.unrevised != 0 {
		b.revisions = append(b.revisions, Revision{Number: b.passed * 1000, Key: st.key, From: st.unrevised, Until: st.last + 1})
		st.unrevised = 0
	}
}

func (b *behind) closeAll() {
	for _, st := range b.open {
		b.revise(st)
	}
	b.open = nil
}

// leave closes the stretches after each has got its gap.
func (b *behind) leave() {
	for _, st := range b.open {
		if st.count <= maxCovering {
			b.left = append(b.left, st)
		}
	}
	b.closeAll()
}

// takeRevisions returns what a flush has to tell readers. A large node spares its disk a row for each
// series in each flush.
func (b *behind) takeRevisions() (taken []Revision) {
	if len(b.open) <= fewSeries || time.Since(b.revised) >= compactEvery {
		b.revised = time.Now()
		for _, st := range b.open {
			b.revise(st)
		}
	}
	taken, b.revisions = b.revisions, nil
	return taken
}

// finish is the last flush. It ends the stretches, which the next run does not know.
func (a *Archive) finish(ctx context.Context) error {
	a.mu.Lock()
	for s, st := range a.behind.open {
		a.buffer(s, Point{Time: max(a.now(), st.last+1), Code: GapClock})
	}
	a.behind.leave()
	a.mu.Unlock()
	if err := a.flush(ctx, true); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, uncoverWithin)
	defer cancel()
	a.report(ctx, a.uncover(ctx, a.now()+1)) // the next start may put its gap there
	return nil
}

// uncover restores the values that held before the stretches which have ended, later than after. The gap
// of a stretch would hide a value that rarely changes for as long as the clock was behind.
func (a *Archive) uncover(ctx context.Context, after int64) error {
	for {
		a.mu.Lock()
		some := a.behind.left[:min(len(a.behind.left), batchSeries)]
		a.mu.Unlock()
		if len(some) == 0 {
			return nil
		}

		var additions []Addition
		for _, st := range some {
			points, err := a.continuation(ctx, st, max(st.last, after)+1)
			if err != nil && !errors.Is(err, codec.ErrDamaged) { // which would never pass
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
				a.behind.revisions = append(a.behind.revisions, Revision{Key: *add.Key, From: p.Time, Until: p.Time + 1})
			}
		}
		if a.behind.left = a.behind.left[len(some):]; len(a.behind.left) == 0 {
			a.behind.left = nil
		}
		a.mu.Unlock()
	}
}

// continuation returns the point that belongs after a stretch, if that can be told.
func (a *Archive) continuation(ctx context.Context, st *stretch, at int64) ([]Point, error) {
	const maxCost = 1 + MaxText/32
	got, err := a.Read(ctx, st.key, Range{From: st.first, Until: at + 1, Limit: (st.count + 1) * maxCost})
	older := codec.FirstFrom(got.Points, st.first)
	switch {
	case err != nil || len(got.Points)-older != st.count: // points of that time are among its own
		return nil, err
	case older > 0 && got.Points[0].IsGap():
		return nil, nil
	case older > 0:
		got.Points[0].Time = at
		return got.Points[:1], nil
	}

	// The series did not exist yet. A second gap says that the time until it did was skipped.
	got, err = a.Read(ctx, st.key, Range{From: at, Until: math.MaxInt64, Limit: 1})
	next := got.Points[codec.FirstFrom(got.Points, at):]
	if len(next) == 0 || next[0].IsGap() {
		return nil, err
	}
	return []Point{{Time: next[0].Time - 1, Code: GapClock}}, nil
}
