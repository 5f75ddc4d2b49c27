package disk

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"math"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// block is a block of a series, in the table or in a segment. The blocks of one series and level do
// not overlap.
type block struct {
	segment.Block          // for a block in the table, only Span is set
	seg           *Segment // nil for a block in the table
	rowid         int64
	data          sql.RawBytes // of one in the table; valid only while it is visited
	// lost marks a placeholder for the blocks that a damaged segment may have had. Its only row is a gap.
	lost bool
}

// unknownPrevious is Span.Previous of a block in the table, which does not record what precedes it.
const unknownPrevious = math.MaxInt64

// walk visits, in order, the last block of a level that begins before from, and then all later ones
// that begin before until. visit can end the walk by returning ErrEnough.
func (d *DB) walk(ctx context.Context, s *Series, level int, from, until int64, visit func(*block) error) error {
	from = min(from, until)
	index, err := d.indexOf(ctx, s, level)
	if err != nil {
		return err
	}
	if index == nil {
		return d.walkTable(ctx, s.ID, level, 0, from, until, visit)
	}

	w := &walker{db: d, series: s, level: level, index: index, from: from, until: until, visit: visit}
	if err := w.run(ctx); !errors.Is(err, ErrEnough) {
		return err
	}
	return nil
}

// walkTable is walk for the table alone, without the blocks that begin before floor.
func (d *DB) walkTable(ctx context.Context, series int64, level int, floor, from, until int64, visit func(*block) error) error {
	const query = `SELECT rowid, first, last, count, data FROM blocks WHERE series = ?1 AND level = ?2 AND first < ?5 AND first >= coalesce(
		(SELECT max(first) FROM blocks WHERE series = ?1 AND level = ?2 AND first >= ?3 AND first < ?4), ?4) ORDER BY first`
	var b block
	b.Previous = unknownPrevious
	into := []any{&b.rowid, &b.First, &b.Last, &b.Count, &b.data}
	return EachRow(ctx, d.SQL, query, []any{series, level, floor, from, until}, into, func() error { return visit(&b) })
}

// blockBefore returns the last block that begins before a time, without its data. Its Last is 0 if
// there is none.
func (d *DB) blockBefore(ctx context.Context, s *Series, level int, at int64) (found block, err error) {
	err = d.walk(ctx, s, level, at, at, func(b *block) error {
		if !b.lost {
			found = *b
		}
		return nil
	})
	return found, err
}

// blockFrom returns the first block that begins at or after a time, which can be a lost block.
func (d *DB) blockFrom(ctx context.Context, s *Series, level int, at int64) (found block, ok bool, err error) {
	err = d.walk(ctx, s, level, at, math.MaxInt64, func(b *block) error {
		if b.First < at {
			return nil
		}
		found, ok = *b, true
		return ErrEnough
	})
	return found, ok, err
}

// walker merges the blocks in the table with those in segments, which it opens as late as possible.
type walker struct {
	db          *DB
	series      *Series
	level       int
	index       *segmentIndex
	from, until int64
	visit       func(*block) error

	unread  []*Segment // the segments not yet opened, by their first time
	pending []block    // blocks from opened segments that are not yet visited, in order
	damaged []*Segment
	found   []segment.Block // scratch space
	reached int64           // the last time of the blocks that were visited; -1 before the first
}

func (w *walker) run(ctx context.Context) error {
	w.reached, w.unread = -1, w.index.endingFrom(w.from)
	if err := w.findPreceding(ctx); err != nil {
		return err
	}
	var floor int64
	if len(w.pending) > 0 {
		floor = w.pending[0].First
	}

	var stopped error // walkTable does not return ErrEnough
	err := w.db.walkTable(ctx, w.series.ID, w.level, floor, w.from, w.until, func(b *block) error {
		if b.First < w.from {
			w.pending = w.pending[:0]
		}
		stopped = w.visitBefore(ctx, b.First)
		if stopped == nil {
			stopped = w.visitBlock(b)
		}
		return stopped
	})
	if err != nil || stopped != nil {
		return cmp.Or(err, stopped)
	}
	if err := w.visitBefore(ctx, w.until); err != nil || len(w.damaged) == 0 {
		return err
	}

	// A damaged segment may have had blocks after the last one that was visited.
	next := segment.Span{First: w.until, Previous: w.end()}
	if len(w.pending) > 0 && w.pending[0].Previous == w.reached {
		next.Previous = w.reached
	}
	return w.visitLost(next)
}

