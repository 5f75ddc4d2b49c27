package transfer

import (
	"context"
	"crypto/sha256"
	"sync"
	"time"

	"banyan/server/internal/timeseries/history/archive"
)

const (
	// eagerSeries is the size of a job up to which it stores what is per series at every opportunity.
	eagerSeries = 20_000
	// delayPerSeries spaces those writes in a larger job: 4 minutes for 460,000 series.
	delayPerSeries = 500 * time.Microsecond
	// markOffset lifts a mark above all times, because cursors with an old time are deleted.
	markOffset = 1 << 52
)

// writeDue reports whether a job of some size should again write something for each series.
func writeDue(series int, last time.Time) bool {
	return series <= eagerSeries || time.Since(last) >= time.Duration(series)*delayPerSeries
}

// positions is how far a job has come: a cursor for each series, and marks, which are other numbers.
// All of them only rise, so that members of a cluster can merge them. It is safe for concurrent use.
type positions struct {
	archive *archive.Archive
	job     string

	saving sync.Mutex // orders the writes, and guards saved
	saved  time.Time

	mu  sync.Mutex // guards the fields below
	all map[archive.Identity]int64
	// What is set is unconfirmed until the destination has it for good, and then unsaved.
	unconfirmed, unsaved cursorList
}

// cursorList has the last value that each of some cursors was set to. It keeps the order in which their
// series were sent, because the archive then stores them in a few bytes.
type cursorList struct {
	cursors []archive.Cursor
	index   map[archive.Identity]int // in cursors
	lowered bool                     // some may be earlier than the stored ones
}

func (l *cursorList) set(of archive.Identity, to int64) {
	if i, listed := l.index[of]; listed {
		l.cursors[i].Time = to
		return
	}

	if l.index == nil {
		l.index = map[archive.Identity]int{}
	}
	l.index[of] = len(l.cursors)
	l.cursors = append(l.cursors, archive.Cursor{Identity: of, Time: to})
}

// takeFrom moves the cursors of a newer list into this one.
func (l *cursorList) takeFrom(newer *cursorList) {
	for _, c := range newer.cursors {
		l.set(c.Identity, c.Time)
	}
	l.lowered = l.lowered || newer.lowered
	*newer = cursorList{}
}

func (p *positions) load(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all != nil {
		return nil
	}
	all, err := p.archive.Cursors(ctx, p.job)
	if err == nil {
		p.all = all
	}
	return err
}

func (p *positions) get(of archive.Identity) (at int64, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, known = p.all[of]
	return at, known
}

func (p *positions) raise(of archive.Identity, to int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at, known := p.all[of]; !known || to > at {
		p.all[of] = to
		p.unconfirmed.set(of, to)
	}
}

// lower is the exception for a cursor that a wrong clock has put in the future. If a merge raises it
// again, it is lowered again.
func (p *positions) lower(of archive.Identity, to int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at, known := p.all[of]; known && to < at && at < markOffset {
		p.all[of] = to
		p.unconfirmed.set(of, to)
		p.unconfirmed.lowered = true
	}
}

func markIdentity(name string) archive.Identity {
	sum := sha256.Sum256([]byte("mark " + name))
	return archive.Identity(sum[:len(archive.Identity{})])
}

// mark returns 0 for one that was never set.
func (p *positions) mark(name string) int64 {
	at, _ := p.get(markIdentity(name))
	return max(0, at-markOffset)
}

func (p *positions) raiseMark(name string, to int64) { p.raise(markIdentity(name), to+markOffset) }

// commit confirms all that was set, and stores it if that is due for a job of so many series.
func (p *positions) commit(ctx context.Context, series int) error {
	p.mu.Lock()
	p.unsaved.takeFrom(&p.unconfirmed)
	p.mu.Unlock()
	return p.save(ctx, series)
}

// save stores what is confirmed.
func (p *positions) save(ctx context.Context, series int) error {
	p.saving.Lock()
	defer p.saving.Unlock()
	if !writeDue(series, p.saved) {
		return nil
	}

	p.mu.Lock()
	due := p.unsaved
	p.unsaved = cursorList{}
	p.mu.Unlock()
	if len(due.cursors) == 0 {
		return nil
	}

	store := p.archive.RaiseCursors
	if due.lowered {
		store = p.archive.ReplaceCursors
	}
	if err := store(ctx, p.job, due.cursors); err != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		due.takeFrom(&p.unsaved)
		p.unsaved = due
		return err
	}
	p.saved = time.Now()
	return nil
}
