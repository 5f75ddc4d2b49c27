package transfer

import (
	"bytes"
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/server/internal/timeseries/history/archive"
)

const (
	// eagerSeries is the size of a job up to which it stores what is per series at every opportunity.
	eagerSeries = 20_000
	// delayPerSeries spaces those writes in a larger job: 4 minutes for 460,000 series, whose cursors
	// take 30 MB.
	delayPerSeries = 500 * time.Microsecond
	cursorsAtOnce  = 5000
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
	unconfirmed, unsaved map[archive.Identity]int64
}

func (p *positions) load(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all != nil {
		return nil
	}
	all, err := p.archive.Cursors(ctx, p.job)
	if err == nil {
		p.all, p.unconfirmed, p.unsaved = all, map[archive.Identity]int64{}, map[archive.Identity]int64{}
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
		p.all[of], p.unconfirmed[of] = to, to
	}
}

// lower is the exception for a cursor that a wrong clock has put in the future. If a merge raises it
// again, it is lowered again.
func (p *positions) lower(of archive.Identity, to int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at, known := p.all[of]; known && to < at && at < markOffset {
		p.all[of], p.unconfirmed[of] = to, to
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
	if len(p.unconfirmed) > 0 {
		maps.Copy(p.unsaved, p.unconfirmed)
		p.unconfirmed = map[archive.Identity]int64{}
	}
	p.mu.Unlock()
	return p.save(ctx, series)
}

// save stores what is confirmed, in the order of the table, so that each page is written once.
func (p *positions) save(ctx context.Context, series int) error {
	p.saving.Lock()
	defer p.saving.Unlock()
	if !writeDue(series, p.saved) {
		return nil
	}
	p.mu.Lock()
	rest := p.unsaved
	p.unsaved = map[archive.Identity]int64{}
	p.mu.Unlock()
	ordered := slices.SortedFunc(maps.Keys(rest), func(a, b archive.Identity) int { return bytes.Compare(a[:], b[:]) })
	for some := range slices.Chunk(ordered, cursorsAtOnce) {
		batch := make(map[archive.Identity]int64, len(some))
		for _, of := range some {
			batch[of] = rest[of]
		}
		if err := p.archive.SaveCursors(ctx, p.job, batch); err != nil {
			p.mu.Lock()
			defer p.mu.Unlock()
			maps.Copy(rest, p.unsaved)
			p.unsaved = rest
			return err
		}
		p.saved = time.Now()
	}
	return nil
}