func (w *walker) end() int64 { return w.series.endOf(w.level) }

// findPreceding sets pending to the last block in any segment that begins before w.from.
func (w *walker) findPreceding(ctx context.Context) error {
	before := min(w.from, w.end()+1)
	for _, g := range slices.Backward(w.index.beginningBefore(before)) {
		isFound := len(w.pending) > 0 && (w.pending[0].Last >= g.Last || w.pending[0].Last >= before-1)
		if isFound || g.Last <= w.series.cutOf(w.level) {
			break
		}
		if err := w.read(ctx, g, 0, before); err != nil {
			return err
		}
		w.pending = w.pending[max(0, len(w.pending)-1):]
	}
	return nil
}

// read adds to pending the live blocks of a segment that begin in [from, until).
func (w *walker) read(ctx context.Context, g *Segment, from, until int64) (err error) {
	cut := w.series.cutOf(w.level)
	if !g.covers(w.series.ID) || g.First >= until || g.Last < max(from, cut+1) {
		return nil
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	w.found, err = w.db.files.Lookup(w.found[:0], g.ID, w.series.ID)
	if err != nil && !errors.Is(err, codec.ErrDamaged) {
		return err
	}
	lacking, isWithheld := err != nil, false
	if w.found, isWithheld, err = w.db.withoutSuperseded(ctx, g, w.series.ID, w.found); err != nil {
		return err
	}
	if lacking || isWithheld {
		w.damaged = append(w.damaged, g)
	}
	w.found = slices.DeleteFunc(w.found, func(b segment.Block) bool {
		isInRange := from <= b.First && b.First < until
		return isWithheld || !isInRange || b.Last <= cut
	})

	for _, b := range w.found {
		i := len(w.pending)
		for i > 0 && w.pending[i-1].First > b.First {
			i--
		}
		w.pending = slices.Insert(w.pending, i, block{Block: b, seg: g})
	}
	return nil
}

// withoutSuperseded removes the superseded blocks from a list. It also reports whether all blocks of
// the series in that segment are withheld or abandoned.
func (d *DB) withoutSuperseded(ctx context.Context, g *Segment, series int64, blocks []segment.Block) (_ []segment.Block, all bool, err error) {
	amended := g.amended || d.changes[g.ID] != nil && d.changes[g.ID].amended
	if !amended || len(blocks) == 0 && !g.Partial {
		return blocks, false, nil
	}

	var first int64
	err = EachRow(ctx, d.SQL, "SELECT first FROM superseded WHERE segment = ? AND series = ?", []any{g.ID, series}, []any{&first}, func() error {
		all = all || first < 0
		blocks = slices.DeleteFunc(blocks, func(b segment.Block) bool { return b.First == first })
		return nil
	})
	return blocks, all, err
}

// visitBefore visits the blocks of segments that begin before a time.
func (w *walker) visitBefore(ctx context.Context, at int64) error {
	for {
		next := min(at, w.end()+1)
		if len(w.pending) > 0 {
			next = min(next, w.pending[0].First)
		}

		switch {
		case len(w.unread) > 0 && w.unread[0].First < next && next > w.from:
			g := w.unread[0]
			w.unread = w.unread[1:]
			if err := w.read(ctx, g, w.from, math.MaxInt64); err != nil {
				return err
			}
		case len(w.pending) > 0 && w.pending[0].First < at:
			b := &w.pending[0]
			w.pending = w.pending[1:]
			if err := w.visitBlock(b); err != nil {
				return err
			}
		default:
			return nil
		}
	}
}

// visitBlock visits a block, after a lost block if something may be missing before it.
func (w *walker) visitBlock(b *block) error {
	if b.First >= w.from {
		if err := w.visitLost(b.Span); err != nil {
			return err
		}
	}
	w.reached = b.Last
	return w.visit(b)
}

// visitLost visits a lost block if a damaged segment may have had blocks before next.
func (w *walker) visitLost(next segment.Span) error {
	known := max(w.reached, w.series.cutOf(w.level))
	if next.Previous <= known {
		return nil
	}

	at := next.First
	for _, g := range w.damaged {
		if g.Last > known && g.First <= w.end() {
			at = min(at, max(known+rowDuration[w.level], g.First))
		}
	}
	if at >= next.First {
		return nil
	}

	b := &block{lost: true}
	b.Span = segment.Span{First: at, Last: at, Count: 1}
	return w.visit(b)
}
