package transfer

import (
	"context"
	"crypto/sha256"
	"sync"
	"time"

	"banyan/server/internal/timeseries/history/archive"
)

const (
	// eagerSeries is the number of series up to which a job stores its per-series state every time.
	eagerSeries = 20_000
	// delayPerSeries spaces those writes in a larger job: 4 minutes for 460,000 series.
	delayPerSeries = 500 * time.Microsecond
	// markOffset is added to marks to make them later than any time, because cursors with an old time
	// are deleted.
	markOffset = 1 << 52
)

// writeDue reports whether a job with so many series should store its per-series state again.
func writeDue(series int, last time.Time) bool {
	return series <= eagerSeries || time.Since(last) >= time.Duration(series)*delayPerSeries
}

// positions is the progress of a job: a cursor for each series, and named numbers called marks. All
// of them only increase, so members of a cluster can merge them. It is safe for concurrent use.
type positions struct {
	archive *archive.Archive
	job     string

	saving sync.Mutex // orders the writes, and guards saved
	saved  time.Time

	mu  sync.Mutex // guards the fields below
	all map[archive.Identity]int64
	// A new value is unconfirmed until the destination has the data durably. It is then unsaved
	// until it is written to the archive.
	unconfirmed, unsaved cursorList
}

// cursorList holds the latest values of some cursors. It preserves the order in which their series
// were sent, because the archive can then store them in a few bytes.
type cursorList struct {
	cursors []archive.Cursor
	index   map[archive.Identity]int // in cursors
	lowered bool                     // some may be earlier than the stored ones
}

func (l *cursorList) set(id archive.Identity, to int64) {
	if i, listed := l.index[id]; listed {
		l.cursors[i].Time = to
		return
	}

	if l.index == nil {
		l.index = map[archive.Identity]int{}
	}
	l.index[id] = len(l.cursors)
	l.cursors = append(l.cursors, archive.Cursor{Identity: id, Time: to})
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

func (p *positions) get(id archive.Identity) (value int64, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	value, known = p.all[id]
	return value, known
}

func (p *positions) raise(id archive.Identity, to int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if value, known := p.all[id]; !known || to > value {
		p.all[id] = to
		p.unconfirmed.set(id, to)
	}
}

// lower moves back a cursor that a wrong clock has put in the future. This is the one case in which
// a position decreases. If a merge raises the cursor again, the job lowers it again.
func (p *positions) lower(id archive.Identity, to int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if value, known := p.all[id]; known && to < value && value < markOffset {
		p.all[id] = to
		p.unconfirmed.set(id, to)
		p.unconfirmed.lowered = true
	}
}

func markIdentity(name string) archive.Identity {
	sum := sha256.Sum256([]byte("mark " + name))
	return archive.Identity(sum[:len(archive.Identity{})])
}

// mark returns the value of a mark, or 0 if it was never set.
func (p *positions) mark(name string) int64 {
	value, _ := p.get(markIdentity(name))
	return max(0, value-markOffset)
}

func (p *positions) raiseMark(name string, to int64) { p.raise(markIdentity(name), to+markOffset) }

// commit confirms all positions, and stores them if a write is due for a job with so many series.
func (p *positions) commit(ctx context.Context, series int) error {
	p.mu.Lock()
	p.unsaved.takeFrom(&p.unconfirmed)
	p.mu.Unlock()
	return p.save(ctx, series)
}

// save stores the confirmed positions, if a write is due.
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
